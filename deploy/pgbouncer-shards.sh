#!/bin/sh
# For `sampan shards follow --format pgbouncer --run`: lets PgBouncer read the file again, pauses the shards that are
# moving, and resumes all others. It can be interrupted and repeated at any time.
#
#   SAMPAN_FILE    the file with the shards
#   SAMPAN_PAUSED  the databases that must be paused, separated by spaces
#   PGBOUNCER      how psql reaches PgBouncer's console, as one of its admin_users; a password belongs in ~/.pgpass
set -euf

console() {
    psql --no-psqlrc --no-password --quiet --no-align --command "$1" \
        "${PGBOUNCER:-port=6432 user=pgbouncer dbname=pgbouncer}"
}

# First, so that waiting clients continue at the new server.
console RELOAD

# RESUME fails for a database that is not paused. The position of the column depends on the version.
databases=$(console 'SHOW DATABASES')
paused=$(printf '%s\n' "$databases" | awk -F '|' '
    NR == 1 { for (i = 1; i <= NF; i++) if ($i == "paused") column = i }
    NR > 1 && $column == 1 { print $1 }')
for database in $paused; do
    case " ${SAMPAN_PAUSED:-} " in *" $database "*) continue ;; esac
    if cut -d " " -f 1 "$SAMPAN_FILE" | grep -q -x -F -e "$database"; then
        console "RESUME \"$database\""
    fi
done

# Last, because PAUSE returns only when the running transactions have ended.
for database in ${SAMPAN_PAUSED:-}; do
    console "PAUSE \"$database\""
done
