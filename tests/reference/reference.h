// What the parts of the reference server share.

#define _GNU_SOURCE
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// The longest request, as a line of the log holds it, and the longest reply.
#define REQUEST_BYTES 224
#define REPLY_BYTES (1 << 16)

// The statuses of replies. Only REFUSED promises that nothing has happened.
enum { OK = 200, REFUSED = 409, BROKEN = 500, UNREACHABLE = 503 };

// store.c: the state, which depends on nothing but the requests and their times.
bool has_flaw(const char *name);
bool is_write(const char *request);
int apply(const char *request, long now_ms, bool via_replica, FILE *reply);

// http.c
struct connection {
    int socket;
    char head[512];
    char body[REPLY_BYTES];
};
bool receive(struct connection *from);
bool transmit(struct connection *to, const char *first_line, const char *body);
// Sends a request to a host, and leaves the answer in the body. Gives its status.
int ask(struct connection *kept, const char *host, const char *request, int timeout_ms);

// server.c, client.c
int serve(const char *directory, const char *primary);
int run_client(const char *kind, char *hosts);
int audit(const char *host);
