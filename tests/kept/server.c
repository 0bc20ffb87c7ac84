/* A set over HTTP that rewrites its log now and then. Its flaw: between two renames there is no log. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int items[20000], count, journal;
static char text[200000];

static void need(int has_worked) {
    if (!has_worked) perror("giving up"), exit(1);
}

static void store(int file, int first) {
    int length = 0;
    for (int i = first; i < count; i++) length += sprintf(text + length, "%d\n", items[i]);
    for (int done = 0, more; done < length; done += more) need((more = write(file, text + done, length - done)) > 0);
    need(!fsync(file));
}

static void sync_names(void) {
    int directory = open(".", O_RDONLY);
    need(!fsync(directory) && !close(directory));
}

static void compact(void) {
    int fresh = open("next", O_WRONLY | O_CREAT | O_TRUNC | O_APPEND, 0600);
    need(fresh >= 0);
    store(fresh, 0);
    need(!rename("log", "old"));
    need(!rename("next", "log"));
    sync_names();
    close(journal);
    journal = fresh;
}

static void add(int value) {
    items[count++] = value;
    store(journal, count - 1);
    if (count % 16 == 0) compact();
}

static void load(void) {
    need((journal = open("log", O_RDWR | O_CREAT | O_APPEND, 0600)) >= 0);
    int length = 0, more;
    while ((more = read(journal, text + length, sizeof text - 1 - length)) > 0) length += more;
    need(more == 0);
    char *line = text;
    for (char *end; (end = strchr(line, '\n')); line = end + 1) items[count++] = atoi(line);
    need(!ftruncate(journal, line - text) && !fsync(journal));
    sync_names();
}

/* Gives 0 when the connection is done with. */
static int answer(int client, char *request) {
    int value, had = strlen(request);
    if (read(client, request + had, 1023 - had) <= 0) return 0;
    if (!strstr(request, "\r\n\r\n")) return 1;
    int is_add = sscanf(request, "PUT /items/%d", &value) == 1;
    if (is_add) add(value);
    int length = sprintf(text, "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n[",
                         is_add ? 2 : 2 + 9 * count);
    for (int i = 0; i < count && !is_add; i++) length += sprintf(text + length, "%c%8d", i ? ',' : ' ', items[i]);
    text[length++] = ']';
    send(client, text, length, MSG_NOSIGNAL);
    return 0;
}

int main(int argc, char **argv) {
    static struct pollfd sockets[1000];
    static char requests[1024][1024];
    need(argc == 3 && !chdir(argv[2]));
    load();
    struct sockaddr_in address = {AF_INET, htons(8080), {inet_addr(argv[1])}};
    int used = 1, listener = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &used, sizeof used);
    need(!bind(listener, (void *)&address, sizeof address) && !listen(listener, 64));
    sockets[0] = (struct pollfd){listener, POLLIN};
    for (;;) {
        if (poll(sockets, used, -1) <= 0) continue;
        for (int i = used - 1; i > 0; i--) {
            int client = sockets[i].fd;
            if (!sockets[i].revents || answer(client, requests[client])) continue;
            memset(requests[client], 0, sizeof requests[client]);
            close(client);
            sockets[i] = sockets[--used];
        }
        if (sockets[0].revents) sockets[used++] = (struct pollfd){accept(listener, 0, 0), POLLIN};
    }
}
