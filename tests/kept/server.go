// A set over HTTP that rewrites its log now and then. Its flaw: the new log takes the old one's place unsynced.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"path"
	"strconv"
	"strings"
	"sync"
)

var (
	lock    sync.Mutex
	items   = []int{}
	journal *os.File
)

func need(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func open(name string, flags int) *os.File {
	file, err := os.OpenFile(name, flags, 0o600)
	need(err)
	return file
}

func store(file *os.File, values []int) {
	var text []byte
	for _, value := range values {
		text = fmt.Appendln(text, value)
	}
	_, err := file.Write(text)
	need(err)
}

func syncNames() {
	directory := open(".", os.O_RDONLY)
	need(directory.Sync())
	need(directory.Close())
}

func compact() {
	fresh := open("next", os.O_WRONLY|os.O_CREATE|os.O_TRUNC|os.O_APPEND)
	store(fresh, items)
	need(os.Rename("next", "log"))
	syncNames()
	journal.Close()
	journal = fresh
}

func add(value int) {
	store(journal, []int{value})
	need(journal.Sync())
	items = append(items, value)
	if len(items)%16 == 0 {
		compact()
	}
}

func load() {
	journal = open("log", os.O_RDWR|os.O_CREATE|os.O_APPEND)
	text, err := io.ReadAll(journal)
	need(err)
	whole := 0
	for _, line := range strings.SplitAfter(string(text), "\n") {
		value, err := strconv.Atoi(strings.TrimSpace(line))
		if err != nil || !strings.HasSuffix(line, "\n") {
			break
		}
		items, whole = append(items, value), whole+len(line)
	}
	// What a failed sync has left can be read, but reaches the disk only if it is written again.
	again := open("log", os.O_WRONLY)
	_, err = again.Write(text[:whole])
	need(err)
	need(again.Close())
	need(journal.Truncate(int64(whole)))
	need(journal.Sync())
	syncNames()
}

func answer(reply http.ResponseWriter, request *http.Request) {
	lock.Lock()
	defer lock.Unlock()
	if value, err := strconv.Atoi(path.Base(request.URL.Path)); err == nil {
		add(value)
	} else {
		json.NewEncoder(reply).Encode(items)
	}
}

func main() {
	need(os.Chdir(os.Args[2]))
	load()
	need(http.ListenAndServe(os.Args[1]+":8080", http.HandlerFunc(answer)))
}
