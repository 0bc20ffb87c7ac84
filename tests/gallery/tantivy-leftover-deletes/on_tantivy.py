"""The store of `embedded_server.py` on Tantivy. Each write adds a document, updates the document 0, and commits."""

import os
import threading

import tantivy  # type: ignore[import-not-found]


class Store:
    def __init__(self, directory: str, remedies: str) -> None:
        schema = tantivy.SchemaBuilder()
        schema.add_integer_field("value", stored=True, indexed=True)
        self.index = tantivy.Index(schema.build(), path=directory)
        self.index.config_reader(reload_policy="manual")
        self.writer = self.index.writer(heap_size=15_000_000, num_threads=1)
        self.lock = threading.Lock()
        self.directory = os.open(directory, os.O_RDONLY) if "sync" in remedies else None
        if "collect" in remedies:
            self.writer.garbage_collect_files()

    def put(self, value: int, body: str) -> None:
        with self.lock:
            self.writer.delete_documents_by_term("value", 0)
            self.writer.add_document(tantivy.Document(value=0))
            self.writer.add_document(tantivy.Document(value=value))
            self.writer.commit()
            if self.directory is not None:
                os.fsync(self.directory)

    def values(self) -> list[int]:
        self.index.reload()
        searcher = self.index.searcher()
        hits = searcher.search(tantivy.Query.all_query(), searcher.num_docs + 1).hits
        return [value for _, address in hits if (value := searcher.doc(address)["value"][0])]

    def must_reopen(self, error: BaseException) -> bool:
        return True
