#!/bin/sh
# Undoes drop-segments.sh: puts the dropped segments back at the front of a log's chain. It needs
# neither a snapshot nor a partition leader, and it restores no records.
# usage: sh restore-segments.sh LOG SAVED-FILE
#
# Read "If the trim is stuck" in docs/guides/last-resorts.md first.
# It needs jq and restatectl, which takes the address of the cluster from RESTATECTL_ADDRESS.
# Exit codes: 0 if the chain has the segments again, 2 for wrong arguments, else 1.
set -eu
max_batch=100  # segments in one patch, which has to fit on a command line
max_failures=5 # patches that may fail, for example because the cluster changed the metadata first

outcome="Nothing was changed."
fail() { # MESSAGE [EXIT-CODE]
  printf '%s\n%s\n' "$1" "$outcome" >&2
  exit "${2:-1}"
}
matches() { expr "x$1" : "x$2\$" >/dev/null; } # TEXT PATTERN

usage="usage: sh restore-segments.sh LOG SAVED-FILE"
[ $# -eq 2 ] || fail "$usage" 2
log=$1 saved=$2
[ "$log" = 0 ] || matches "$log" '[1-9][0-9]\{0,8\}' || fail "LOG must be the id of one log. $usage" 2
for tool in jq restatectl; do command -v $tool >/dev/null || fail "$tool is not installed."; done
[ -f "$saved" ] || fail "There is no file $saved. $usage" 2
saved_log=$(jq 'select(.first_kept_lsn and .bifrost_config) | .log' <"$saved" 2>/dev/null) || saved_log=
[ -n "$saved_log" ] || fail "$saved was not saved by drop-segments.sh." 2
[ "$saved_log" = "$log" ] || fail "$saved was saved for log $saved_log, not for log $log." 2

# inspect reads the log metadata, and fails unless the saved segments fit in front of the chain. A
# segment ends where the next one begins, so with a segment missing in between, the last restored
# one would claim records that it never had. It sets these variables:
#   version  the version of the document
#   missing  the number of saved segments before the first one of the chain
#   patch    a JSON patch that adds the newest of them
inspect() {
  document=$(restatectl metadata get --key bifrost_config) || fail "The log metadata could not be read."
  facts=$(printf %s "$document" | jq -r --argjson log "$log" --argjson batch $max_batch --slurpfile saved "$saved" '
    .version as $version | $saved[0] as {$first_kept_lsn, $bifrost_config}
    # An entry of a chain is [first LSN, segment].
    | ($bifrost_config.logs[] | select(.[0] == $log) | .[1].chain) as $old_chain
    # Only an empty segment is ever replaced at its LSN, and then by a marker or a higher index.
    | def contradicts($old): .kind == $old.kind and .index <= $old.index and .params != $old.params;
      (.logs | map(.[0]) | index($log)) as $position
    | if $position == null or $version < $bifrost_config.version then "foreign" else
        (.logs[$position][1].chain | map(.[0])) as $lsns | $lsns[0] as $first
        | ($old_chain | map(.[0]) | index($first)) as $missing
        | if $first > $first_kept_lsn then "trimmed"
          elif $lsns | index($old_chain[0][0]) then "ok \($version) 0 []"
          elif $missing == null then "foreign"
          elif .logs[$position][1].chain[0][1] | contradicts($old_chain[$missing][1]) then "foreign"
          else "/logs/\($position)" as $path
            | [{op: "test", path: "\($path)/0", value: $log},
               {op: "test", path: "\($path)/1/chain/0/0", value: $first},
               ($old_chain[:$missing] | reverse[:$batch][] | {op: "add", path: "\($path)/1/chain/0", value: .})]
            | "ok \($version) \($missing) \(tojson)"
          end
      end') || fail "The log metadata has an unknown format."
  case $facts in
  foreign) fail "$saved does not belong to the log metadata of this cluster." ;;
  trimmed) fail "Log $log was trimmed or dropped again since $saved was saved, so the segments no longer fit." ;;
  ok\ *) ;;
  *) fail "The log metadata has an unknown format." ;;
  esac
  read -r _ version missing patch <<END
$facts
END
}

inspect
total=$missing

# Each patch applies only to the version that it was computed from. Its result is read back, because
# a patch can take effect although its request fails.
failures=0
while [ "$missing" -gt 0 ]; do
  [ "$failures" -lt $max_failures ] || fail "The patch failed $failures times."
  outcome="Some segments may have been restored. It is safe to run this script again."
  restatectl metadata patch --key bifrost_config --version "$version" --patch "$patch" >/dev/null || true
  before=$missing
  inspect
  [ "$missing" -lt "$before" ] || failures=$((failures + 1))
done
echo "Log $log has all segments of $saved. Segments restored: $total."
