package main

import (
	"context"
	"database/sql"
	"errors"
	"log"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"
)

func work(ctx context.Context, db *sql.DB) error {
	queue := openQueue()
	for ctx.Err() == nil {
		if err := countNext(ctx, db, queue); err != nil {
			log.Print(err)
			time.Sleep(time.Second)
		}
	}
	return nil
}

// Takes a note from the queue. If that stays empty for two seconds, it takes one that the queue has lost.
func countNext(ctx context.Context, db *sql.DB, queue queue) error {
	popped, err := redis.Strings(queue("BRPOP", queueKey, 2))
	var row *sql.Row
	switch {
	case err == nil:
		row = db.QueryRowContext(ctx, "SELECT id, text FROM app.notes WHERE id = $1", popped[1])
	case errors.Is(err, redis.ErrNil):
		row = db.QueryRowContext(ctx, "SELECT id, text FROM app.notes WHERE words IS NULL LIMIT 1")
	default:
		return err
	}
	var next note
	if err := row.Scan(&next.ID, &next.Text); errors.Is(err, sql.ErrNoRows) {
		return nil
	} else if err != nil {
		return err
	}
	_, err = db.ExecContext(ctx, "UPDATE app.notes SET words = $2 WHERE id = $1", next.ID, len(strings.Fields(next.Text)))
	return err
}
