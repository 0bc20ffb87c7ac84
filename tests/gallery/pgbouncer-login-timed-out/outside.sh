#!/usr/bin/env bash
# Shows on real processes that a transaction_timeout of ten minutes ends logins that use auth_query.
# It needs PostgreSQL's programs on PATH, and a user other than root. PGBOUNCER names the program.
set -u
dir="$(mktemp -d)" && cd "$dir" || exit 2
trap 'kill -QUIT $(jobs -p) 2>/dev/null; wait; rm -rf "$dir"' EXIT
export PGHOST=127.0.0.1 PGPORT=25421 PGUSER=postgres PGDATABASE=shop PGSSLMODE=disable

initdb -D db -U postgres --no-sync >/dev/null 2>&1
postgres -D db -h 127.0.0.1 -p 25420 -k "$dir" 2>db.log &
until pg_isready -q -p 25420 -d postgres; do sleep 0.2; done
cat >pgbouncer.ini <<END
[databases]
shop = host=127.0.0.1 port=25420 dbname=postgres
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = $PGPORT
unix_socket_dir =
auth_file = users
pool_mode = transaction
auth_user = postgres
transaction_timeout = ${TIMEOUT:-600}
END
echo '"postgres" "only-for-tests"' >users
"${PGBOUNCER:-pgbouncer}" pgbouncer.ini 2>pool.log &
sleep 1

psql -Xq -p 25420 postgres -c "SET password_encryption = md5; CREATE USER app PASSWORD 'only-for-tests'"
echo 'SELECT 1' >query.sql
# One login for each query, until the first that fails. TIMEOUT=0 is the control.
PGPASSWORD=only-for-tests pgbench -U app --connect --no-vacuum --time 10 --file query.sql 2>&1 |
    grep -E 'error|actually'
grep -A 1 'transaction timeout' pool.log
