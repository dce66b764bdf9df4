#!/bin/sh
# Prints a table from the data that kvctl has set aside for a node of PostgreSQL. The server runs on a duplicate, so the copy stays as it is.
set -eu
usage='usage: sh postgres.sh COPY DATABASE TABLE'
copy=${1:?$usage} database=${2:?$usage} table=${3:?$usage}
version=$(cat "$copy/PG_VERSION")
# Debian and Ubuntu have the server's programs there.
PATH=/usr/lib/postgresql/$version/bin:$PATH

as_owner() { if [ "$(id -u)" = 0 ]; then runuser -u postgres -- "$@"; else "$@"; fi; }
clean_up() {
  if [ -e "$work/postmaster.opts" ]; then as_owner pg_ctl stop --silent -D "$work" || true; fi
  rm -rf "$work"
}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
cp -R "$copy/." "$work"
cd "$work"
rm -f postmaster.pid postmaster.opts standby.signal
echo 'local all all trust' >pg_hba.conf
if [ "$(id -u)" = 0 ]; then chown -R postgres "$work"; fi
# Only now does the directory name no process of the node.
trap clean_up EXIT
as_owner pg_ctl start --silent -D "$work" -l log -o "-h '' -k $work" || { cat log >&2; exit 1; }
pg_dump -h "$work" -U postgres --data-only --table "$table" "$database"
