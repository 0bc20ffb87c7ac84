package main

import (
	"encoding/json"
	"log"
	"net/http"
	"sync"
	"time"
)

type items struct {
	disk     store
	lock     sync.Mutex
	reserved []int64
	// The number of invoices, by the day of the year.
	ledgers map[int]int
}

func openItems(disk store) *items {
	it := &items{disk: disk, reserved: []int64{}, ledgers: map[int]int{time.Now().YearDay(): 0}}
	var saved json.RawMessage
	if disk.load("items", &saved); saved == nil {
		return it
	}
	var current itemsV2
	if isV2 && (json.Unmarshal(saved, &current) == nil || bug == "upgrade") {
		it.reserved = append(it.reserved, current.Reserved...)
	} else {
		must(json.Unmarshal(saved, &it.reserved))
	}
	return it
}

// The first version saves a bare list.
type itemsV2 struct{ Reserved []int64 }

func (it *items) save() {
	if isV2 {
		it.disk.save("items", itemsV2{it.reserved})
	} else {
		it.disk.save("items", it.reserved)
	}
}

func (it *items) reserve(w http.ResponseWriter, r *http.Request) {
	id, ok := idOf(w, r)
	if !ok {
		return
	}
	it.lock.Lock()
	defer it.lock.Unlock()
	day := time.Now().YearDay()
	if _, isOpen := it.ledgers[day]; !isOpen && bug == "midnight" {
		log.Fatalf("no ledger for day %d", day)
	}
	it.ledgers[day]++
	it.reserved = append(it.reserved, id)
	it.save()
}

func (it *items) list(w http.ResponseWriter, _ *http.Request) {
	// A client that does not read its reply must not hold the lock. The list only grows.
	it.lock.Lock()
	reserved := it.reserved
	it.lock.Unlock()
	reply(w, reserved)
}
