#!/bin/bash
# Every command of a system in one script. The first word is its role; any others must have arrived whole.
set -e
case "$#:$2:$3" in "1::" | "3:http://db:80/a?b=c&d=%20:two words") ;; *) echo "got: $*" && exit 2 ;; esac

say() { echo "{\"type\": \"$1\", \"f\": \"$2\", \"value\": $3}"; }
send() {
    exec 3<>/dev/tcp/db/80
    printf '%s HTTP/1.0\r\n\r\n' "$1" >&3
    read -d '' -r reply <&3 || [[ $reply = *200\ OK* ]]
}

case "$1:$SEEDSTORM_PHASE" in
setup:*) mkdir /data/prepared ;;
serve:*) exec "$SERVER" example-server --listen 0.0.0.0:80 --data /data/prepared ;;
ready:* | audit:*) send "GET /items" ;;
client:final)
    say invoke read null
    send "GET /items"
    say ok read "[${reply#*[}"
    ;;
client:*)
    for ((value = SEEDSTORM_FIRST_VALUE; ; value++)); do
        say invoke add $value
        send "PUT /items/$value"
        say ok add $value
        sleep 0.1
    done
    ;;
*) exit 2 ;;
esac
