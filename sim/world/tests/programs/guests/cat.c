// Prints the files that it is given, and `-` for one that is missing. It has no C library, so it runs in an empty root.
static long call(long number, long first, long second, long third) {
    __asm__ volatile("syscall" : "+a"(number) : "D"(first), "S"(second), "d"(third) : "rcx", "r11", "memory");
    return number;
}

enum { READ, WRITE, OPEN, EXIT = 60 };

__attribute__((used)) static void print(long *path) {
    static char bytes[999];
    for (; *path; path++) {
        long len = call(READ, call(OPEN, *path, 0, 0), (long)bytes, sizeof bytes);
        call(WRITE, 1, (long)(len < 0 ? "-" : bytes), len < 0 ? 1 : len);
    }
    call(EXIT, 0, 0, 0);
}

__asm__(".globl _start; _start: lea 16(%rsp), %rdi; call print");
