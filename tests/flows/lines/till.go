// The same as till.py, on Redis.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"net"
	"net/http"
	"time"
)

type request struct {
	Cents   int
	Invoice string
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// query sends one command, and returns the number that Redis answers with, or 0.
func query(words ...any) (number int) {
	connection, err := net.DialTimeout("tcp", "db:6379", 5*time.Second)
	check(err)
	defer connection.Close()
	check(connection.SetDeadline(time.Now().Add(20 * time.Second)))
	text := fmt.Sprintf("*%d\r\n", len(words))
	for _, word := range words {
		text += fmt.Sprintf("$%d\r\n%v\r\n", len(fmt.Sprint(word)), word)
	}
	_, err = connection.Write([]byte(text))
	check(err)
	reader := bufio.NewReader(connection)
	line, err := reader.ReadString('\n')
	check(err)
	switch {
	case line[0] == '-':
		panic(line)
	case line[0] == ':':
		_, err = fmt.Sscan(line[1:], &number)
	case line[0] == '$' && line[1] != '-':
		_, err = fmt.Fscan(reader, &number)
	}
	check(err)
	return number
}

func deposit(body request) int {
	cents := query("GET", "wallet")          // blame: /deposits
	query("SET", "wallet", cents+body.Cents) // blame: /deposits
	return 200
}

func pay(body request) int {
	if query("LLEN", "payments") > 0 { // blame: /payments
		return 409
	}
	query("RPUSH", "payments", body.Invoice) // blame: /payments
	return 201
}

func transfer(body request) int {
	query("DECRBY", "checking", body.Cents) // blame: /transfers
	query("INCRBY", "savings", body.Cents)  // blame: /transfers
	return 200
}

func main() {
	for path, route := range map[string]func(request) int{"/deposits": deposit, "/payments": pay, "/transfers": transfer} {
		http.HandleFunc(path, func(writer http.ResponseWriter, sent *http.Request) {
			var body request
			check(json.NewDecoder(sent.Body).Decode(&body))
			writer.WriteHeader(route(body))
		})
	}
	http.HandleFunc("/statement", func(writer http.ResponseWriter, _ *http.Request) {
		statement := map[string]int{"payments": query("LLEN", "payments")}
		for _, name := range []string{"wallet", "checking", "savings"} {
			statement[name] = query("GET", name)
		}
		check(json.NewEncoder(writer).Encode(statement))
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}
