#!/bin/sh
# Starts as root, hands the data to the server's user, and becomes that user. The first start makes the database that
# POSTGRES_USER, POSTGRES_PASSWORD and POSTGRES_DB name, and runs the SQL files of /docker-entrypoint-initdb.d in it.
set -eu

case "$1" in -*) set -- postgres "$@" ;; esac
[ "$1" = postgres ] || exec "$@"

if [ "$(id -u)" -eq 0 ]; then
    install -d -m 700 -o postgres -g postgres "$PGDATA"
    install -d -m 3775 -o postgres -g postgres /var/run/postgresql
    exec gosu postgres "$0" "$@"
fi

# As in the official image, a first start that is cut off leaves a directory that the next one takes for complete.
if [ ! -s "$PGDATA/PG_VERSION" ]; then
    owner="${POSTGRES_USER:-postgres}"
    database="${POSTGRES_DB:-$owner}"
    secret="$(mktemp)"
    printf '%s\n' "${POSTGRES_PASSWORD:?the first start needs a password}" >"$secret"
    initdb --username "$owner" --pwfile "$secret" --auth-local trust --auth-host trust
    rm "$secret"
    echo "host all all all scram-sha-256" >>"$PGDATA/pg_hba.conf"
    echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"

    # Only the Unix socket is open meanwhile, so `pg_isready` without a host succeeds before others can connect.
    pg_ctl start --wait --options "-c listen_addresses="
    [ "$database" = postgres ] || createdb --username "$owner" "$database"
    for file in /docker-entrypoint-initdb.d/*.sql /docker-entrypoint-initdb.d/*.sql.gz; do
        [ -f "$file" ] || continue
        gzip --decompress --force <"$file" | psql --username "$owner" --dbname "$database" --set ON_ERROR_STOP=1
    done
    pg_ctl stop --wait --mode fast
fi
exec "$@"
