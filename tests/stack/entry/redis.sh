#!/bin/sh
# Starts as root, hands the data to the server's user, and becomes that user. Options alone are the server's.
set -eu

case "$1" in -*) set -- redis-server "$@" ;; esac
[ "$1" = redis-server ] || exec "$@"

if [ "$(id -u)" -eq 0 ]; then
    chown -R redis:redis .
    exec gosu redis "$0" "$@"
fi
# Debian's build refuses other machines unless it is told otherwise. The official one does not.
exec "$@" --protected-mode no
