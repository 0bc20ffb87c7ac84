// The state of the reference server, with every flaw that shows in an answer. $FLAW chooses one.
//
// Each key has a list of versions. A set, a watch and a list read all of it, a register its last, a counter its length.

#include "reference.h"

#define KEYS 4096
#define ACCOUNTS 5
#define CLIENTS 256
#define MOST_ACCESSES 8
// How far stale answers are behind, and how long a backlog takes for each write.
#define LAG_MS 300
#define BACKLOG_MS 50
// As much as a watch delivers.
#define WATCHED 20

struct version {
    long value, at_ms;
};
static struct list {
    struct version *versions;
    long length;
} lists[KEYS];

static long now_ms, dequeued, owner, owned_until_ms, balances[ACCOUNTS] = {10, 10, 10, 10, 10};
static bool via_replica;
// By client, when it has last written.
static long written_ms[CLIENTS];

bool has_flaw(const char *name) {
    const char *flaw = getenv("FLAW");
    return flaw && !strcmp(flaw, name);
}

// A flaw that shows every seventh time, so that the system seems to work.
static bool slips(const char *name) {
    static long chances;
    return has_flaw(name) && ++chances % 7 == 0;
}

static struct list *list_of(long key) { return &lists[key % KEYS]; }

static long last_of(const struct list *list, long length) { return length ? list->versions[length - 1].value : 0; }

static void push(struct list *list, long value) {
    list->versions = realloc(list->versions, (list->length + 1) * sizeof *list->versions);
    list->versions[list->length++] = (struct version){value, now_ms};
}

static int store(struct list *list, long value) {
    if (slips("drops")) return OK;
    push(list, value);
    if (slips("doubles")) push(list, value);
    if (slips("invents")) push(list, -value);
    return slips("keeps-refused") ? REFUSED : OK;
}

static long length_at(const struct list *list, long moment_ms) {
    long length = list->length;
    while (length && list->versions[length - 1].at_ms > moment_ms) length--;
    return length;
}

// How many versions a read sees.
static long visible(const struct list *list) {
    if (has_flaw("lags") || (has_flaw("replica-lags") && via_replica)) return length_at(list, now_ms - LAG_MS);
    if (has_flaw("replica-sticks") && via_replica && list->length > 1) return 1;
    long worked_off = has_flaw("backlog") && list->length ? (now_ms - list->versions[0].at_ms) / BACKLOG_MS : -1;
    return worked_off >= 0 && worked_off < list->length ? worked_off : list->length;
}

static void print_value(FILE *reply, long value) { value ? fprintf(reply, "%ld", value) : fputs("null", reply); }

static void print_list(FILE *reply, const struct list *list, long from, long until) {
    fputc('[', reply);
    for (long index = from; index < until; index++)
        fprintf(reply, index > from ? ",%ld" : "%ld", list->versions[index].value);
    fputc(']', reply);
}

static int watch(struct list *list, FILE *reply) {
    struct version seen[WATCHED];
    long count = list->length < WATCHED ? list->length : WATCHED;
    for (long index = 0; index < count; index++) seen[index] = list->versions[list->length - count + index];
    bool swaps = has_flaw("reverses") || (has_flaw("replica-reverses") && via_replica);
    for (long index = 0; swaps && index < count; index++) seen[index] = list->versions[list->length - 1 - index];
    print_list(reply, &(struct list){seen, count}, 0, count);
    return OK;
}

static int transfer(long from, long to, long amount) {
    if (balances[from] < amount && !has_flaw("overdraws")) return REFUSED;
    balances[from] -= amount;
    if (!slips("drops")) balances[to] += amount;
    return OK;
}

static bool acquire(long candidate, long ttl_s) {
    if (owner && (!ttl_s || now_ms <= owned_until_ms) && !has_flaw("ignores-conditions")) return false;
    owner = candidate;
    owned_until_ms = now_ms + (has_flaw("expires-early") ? 0 : ttl_s * 1000 + 1);
    return true;
}

static bool lease(const char *verb, long id, long ttl_s) {
    // Here a version is an id, with the moment until which it lasts.
    static struct list leases;
    if (!strcmp(verb, "grant")) push(&leases, id);
    for (long index = leases.length - 1; index >= 0; index--) {
        struct version *found = &leases.versions[index];
        if (found->value != id) continue;
        if (now_ms > found->at_ms) return false;
        if (ttl_s) found->at_ms = now_ms + (has_flaw("expires-early") ? 100 : ttl_s * 1000 + 1);
        return ttl_s || !slips("flickers");
    }
    return false;
}

