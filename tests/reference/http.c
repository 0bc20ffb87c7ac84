// As much of HTTP/1.1 as the reference server and its client need: one message at a time, each with a length.

#include "reference.h"
#include <netdb.h>
#include <sys/socket.h>
#include <sys/time.h>

bool receive(struct connection *from) {
    size_t filled = 0;
    char *end = NULL;
    while (!end) {
        ssize_t got = recv(from->socket, from->head + filled, sizeof from->head - 1 - filled, 0);
        if (got <= 0) return false;
        from->head[filled += got] = 0;
        end = strstr(from->head, "\r\n\r\n");
    }
    const char *header = strcasestr(from->head, "content-length:");
    size_t length = header ? atol(strchr(header, ':') + 1) : 0, have = from->head + filled - (end + 4);
    if (length >= sizeof from->body || have > length) return false;
    memcpy(from->body, end + 4, have);
    while (have < length) {
        ssize_t got = recv(from->socket, from->body + have, length - have, 0);
        if (got <= 0) return false;
        have += got;
    }
    from->body[length] = 0;
    return true;
}

bool transmit(struct connection *to, const char *first_line, const char *body) {
    char *message;
    int length = asprintf(&message, "%s\r\ncontent-length: %zu\r\n\r\n%s", first_line, strlen(body), body);
    if (length < 0) abort();
    bool is_sent = send(to->socket, message, length, MSG_NOSIGNAL) == length;
    free(message);
    return is_sent;
}

static bool dial(struct connection *to, const char *host, int timeout_ms) {
    struct addrinfo *found, hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST};
    struct timeval timeout = {timeout_ms / 1000, timeout_ms % 1000 * 1000};
    if (getaddrinfo(host, "80", &hints, &found)) abort();
    to->socket = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(to->socket, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    setsockopt(to->socket, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    bool is_open = connect(to->socket, found->ai_addr, found->ai_addrlen) == 0;
    freeaddrinfo(found);
    return is_open;
}

int ask(struct connection *kept, const char *host, const char *request, int timeout_ms) {
    if ((kept->socket || dial(kept, host, timeout_ms)) && transmit(kept, "POST / HTTP/1.1", request) && receive(kept))
        return atoi(kept->head + strlen("HTTP/1.1 "));
    // A late answer must not be taken for that of the next request.
    close(kept->socket);
    kept->socket = kept->body[0] = 0;
    return UNREACHABLE;
}
