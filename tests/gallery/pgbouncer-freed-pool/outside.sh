#!/usr/bin/env bash
# Shows on real processes that PgBouncer crashes if a pool's idle time runs out during a login to it.
# It needs PostgreSQL's programs on PATH, and a user other than root. PGBOUNCER names the program.
set -u
dir="$(mktemp -d)" && cd "$dir" || exit 2
trap 'kill -QUIT $(jobs -p) 2>/dev/null; wait; rm -rf "$dir"' EXIT
export PGHOST=127.0.0.1 PGPORT=25431 PGUSER=postgres PGDATABASE=shop PGSSLMODE=disable

initdb -D db -U postgres --no-sync >/dev/null 2>&1
postgres -D db -h 127.0.0.1 -p 25430 -k "$dir" 2>db.log &
until pg_isready -q -p 25430 -d postgres; do sleep 0.2; done
cat >pgbouncer.ini <<END
[databases]
shop = host=127.0.0.1 port=25430 dbname=postgres
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = $PGPORT
unix_socket_dir =
auth_file = users
pool_mode = transaction
server_idle_timeout = 1
pool_idle_timeout = ${TIMEOUT:-5}
END
echo '"postgres" "only-for-tests"' >users
"${PGBOUNCER:-pgbouncer}" pgbouncer.ini 2>pool.log &
pool=$!
sleep 1

PGPASSWORD=only-for-tests psql -XAtc "SELECT 'the pool exists'"
until grep -q 'server idle timeout' pool.log; do sleep 0.05; done
sleep 4.2
# An ordinary login with the right password, which arrives 1.5 s late. TIMEOUT=0 is the control.
python3 - <<'END'
import hashlib, os, socket, struct, time
connection = socket.create_connection(("127.0.0.1", int(os.environ["PGPORT"])), timeout=5)
start = struct.pack("!i", 3 << 16) + b"user\0postgres\0database\0shop\0\0"
connection.sendall(struct.pack("!i", len(start) + 4) + start)
salt = connection.recv(13)[9:]
time.sleep(1.5)
secret = hashlib.md5(b"only-for-tests" + b"postgres").hexdigest().encode()
answer = b"md5" + hashlib.md5(secret + salt).hexdigest().encode() + b"\0"
connection.sendall(b"p" + struct.pack("!i", len(answer) + 4) + answer)
print("reply:", connection.recv(30))
END
sleep 1
tail -3 pool.log
if kill -0 "$pool" 2>/dev/null; then echo "PgBouncer runs"; else wait "$pool"; echo "PgBouncer has ended with $?"; fi
