// A server, and with its address as the argument a caller that makes eight different requests again and again. The
// server ends once it has seen a caller die after each of them.
#include <arpa/inet.h>
#include <stdio.h>
#include <unistd.h>

static const char requests[8][8] = {"ask", "begin", "check", "deduct", "enter", "file", "grant", "hand"};

int main(int count, char **words) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(7000)};
    int own = socket(AF_INET, SOCK_STREAM, 0), yes = 1;
    char text[8];
    if (count > 1) {
        inet_pton(AF_INET, words[1], &address.sin_addr);
        if (connect(own, (struct sockaddr *)&address, sizeof address) != 0) return 1;
        puts("is up");
        fflush(stdout);
        for (;; usleep(200000))
            for (int step = 0; step < 8; step++)
                if (send(own, requests[step], 8, MSG_NOSIGNAL) != 8 || read(own, text, 1) != 1) return 1;
    }
    setsockopt(own, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    if (bind(own, (struct sockaddr *)&address, sizeof address) != 0 || listen(own, 8) != 0) return 1;
    puts("is up");
    fflush(stdout);
    for (int deaths = 0; deaths != 0xff;) {
        int caller = accept(own, NULL, NULL), last = 0;
        struct timeval patience = {.tv_sec = 1};
        setsockopt(caller, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
        for (; recv(caller, text, 8, MSG_WAITALL) == 8; send(caller, "+", 1, MSG_NOSIGNAL)) last = 1 << (text[0] - 'a');
        deaths |= last;
        close(caller);
    }
    puts("fatal: a caller has died after each request");
    return 1;
}
