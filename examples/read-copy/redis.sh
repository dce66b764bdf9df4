#!/bin/sh
# Runs a command on the data that kvctl has set aside for a node of Redis. The server runs on a duplicate, so the copy stays as it is.
set -eu
usage='usage: sh redis.sh COPY COMMAND…'
copy=${1:?$usage}
: "${2:?$usage}"
shift

client() { redis-cli -s "$work/socket" "$@"; }
clean_up() {
  if [ -n "$server" ] && kill "$server" 2>/dev/null; then wait "$server" || true; fi
  rm -rf "$work"
}

work=$(mktemp -d) server=''
trap clean_up EXIT
trap 'exit 130' INT TERM
cp -R "$copy/appendonlydir" "$work"
redis-server --dir "$work" --appendonly yes --save '' --port 0 --unixsocket "$work/socket" --logfile "$work/log" &
server=$!
until client ping 2>/dev/null | grep -q PONG; do
  if ! kill -0 "$server" 2>/dev/null; then cat "$work/log" >&2 && exit 1; fi
  sleep 0.1
done
client "$@"
