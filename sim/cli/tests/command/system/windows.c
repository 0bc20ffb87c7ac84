// Keeps a number in a file, and ends if it finds that damaged. Each flaw, named by the argument, opens a window in which
// no time passes, so that a fault by time never lands in it.
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char *flaw;

static int has(const char *name) { return strcmp(flaw, name) == 0; }

static void must(int has_worked) {
    if (!has_worked) exit(3);
}

static void save(long number, int is_checkpoint) {
    int file = open("new", O_WRONLY | O_CREAT | O_TRUNC, 0644);
    must(file >= 0);
    must(write(file, &number, sizeof number) == sizeof number || has("error"));
    must((fsync(file) == 0 || (has("retry") && fsync(file) == 0)) && close(file) == 0);
    if (is_checkpoint && has("rare")) must(unlink("number") == 0);
    must(rename("new", "number") == 0);
    int directory = open(".", O_RDONLY);
    must(fsync(directory) == 0 && close(directory) == 0);
}

static void mark(const char *name) {
    must(close(open(name, O_WRONLY | O_CREAT, 0644)) == 0);
}

// A copy that has failed is soon made good, but in a way that no start can read until the next copy is due.
static void copy(long round) {
    static long failed_at = -100;
    if (round % 50 == 0) {
        int file = open("copy", O_WRONLY | O_CREAT, 0644);
        if (file < 0 || write(file, "copy", 4) != 4) failed_at = round;
        close(file);
    }
    if (round == failed_at + 15) mark("lock");
    if (round == failed_at + 49) must(unlink("lock") == 0);
}

int main(int count, char **words) {
    flaw = count > 1 ? words[1] : "";
    must(chdir("/data") == 0);
    long number = 0;
    if (access("founded", F_OK) != 0) {
        if (has("first")) mark("founded");
        save(number, 0);
        mark("founded");
    } else {
        int file = open("number", O_RDONLY);
        if (read(file, &number, sizeof number) != sizeof number || access("lock", F_OK) == 0) {
            puts("fatal: the number is damaged");
            return 1;
        }
        if (has("recovery")) {
            mark("lock");
            must(unlink("lock") == 0);
            sync();
        }
    }
    char pid[16] = "";
    if (readlink("pid", pid, sizeof pid - 1) > 0 && has("pid") && kill(atoi(pid), 0) == 0) {
        puts("fatal: the number is damaged, or in use");
        return 1;
    }
    sprintf(pid, "%d", getpid());
    unlink("pid");
    must(symlink(pid, "pid") == 0);
    puts("is up");
    fflush(stdout);
    for (long round = 1;; round++, usleep(50000)) {
        if (has("survived")) copy(round);
        number++;
        save(number, number % 25 == 0);
    }
}
