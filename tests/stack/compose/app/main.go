// Notes stores notes in PostgreSQL, and has a worker count their words. Redis is the queue between the two.
//
//go:debug httpmuxgo121=0
package main

import (
	"context"
	"database/sql"
	"log"
	"os"
	"os/signal"
	"syscall"

	_ "github.com/lib/pq"
)

func main() {
	roles := map[string]func(context.Context, *sql.DB) error{"web": serve, "worker": work, "migrate": migrate}
	if len(os.Args) != 2 || roles[os.Args[1]] == nil {
		log.Fatal("usage: notes web|worker|migrate")
	}
	db, err := sql.Open("postgres", os.Getenv("DATABASE_URL")+"&connect_timeout=3")
	if err != nil {
		log.Fatal(err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	if err := roles[os.Args[1]](ctx, db); err != nil {
		log.Fatal(err)
	}
}
