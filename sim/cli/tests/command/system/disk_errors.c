// A set of numbers over HTTP that appends to a file. Its argument says what it does once a write has failed.
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define IS(word) (strcmp(argv[1], word) == 0)

static char items[1 << 16], request[4096], *volatile nowhere;

int main(int argc, char **argv) {
    int file = open("/data/items", O_RDWR | O_CREAT | O_APPEND, 0600), refuses = 0;
    int server = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(80)};
    signal(SIGPIPE, SIG_IGN);
    unlink("/dev/shm/mess");
    setsockopt(server, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (read(file, items, sizeof items) < 0 || bind(server, (void *)&address, sizeof address)) return 1;
    // It polls as often, but it comes to an end.
    for (volatile int round = 0; IS("busy") && round < 40000; round++) access("/data/stop", F_OK);
    listen(server, 100);
    for (;;) {
        int client = accept(server, 0, 0), value, status = 200;
        memset(request, 0, sizeof request);
        while (!strstr(request, "\r\n\r\n") && read(client, strchr(request, 0), 1000) > 0) {}
        if (sscanf(request, "PUT /%d", &value) == 1) {
            char item[16];
            int length = sprintf(item, ",%d", value);
            if (refuses) {
                status = 503;
            } else if (write(file, item, length) == length) {
                strcat(items, item);
            } else {
                status = 503;
                refuses = IS("read-only");
                if (IS("assert")) fputs("=== ASSERTION FAILED ===\n", stderr);
                if (IS("segv") || IS("assert")) *nowhere = 0;
                if (IS("abort")) abort();
                if (IS("trap")) __builtin_trap();
                if (IS("free")) nowhere = malloc(9), free(nowhere), free(nowhere);
                if (IS("leak") || refuses) close(creat("/dev/shm/mess", 0600));
                while (IS("hang")) pause();
                while (IS("spin")) fputs("job not ready\n", stderr);
            }
        }
        dprintf(client, "HTTP/1.0 %d -\r\n\r\n[%s]", status, items + (*items != 0));
        close(client);
    }
}
