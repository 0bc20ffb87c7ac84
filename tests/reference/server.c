// The reference server. The primary syncs each write to its log before it applies it; a replica passes every request on
// to the primary. A request is the body of a POST, such as `append 3 17`.

#include "reference.h"
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <time.h>

// Flaws of the process wait for so many requests, because a system that never worked is inconclusive.
#define HEALTHY_REQUESTS 60

// A power loss may leave any part of the last one, which its checksum tells.
struct record {
    unsigned long checksum;
    long at_ms;
    char request[REQUEST_BYTES];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static const char *primary_host;
static int log_file;
static long records, clock_ms, requests;
static bool was_restarted;

static unsigned long checksum(const struct record *record) {
    unsigned long sum = 1 + record->at_ms;
    for (int index = 0; index < REQUEST_BYTES; index++) sum = sum * 1099511628211 + record->request[index];
    return sum;
}

static void insist(bool has_worked, const char *what) {
    if (!has_worked) perror(what), exit(1);
}

static void recover(const char *directory) {
    int parent = open(directory, O_RDONLY);
    was_restarted = faccessat(parent, "log", F_OK, 0) == 0;
    log_file = openat(parent, "log", O_RDWR | O_CREAT | (has_flaw("forgets") ? O_TRUNC : 0), 0600);
    // What a crash has left in the page cache is about to be served, so it has to be on the disk.
    insist(log_file >= 0 && fsync(log_file) == 0 && fsync(parent) == 0, "open the log");
    FILE *nowhere = fopen("/dev/null", "w");
    struct record record;
    ssize_t got;
    while ((got = pread(log_file, &record, sizeof record, records * sizeof record)) == sizeof record &&
           record.checksum == checksum(&record)) {
        apply(record.request, clock_ms = record.at_ms, false, nowhere);
        records++;
    }
    insist(got >= 0, "read the log");
    while (was_restarted && has_flaw("hangs-at-restart")) pause();
}

static int execute(const char *request, FILE *reply) {
    bool via_replica = request[0] == '>';
    request += via_replica;
    if (++requests > HEALTHY_REQUESTS) {
        if (has_flaw("exits")) exit(0);
        if (has_flaw("aborts")) abort();
        if (has_flaw("dead-replica") && via_replica) return BROKEN;
    }
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    long now_ms = now.tv_sec * 1000 + now.tv_nsec / 1000000;
    if (now_ms > clock_ms) clock_ms = now_ms;
    if (is_write(request)) {
        if (was_restarted && has_flaw("read-only-after-restart")) return BROKEN;
        struct record record = {.at_ms = clock_ms};
        snprintf(record.request, REQUEST_BYTES, "%s", request);
        record.checksum = checksum(&record);
        insist(pwrite(log_file, &record, sizeof record, records++ * sizeof record) == sizeof record, "write the log");
        insist(has_flaw("never-syncs") || fdatasync(log_file) == 0, "sync the log");
    }
    return apply(request, clock_ms, via_replica, reply);
}

static void *converse(void *socket) {
    struct connection *client = calloc(2, sizeof *client), *upstream = client + 1;
    client->socket = (long)socket;
    while (receive(client) && strlen(client->body) < REQUEST_BYTES) {
        char line[REQUEST_BYTES + 2];
        int status;
        if (primary_host) {
            snprintf(line, sizeof line, ">%.*s", REQUEST_BYTES, client->body);
            status = ask(upstream, primary_host, line, 1000);
        } else {
            upstream->body[0] = 0;
            FILE *reply = fmemopen(upstream->body, REPLY_BYTES, "w");
            pthread_mutex_lock(&lock);
            status = execute(client->body, reply);
            pthread_mutex_unlock(&lock);
            fclose(reply);
        }
        snprintf(line, sizeof line, "HTTP/1.1 %d Status", status);
        if (!transmit(client, line, upstream->body)) break;
    }
    close(client->socket);
    if (upstream->socket) close(upstream->socket);
    free(client);
    return NULL;
}

int serve(const char *directory, const char *primary) {
    primary_host = primary;
    if (!primary) recover(directory);
    int listener = socket(AF_INET, SOCK_STREAM, 0), yes = 1;
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(80)};
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    insist(bind(listener, (struct sockaddr *)&address, sizeof address) == 0 && listen(listener, 128) == 0, "listen");
    for (;;) {
        long socket = accept(listener, NULL, NULL);
        pthread_t thread;
        if (socket >= 0 && pthread_create(&thread, NULL, converse, (void *)socket) == 0) pthread_detach(thread);
    }
}

int main(int count, char **words) {
    if (count == 5 && !strcmp(words[1], "serve")) return serve(words[2], strcmp(words[3], words[4]) ? words[4] : NULL);
    if (count == 4 && !strcmp(words[1], "client")) return run_client(words[2], words[3]);
    if (count == 3 && !strcmp(words[1], "audit")) return audit(words[2]);
    fputs("usage: reference serve DIRECTORY HOST PRIMARY | client KIND HOST,HOST | audit HOST\n", stderr);
    return 2;
}
