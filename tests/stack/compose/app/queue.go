package main

import (
	"os"
	"sync"
	"time"

	"github.com/gomodule/redigo/redis"
)

const queueKey = "uncounted"

// A queue sends a command to Redis, and gives its reply.
type queue func(command string, arguments ...any) (any, error)

func dial() (redis.Conn, error) {
	const limit = 3 * time.Second
	return redis.Dial("tcp", os.Getenv("REDIS_ADDRESS"),
		redis.DialConnectTimeout(limit), redis.DialReadTimeout(limit), redis.DialWriteTimeout(limit))
}

func openQueue() queue {
	if os.Getenv("PLANTED_BUG") == "on" {
		return overOneConnection()
	}
	pool := &redis.Pool{Dial: dial, MaxIdle: 4}
	return func(command string, arguments ...any) (any, error) {
		connection := pool.Get()
		defer connection.Close()
		return connection.Do(command, arguments...)
	}
}

// The planted bug: a connection that breaks is never made again.
func overOneConnection() queue {
	var turn sync.Mutex
	var connection redis.Conn
	return func(command string, arguments ...any) (any, error) {
		turn.Lock()
		defer turn.Unlock()
		if connection == nil {
			made, err := dial()
			if err != nil {
				return nil, err
			}
			connection = made
		}
		return connection.Do(command, arguments...)
	}
}
