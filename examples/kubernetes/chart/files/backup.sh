# Saves a backup as $PREFIX-TIME, and then deletes all but the latest $KEEP. Only a complete backup gets such a name.
set -euo pipefail
shopt -s nullglob
export TZ=UTC
time='20??-??-??T??????Z'
printf -v backup '%s-%(%Y-%m-%dT%H%M%SZ)T' "$PREFIX" -1

rm -rf "$PREFIX"-$time.partial
sinkron -XX:MaxRAMPercentage=50 cluster backup "$backup.partial"
mv -T "$backup.partial" "$backup"

backups=("$PREFIX"-$time)
for ((i = 0; i < ${#backups[@]} - KEEP; i++)); do
  rm -r "${backups[i]}"
done
