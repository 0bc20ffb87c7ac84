#!/bin/sh
# `install` runs this among the files of the image. It does what Debian's package and then an administrator would do,
# and leaves the built configuration and the minified scripts in the image, and the data in /tmp/znuny.sql.
set -eu

export PGDATA=/tmp/data PGHOST=/tmp PGUSER=znuny PGDATABASE=znuny
initdb --no-sync --auth trust --username znuny >/dev/null
pg_ctl start --silent --wait --options "-c listen_addresses= -c unix_socket_directories=/tmp -c fsync=off"
createdb
psql --quiet --set ON_ERROR_STOP=1 --file /usr/share/dbconfig-common/data/otrs2/install/pgsql >/dev/null

console() { bin/otrs.Console.pl "$@" --quiet; }
console Maint::Config::Rebuild
console Admin::User::SetPassword root@localhost root-test-password
console Admin::User::Add --user-name alice --first-name Alice --last-name Agent --email-address alice@znuny.test \
    --password alice-test-password --group users
console Admin::User::Add --user-name bob --first-name Bob --last-name Agent --email-address bob@znuny.test \
    --password bob-test-password --group users
console Admin::CustomerUser::Add --user-name carol --first-name Carol --last-name Client \
    --email-address carol@client.test --password carol-test-password --customer-id client
console Maint::Loader::CacheGenerate
# The first page bundles the templates and translations of the scripts.
for page in index customer; do "bin/cgi-bin/$page.pl" >/dev/null; done
console Maint::Cache::Delete

# The descriptions of all settings are most of the data, and only the editor of the configuration needs them.
pg_dump --no-owner --exclude-table-data 'sysconfig_default*' --file /tmp/znuny.sql
pg_ctl stop --silent --mode immediate
