// A client of the reference server that prints its own history, for every kind of workload; and an invariant.

#include "reference.h"
#include <stdarg.h>

#define TIMEOUT_MS 1500
#define PAUSE_US 25000
// After these it takes a turn a second. Under a fault that lasts minutes, a set would otherwise outgrow a reply.
#define BRISK_TURNS 1000
// A register's keys. Transactions move on to the next ones, up to the last key.
#define KEYS 5
#define LAST_KEY 40
// In seconds, as the system file says.
#define TTL 1

static struct connection connection;
static const char *kind, *hosts[2];
static int machine;
static long client, next_value, turns;

static bool is(const char *name) { return !strcmp(kind, name); }

// It lasts until several more have been made.
static const char *text(const char *format, ...) {
    static char ring[8][REQUEST_BYTES];
    static int next;
    va_list values;
    va_start(values, format);
    vsnprintf(ring[++next % 8], REQUEST_BYTES, format, values);
    va_end(values);
    return ring[next % 8];
}

static void say(const char *type, const char *f, const char *key, const char *value) {
    printf("{\"type\":\"%s\",\"f\":\"%s\",\"key\":%s,\"value\":%s,\"node\":\"db-%d\"}\n", type, f, key, value,
           machine + 1);
    fflush(stdout);
}

static void turn_to(int other) {
    if (connection.socket) close(connection.socket);
    connection.socket = 0, machine = other;
}

// What the reply is: the value of the operation, nothing of interest, whether it took effect, whether a lease lives, or
// the revision of a write.
enum reply { VALUE, IGNORED, EFFECT, LIVES, REVISION };

// True if it was acknowledged.
static bool attempt(const char *f, const char *key, const char *value, const char *request, enum reply reply) {
    say("invoke", f, key, value);
    int status = ask(&connection, hosts[machine], request, TIMEOUT_MS);
    const char *body = connection.body;
    if (status == OK && reply == EFFECT && !atoi(body)) status = REFUSED;
    if (status == OK && reply == VALUE) value = body;
    if (status == OK && reply == LIVES && !atoi(body)) value = "null";
    if (status == OK && reply == REVISION) value = text("[%s,%s]", value, body);
    say(status == OK ? "ok" : status == REFUSED ? "fail" : "info", f, key, value);
    if (status != OK && status != REFUSED) turn_to(!machine);
    return status == OK;
}

static bool look(const char *f, const char *request) { return attempt(f, "null", "null", request, VALUE); }

static bool read_register(long key) { return attempt("read", text("%ld", key), "null", text("last %ld", key), VALUE); }

static bool read_all(void) {
    return look("read", is("bank") ? "balances" : is("counter") ? "count 0" : "items 0");
}

static bool transact(const char *accesses) {
    const char *request = text("txn-%s %ld %s", is("list-append") ? "lists" : "registers", client, accesses);
    return attempt("txn", "null", accesses, request, VALUE);
}

static void use_transactions(void) {
    char accesses[REQUEST_BYTES] = "";
    for (int left = 1 + rand() % 4; left > 0; left--) {
        long key = (turns / 4 < LAST_KEY - KEYS ? turns / 4 : LAST_KEY - KEYS) + rand() % KEYS;
        strcat(accesses, accesses[0] ? "," : "[");
        const char *write = is("list-append") ? "append" : "w";
        if (rand() % 2) strcat(accesses, text("[\"r\",%ld,null]", key));
        else strcat(accesses, text("[\"%s\",%ld,%ld]", write, key, ++next_value));
    }
    transact(strcat(accesses, "]"));
}

static void use_register(long key, long value) {
    if (rand() % 2) attempt("write", text("%ld", key), text("%ld", value), text("append %ld %ld", key, value), IGNORED);
    else if (read_register(key) && atol(connection.body) && rand() % 2) {
        long old = atol(connection.body);
        usleep(4 * PAUSE_US);
        const char *request = text("cas %ld %ld %ld", key, old, value);
        attempt("cas", text("%ld", key), text("[%ld,%ld]", old, value), request, EFFECT);
    }
}

static void use_lock(long owner) {
    attempt("acquire", "null", text("%ld", owner), text("acquire %ld %s", owner, getenv("LOCK_TTL")), EFFECT);
    usleep(PAUSE_US);
    while (!attempt("release", "null", text("%ld", owner), text("release %ld", owner), IGNORED)) usleep(PAUSE_US);
}

static void use_lease(long id) {
    if (!attempt("grant", "null", text("%ld", id), text("grant %ld %d", id, TTL), IGNORED)) return;
    for (int step = 0; step < 8; step++) {
        usleep(2 * PAUSE_US);
        if (step == 0) attempt("renew", "null", text("%ld", id), text("renew %ld %d", id, TTL), LIVES);
        else attempt("read", "null", text("%ld", id), text("lives %ld", id), LIVES);
    }
}

static void act(void) {
    long value = is("counter") ? 1 : ++next_value, from = rand() % KEYS, to = (from + 1 + rand() % (KEYS - 1)) % KEYS;
    const char *number = text("%ld", value), *append = text("append 0 %ld", value);
    if (is("list-append") || is("rw-register")) use_transactions();
    else if (is("register")) use_register(from, value);
    else if (is("mutex")) use_lock(value);
    else if (is("lease")) use_lease(value);
    else if (is("queue")) rand() % 3 ? attempt("enqueue", "null", number, append, IGNORED) : look("dequeue", "dequeue");
    else if (is("watch")) rand() % 3 ? attempt("write", "null", number, append, REVISION) : look("watch", "watch");
    else if (is("availability")) attempt("read", "null", "null", "count 0", IGNORED);
    else if (rand() % 4 == 0) read_all();
    else if (is("bank"))
        attempt("transfer", "null", "null", text("transfer %ld %ld %d", from, to, 1 + rand() % 9), IGNORED);
    else attempt("add", "null", number, append, IGNORED);
}

static bool read_finally(void) {
    bool is_read = true;
    if (is("list-append") || is("rw-register"))
        for (long key = 0; is_read && key < LAST_KEY; key++) is_read = transact(text("[[\"r\",%ld,null]]", key));
    else if (is("register"))
        for (long key = 0; is_read && key < KEYS; key++) is_read = read_register(key);
    else if (is("queue"))
        do is_read = look("dequeue", "dequeue");
        while (is_read && strcmp(connection.body, "null"));
    else if (is("availability")) is_read = attempt("read", "null", "null", "count 0", IGNORED);
    else if (is("set") || is("counter") || is("bank")) is_read = read_all();
    return is_read;
}

int run_client(const char *workload, char *both) {
    kind = workload, hosts[0] = strtok(both, ","), hosts[1] = strtok(NULL, ",");
    client = atol(getenv("SEEDSTORM_CLIENT")), next_value = atol(getenv("SEEDSTORM_FIRST_VALUE"));
    if (!strcmp(getenv("SEEDSTORM_PHASE"), "final")) {
        bool has_read_the_first = read_finally();
        turn_to(1);
        return !(read_finally() && has_read_the_first);
    }
    srand(next_value + client);
    for (machine = client % 2;; turns++) act(), usleep(turns < BRISK_TURNS ? PAUSE_US : 40 * PAUSE_US);
}

int audit(const char *host) {
    if (ask(&connection, host, "audit", TIMEOUT_MS) != OK) return 75;
    if (atoi(connection.body)) puts("the books do not add up");
    return atoi(connection.body);
}
