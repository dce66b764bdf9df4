#!/bin/sh
# Runs a command on the data that kvctl has set aside for a node of Redis. The server runs on a duplicate, so the copy stays as it is.
set -eu
usage='usage: sh redis.sh COPY COMMAND…'
copy=${1:?$usage}
: "${2:?$usage}"
shift

client() { redis-cli -s "$work/socket" "$@"; }
clean_up() {
  if [ -S "$work/socket" ]; then client shutdown nosave || true; fi
  rm -rf "$work"
}

work=$(mktemp -d)
trap clean_up EXIT
trap 'exit 130' INT TERM
cp -R "$copy/appendonlydir" "$work"
redis-server --dir "$work" --appendonly yes --port 0 --unixsocket "$work/socket" --pidfile "$work/pid" --daemonize yes >/dev/null
for _ in $(seq 300); do
  if client ping 2>/dev/null | grep -q PONG; then break; fi
  sleep 0.1
done
client "$@"
