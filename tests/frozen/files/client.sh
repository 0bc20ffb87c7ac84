set -e
test -f /only-here -a "$SEEDSTORM_CLIENT"
say() { echo "{\"type\": \"$1\", \"f\": \"$2\", \"value\": $3}"; }
send() {
    exec 3<>"/dev/tcp/$1/80"
    printf '%s HTTP/1.0\r\n\r\n' "$2" >&3
    read -d '' -r reply <&3 || [[ $reply = *200\ OK* ]]
}
if [ "$SEEDSTORM_PHASE" = final ]; then
    say invoke read null
    send "$1" "GET $ITEMS"
    say ok read "[${reply#*[}"
    exit
fi
for ((value = SEEDSTORM_FIRST_VALUE; ; value++)); do
    say invoke add $value
    send "$1" "PUT $ITEMS/$value"
    say ok add $value
    sleep 0.2
done
