#!/usr/bin/env bash
# Shows on real processes that an idle client keeps its server after a COPY has failed.
# It needs PostgreSQL's programs on PATH, and a user other than root. PGBOUNCER names the program.
set -u
dir="$(mktemp -d)" && cd "$dir" || exit 2
trap 'kill -QUIT $(jobs -p) 2>/dev/null; wait; rm -rf "$dir"' EXIT
export PGHOST=127.0.0.1 PGPORT=25441 PGUSER=postgres PGDATABASE=shop PGSSLMODE=disable

initdb -D db -U postgres --no-sync >/dev/null 2>&1
postgres -D db -h 127.0.0.1 -p 25440 -k "$dir" 2>db.log &
until pg_isready -q -p 25440 -d postgres; do sleep 0.2; done
cat >pgbouncer.ini <<END
[databases]
shop = host=127.0.0.1 port=25440 dbname=postgres
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = $PGPORT
unix_socket_dir =
auth_file = users
pool_mode = transaction
auth_type = trust
admin_users = postgres
default_pool_size = 1
query_wait_timeout = 3
verbose = ${VERBOSE:-0}
END
echo '"postgres" "only-for-tests"' >users
"${PGBOUNCER:-pgbouncer}" pgbouncer.ini 2>pool.log &
sleep 1

psql -Xqc 'CREATE TABLE items (v bigint)'
# The first row is bad, and the data takes a moment. The session then idles. FIRST_ROW=1 is the control.
{ echo "${FIRST_ROW:-bad}"; seq 10000; sleep 0.5; } | psql -X -c '\copy items from pstdin' -c '\! sleep 7' &
sleep 2
psql -XAt -p 25440 postgres -c "SELECT 'the server is ' || state FROM pg_stat_activity WHERE query LIKE 'COPY%'"
psql -XAx pgbouncer -c 'SHOW SERVERS' | grep '^state'
psql -XAtc "SELECT 'another client is served'"
wait $!
grep -E "COPY|pkt='[cEZ]'|release_server" pool.log | tail -12
