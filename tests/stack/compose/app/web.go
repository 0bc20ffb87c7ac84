package main

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"log"
	"net/http"
	"os"
	"strconv"
	"time"

	"github.com/gomodule/redigo/redis"
)

type note struct {
	ID    int64  `json:"id"`
	Text  string `json:"text"`
	Words *int   `json:"words"`
}

type api struct {
	db    *sql.DB
	queue queue
}

// A handler gives a status and a body, or the error of a store.
type handler func(*http.Request) (int, any, error)

func (handle handler) ServeHTTP(writer http.ResponseWriter, request *http.Request) {
	ctx, cancel := context.WithTimeout(request.Context(), 5*time.Second)
	defer cancel()
	status, body, err := handle(request.WithContext(ctx))
	if err != nil {
		log.Printf("%s %s: %v", request.Method, request.URL.Path, err)
		status, body = http.StatusServiceUnavailable, "try again later"
	}
	writer.Header().Set("Content-Type", "application/json")
	writer.WriteHeader(status)
	_ = json.NewEncoder(writer).Encode(body)
}

func serve(ctx context.Context, db *sql.DB) error {
	app, routes := api{db, openQueue()}, http.NewServeMux()
	routes.Handle("GET /healthz", handler(func(*http.Request) (int, any, error) { return http.StatusOK, "ok", nil }))
	routes.Handle("GET /notes", handler(app.list))
	routes.Handle("POST /notes", handler(app.create))
	routes.Handle("GET /notes/{id}", handler(app.get))
	routes.Handle("GET /queue", handler(app.waiting))

	server, failed := &http.Server{Addr: ":" + os.Getenv("PORT"), Handler: routes}, make(chan error, 1)
	go func() { failed <- server.ListenAndServe() }()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
		grace, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		_ = server.Shutdown(grace)
		return nil
	}
}

func (app api) create(request *http.Request) (int, any, error) {
	var made note
	if json.NewDecoder(request.Body).Decode(&made) != nil || made.Text == "" {
		return http.StatusBadRequest, "a note needs a text", nil
	}
	const insert = "INSERT INTO app.notes (text) VALUES ($1) RETURNING id, words"
	if err := app.db.QueryRowContext(request.Context(), insert, made.Text).Scan(&made.ID, &made.Words); err != nil {
		return 0, nil, err
	}
	// The worker also looks for notes that the queue has lost.
	if _, err := app.queue("LPUSH", queueKey, made.ID); err != nil {
		log.Printf("note %d is not in the queue: %v", made.ID, err)
	}
	return http.StatusCreated, made, nil
}

func (app api) list(request *http.Request) (int, any, error) {
	limit, err := strconv.Atoi(request.URL.Query().Get("limit"))
	if err != nil || limit < 1 || limit > 100 {
		limit = 20
	}
	const latest = "SELECT id, text, words FROM app.notes ORDER BY id DESC LIMIT $1"
	rows, err := app.db.QueryContext(request.Context(), latest, limit)
	if err != nil {
		return 0, nil, err
	}
	defer rows.Close()
	notes := []note{}
	for rows.Next() {
		var found note
		if err := rows.Scan(&found.ID, &found.Text, &found.Words); err != nil {
			return 0, nil, err
		}
		notes = append(notes, found)
	}
	return http.StatusOK, notes, rows.Err()
}

func (app api) get(request *http.Request) (int, any, error) {
	id, err := strconv.ParseInt(request.PathValue("id"), 10, 64)
	if err != nil {
		return http.StatusNotFound, "there is no such note", nil
	}
	found := note{ID: id}
	row := app.db.QueryRowContext(request.Context(), "SELECT text, words FROM app.notes WHERE id = $1", id)
	if err = row.Scan(&found.Text, &found.Words); errors.Is(err, sql.ErrNoRows) {
		return http.StatusNotFound, "there is no such note", nil
	}
	return http.StatusOK, found, err
}

func (app api) waiting(*http.Request) (int, any, error) {
	count, err := redis.Int(app.queue("LLEN", queueKey))
	return http.StatusOK, map[string]int{"waiting": count}, err
}
