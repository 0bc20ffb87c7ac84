#!/usr/bin/env bash
# Syncthing hashes for 3 times 150 ms at each start, to measure its speed. Computing takes no simulated time, so that
# costs many CPU minutes. This pauses the program again and again until its GUI listens, which lets that time pass.
set -m
"$@" &
pid=$!
set +m
trap 'kill -TERM $pid' TERM
exec 9<> <(:)
left=5
while ((left)) && kill -STOP -- -$pid; do
    read -rt 0.16 -u 9
    (: </dev/tcp/127.0.0.1/8384) 2>/dev/null && ((left--))
    kill -CONT -- -$pid
    read -rt 0.0002 -u 9
done
while kill -0 $pid 2>/dev/null; do wait $pid; done
wait $pid
