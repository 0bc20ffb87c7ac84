package main

import (
	"context"
	"database/sql"
	"fmt"
	"log"
	"os"
	"path/filepath"
)

// Applies the files of ./migrations that have not been applied. Like most such tools, it connects only once.
func migrate(ctx context.Context, db *sql.DB) error {
	files, err := filepath.Glob("migrations/*.sql")
	if err != nil || len(files) == 0 {
		return fmt.Errorf("the working directory has no migrations")
	}
	if _, err := db.ExecContext(ctx, "CREATE TABLE IF NOT EXISTS app.migrations (file text PRIMARY KEY)"); err != nil {
		return err
	}
	for _, file := range files {
		if err := apply(ctx, db, file); err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
	}
	return nil
}

func apply(ctx context.Context, db *sql.DB, file string) error {
	statements, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	transaction, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer transaction.Rollback()
	noted, err := transaction.Exec("INSERT INTO app.migrations VALUES ($1) ON CONFLICT DO NOTHING", file)
	if err != nil {
		return err
	}
	if count, err := noted.RowsAffected(); err != nil || count == 0 {
		return err
	}
	log.Printf("applying %s", file)
	if _, err := transaction.Exec(string(statements)); err != nil {
		return err
	}
	return transaction.Commit()
}
