/* A durable set over HTTP. Its argument names the flaws that it has. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static const char *flaws;
static int *volatile nothing;
static int items, is_restart, is_warm, adds, visits;
static char body[1 << 16];

static int has(const char *flaw) { return strstr(flaws, flaw) != 0; }
static void find_session(void) { ++*nothing; }
static void renew_lease(void) { --*nothing; }

/* Flaws count from the end of the warm-up, and most show only before a restart. */
static int add(int value) {
    adds += is_warm || is_restart;
    int turn = is_restart ? 0 : adds;
    if (adds == 10 && has("drop")) return 200;
    if (turn == 20 && has("slow")) sleep(1);
    if (turn == 20 && has("stall")) sleep(5);
    if (turn == 24 && has("noisy")) fputs("FATAL: no such role\n", stderr);
    if (turn == 25 && has("worker") && !fork()) renew_lease();
    if (turn == 30 && has("full")) fputs("fatal: the queue is full\n", stderr), exit(1);
    if (has("chatty")) fprintf(stderr, "handling a request for item %d\n", value);
    if (turn == 30 && has("quit")) exit(has("70") ? 70 : 3);
    if (turn > 0 && has("again") && !fork()) find_session();
    if (turn == 90 && has("session")) find_session();
    if (turn == 90 && has("lease")) renew_lease();
    dprintf(items, "%d\n", value);
    fsync(items);
    return 200;
}

/* 0 is no answer at all. */
static int answer(const char *path) {
    if (!strcmp(path, "items")) body[pread(items, body, sizeof body - 1, 0)] = 0;
    is_warm |= *body;
    if (!strcmp(path, "flaky") && ++visits % 5 == 0) return 500;
    if (!strcmp(path, "hangs") && ++visits > 20) return 0;
    if (!strcmp(path, "hangs-early") && ++visits > 1) return 0;
    if (!strncmp(path, "fragile", 7) && is_restart) return 500;
    if (!strncmp(path, "private", 7) || (!strcmp(path, "me") && is_restart)) return 401;
    return atoi(path) ? add(atoi(path)) : 200;
}

int main(int argc, char **argv) {
    struct sockaddr_in address = {AF_INET, htons(80)};
    int listener = socket(AF_INET, SOCK_STREAM, 0), yes = 1;
    time_t began = time(0);
    flaws = argv[1];
    signal(SIGPIPE, SIG_IGN);
    if (has("probe") && !fork()) find_session();
    wait(0);
    while (!access("/data/busy", F_OK)) sleep(1);
    is_restart = !access("/data/items", F_OK);
    items = open("/data/items", O_RDWR | O_CREAT | O_APPEND, 0666);
    sync();
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    if (bind(listener, (void *)&address, sizeof address) || listen(listener, 64)) return 1;
    for (;;) {
        char request[1024] = "", path[64] = "";
        int client = accept(listener, 0, 0);
        if (read(client, request, sizeof request - 1) > 0) sscanf(request, "%*s /%63s", path);
        if (has("sweep") && time(0) > began + 900 && !ftruncate(items, 0)) began = time(0);
        *body = 0;
        int status = answer(path);
        if (!status) continue;
        dprintf(client, "HTTP/1.0 %d X\r\n\r\n%s", status, body);
        close(client);
    }
}
