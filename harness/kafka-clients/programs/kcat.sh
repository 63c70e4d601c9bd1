#!/bin/bash
# kcat, whose options and messages this script translates. ../client.ts describes the commands.
set -euo pipefail
command=$1 topic=${2:-} group= options=()
for setting in "${@:3}"; do
  if [[ $setting == group.id=* ]]; then group=${setting#*=}; else options+=(-X "$setting"); fi
done

# Reads kcat's messages. Prints the events among them, and passes the others on.
events() {
  local line partitions
  while IFS= read -r line; do
    if [[ $line =~ delivered\ to\ partition\ ([0-9]+)\ \(offset\ (-?[0-9]+)\) ]]; then
      printf 'ack\t%s\t%s\n' "${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}"
    elif [[ $line =~ rebalanced.*(assigned|revoked):(.*) ]]; then
      partitions=${BASH_REMATCH[2]//$topic/}
      for partition in ${partitions//[^0-9]/ }; do printf '%s\t%s\n' "${BASH_REMATCH[1]}" "$partition"; done
    else
      echo "$line" >&2
      # librdkafka would go on without compression.
      [[ $line != *'does not support compression'* ]]
    fi
  done
}

case $command in
  version)
    kcat -V | sed -nE 's/^Version ([^ ]+).*/\1/p'
    ;;
  produce)
    input=$(cat)
    for codec in $(cut -f1 <<<"$input" | uniq); do
      sed -n "s/NULL\$//; s/^$codec\t//p" <<<"$input" |
        kcat -P -t "$topic" -K '\t' -Z -H "codec=$codec" -vv -m 30 "${options[@]}" -X "compression.codec=$codec" \
          -X enable.idempotence=true -X partitioner=murmur2_random 2>&1 | events
    done
    ;;
  consume)
    kcat -G "$group" -u -Z -f 'record\t%p\t%o\t%k\t%s\t%h\n' "${options[@]}" -X auto.offset.reset=earliest \
      -X auto.commit.interval.ms=200 -X heartbeat.interval.ms=500 "$topic" 2> >(events) &
    kcat=$!
    cat >/dev/null
    kill "$kcat"
    wait "$kcat"
    ;;
esac
