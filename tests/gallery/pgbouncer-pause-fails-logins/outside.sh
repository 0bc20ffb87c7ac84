#!/usr/bin/env bash
# Shows on real processes that a cancel request during PAUSE makes PgBouncer refuse clients after RESUME.
# It needs PostgreSQL's programs on PATH, and a user other than root. PGBOUNCER names the program.
set -u
dir="$(mktemp -d)" && cd "$dir" || exit 2
trap 'kill -QUIT $(jobs -p) 2>/dev/null; wait; rm -rf "$dir"' EXIT
export PGHOST=127.0.0.1 PGPORT=25411 PGUSER=postgres PGDATABASE=shop PGSSLMODE=disable

initdb -D db -U postgres --no-sync >/dev/null 2>&1
postgres -D db -h 127.0.0.1 -p 25410 -k "$dir" 2>db.log &
until pg_isready -q -p 25410 -d postgres; do sleep 0.2; done
cat >pgbouncer.ini <<END
[databases]
shop = host=127.0.0.1 port=25410 dbname=postgres
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = $PGPORT
unix_socket_dir =
auth_file = users
pool_mode = transaction
auth_type = trust
admin_users = postgres
END
echo '"postgres" "only-for-tests"' >users
"${PGBOUNCER:-pgbouncer}" pgbouncer.ini 2>pool.log &
sleep 1

# psql sends a cancel request when it gets SIGINT, here while PAUSE waits for its query. CANCEL_AFTER=9 is the control.
timeout --foreground -s INT "${CANCEL_AFTER:-2}" psql -Xqc 'SELECT pg_sleep(3)' >/dev/null &
sleep 1
psql -X pgbouncer -c PAUSE -c RESUME
SECONDS=0
until psql -XAtc "SELECT 'served after $SECONDS s'" || ((SECONDS > 40)); do sleep 3; done
grep 'pause mode' pool.log | head -4
