#!/bin/sh
# Prints the changes to a database from the binary log that kvctl has set aside for a node of MariaDB. The lost writes are at its end.
set -eu
usage='usage: sh mariadb.sh COPY DATABASE'
copy=${1:?$usage} database=${2:?$usage}
mariadb-binlog --no-defaults --verbose --base64-output=decode-rows --database "$database" "$copy"/binlog.[0-9]*
