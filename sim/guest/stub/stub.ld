/* At STUB_BASE of mailbox.h, above everything that a guest may map. */
ENTRY(_start)
PHDRS {
    code PT_LOAD FILEHDR PHDRS FLAGS(5);
    data PT_LOAD FLAGS(6);
    stack PT_GNU_STACK FLAGS(6);
}
SECTIONS {
    . = 0x6f0000000000 + SIZEOF_HEADERS;
    .text : { *(.text .text.* .rodata .rodata.*) code_end = .; } :code
    . = ALIGN(4096);
    .data : { *(.data .data.* .bss .bss.*) } :data
    /DISCARD/ : { *(.note.* .comment) }
}