struct access {
    char function[8];
    long key, value;
};

// The moment whose state a transaction reads of a key.
static long snapshot_ms(long client, long key, bool writes) {
    if (has_flaw("skews-writes") || (has_flaw("lags") && !writes)) return now_ms - LAG_MS;
    if (writes) return now_ms;
    if (has_flaw("fractures") && key % 2) return now_ms - LAG_MS;
    if (has_flaw("replica-sticks") && via_replica) return 0;
    long own_ms = written_ms[client % CLIENTS];
    return has_flaw("lags-behind-others") ? (own_ms > now_ms - LAG_MS ? own_ms : now_ms - LAG_MS) : now_ms;
}

static int transact(bool has_lists, long client, const char *text, FILE *reply) {
    struct access accesses[MOST_ACCESSES], *end = accesses;
    bool writes = false, is_written[KEYS] = {0};
    for (; end < accesses + MOST_ACCESSES && (text = strstr(text, "[\"")); text++, end++) {
        *end = (struct access){0};
        sscanf(text, "[\"%7[a-z]\",%ld,%ld", end->function, &end->key, &end->value);
        writes |= end->value;
        // The first to commit wins, as snapshot isolation has it.
        if (end->value && length_at(list_of(end->key), snapshot_ms(client, end->key, true)) < list_of(end->key)->length)
            return REFUSED;
    }
    int status = OK;
    for (struct access *it = accesses; it < end; it++) {
        struct list *list = list_of(it->key);
        fprintf(reply, "%c[\"%s\",%ld,", it == accesses ? '[' : ',', it->function, it->key);
        long length = is_written[it->key % KEYS] ? list->length - has_flaw("hides-own-writes")
                                                 : length_at(list, snapshot_ms(client, it->key, writes));
        if (it->value && store(list, it->value) != OK) status = REFUSED;
        is_written[it->key % KEYS] |= it->value;
        has_lists && !it->value ? print_list(reply, list, 0, length)
                                : print_value(reply, it->value ? it->value : last_of(list, length));
        fputc(']', reply);
    }
    fputc(']', reply);
    if (writes) written_ms[client % CLIENTS] = now_ms;
    return status;
}

bool is_write(const char *request) {
    if (!strncmp(request, "txn", 3)) return strstr(request, "\"w\"") || strstr(request, "\"append\"");
    const char *reads[] = {"last", "items", "count", "watch", "balances", "audit"};
    for (size_t index = 0; index < sizeof reads / sizeof *reads; index++)
        if (!strncmp(request, reads[index], strlen(reads[index]))) return false;
    return true;
}

int apply(const char *request, long at_ms, bool is_via_replica, FILE *reply) {
    char verb[16] = "";
    long first = 0, second = 0, third = 0;
    sscanf(request, "%15s %ld %ld %ld", verb, &first, &second, &third);
    now_ms = at_ms, via_replica = is_via_replica;
    struct list *list = list_of(first);
#define IS(name) !strcmp(verb, name)
    if (IS("txn-lists") || IS("txn-registers")) return transact(IS("txn-lists"), first, request, reply);
    if (IS("watch")) return watch(list, reply);
    if (IS("transfer")) return transfer(first, second, third);
    if (IS("append")) {
        fprintf(reply, "%ld", slips("rewinds-revisions") ? 1 : list->length + 1);
        return store(list, second);
    }
    if (IS("cas")) {
        bool matches = last_of(list, list->length) == second || has_flaw("ignores-conditions");
        fprintf(reply, "%d", matches);
        return matches ? store(list, third) : OK;
    }
    if (IS("last")) print_value(reply, last_of(list, visible(list)));
    else if (IS("items")) print_list(reply, list, 0, visible(list));
    else if (IS("count")) fprintf(reply, "%ld", visible(list));
    else if (IS("dequeue")) print_value(reply, dequeued < visible(list) ? last_of(list, ++dequeued) : 0);
    else if (IS("acquire")) fprintf(reply, "%d", acquire(first, second));
    else if (IS("release")) owner = owner == first ? 0 : owner;
    else if (IS("grant") || IS("renew") || IS("lives")) fprintf(reply, "%d", lease(verb, first, second));
    else if (IS("audit")) fprintf(reply, "%d", has_flaw("fails-audit") && list->length > 20);
    else if (IS("balances"))
        fprintf(reply, "[%ld,%ld,%ld,%ld,%ld]", balances[0], balances[1], balances[2], balances[3], balances[4]);
    else return BROKEN;
    return OK;
}
