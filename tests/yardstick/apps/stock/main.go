// A warehouse service that keeps its reservations and a coupon in files, and asks a supplier's API for prices.
// `stock supplier` is the mock of that API. BUG switches one of the bugs of bugs.toml on.
package main

import (
	"encoding/json"
	"log"
	"net/http"
	"os"
	"strconv"
)

var (
	bug  = os.Getenv("BUG")
	isV2 = os.Getenv("VERSION") == "2"
)

func main() {
	if len(os.Args) > 1 && os.Args[1] == "supplier" {
		log.Fatal(http.ListenAndServe(":9000", supplier()))
	}
	disk := store{directory: os.Getenv("DATA")}
	items, coupon, prices := openItems(disk), openCoupon(disk), newPrices(os.Getenv("SUPPLIER"))
	http.HandleFunc("POST /items/{id}", items.reserve)
	http.HandleFunc("GET /items", items.list)
	http.HandleFunc("POST /coupon/{id}", coupon.take)
	http.HandleFunc("DELETE /coupon/{id}", coupon.giveBack)
	http.HandleFunc("GET /price", prices.quote)
	log.Fatal(http.ListenAndServe(":8080", nil))
}

// idOf answers the request itself if its path has no positive number.
func idOf(w http.ResponseWriter, r *http.Request) (id int64, ok bool) {
	id, err := strconv.ParseInt(r.PathValue("id"), 10, 64)
	if err != nil || id < 1 {
		http.Error(w, "the id must be a positive number", http.StatusBadRequest)
		return 0, false
	}
	return id, true
}

func reply(w http.ResponseWriter, value any) {
	if err := json.NewEncoder(w).Encode(value); err != nil {
		log.Printf("cannot reply: %v", err)
	}
}
