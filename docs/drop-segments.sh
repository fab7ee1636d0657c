#!/bin/sh
# Takes the segments that name lost nodes off the front of a log's chain, as a trim would. It
# creates a snapshot first, and drops only segments that this snapshot covers.
# usage: sh drop-segments.sh LOG NODES     such as: sh drop-segments.sh 0 N3,N4
#
# This is a last resort. Read "If the trim is stuck" in docs/guides/last-resorts.md first.
# It needs jq and restatectl, which takes the address of the cluster from RESTATECTL_ADDRESS.
# It saves the log metadata in the current directory, for restore-segments.sh.
# Exit codes: 0 if no segment of the log names the nodes any more, 2 for wrong arguments, else 1.
set -eu
max_batch=300   # segments in one patch, which has to fit on a command line
max_failures=5  # patches that may fail, for example because the cluster changed the metadata first
max_snapshots=6 # attempts to get a new snapshot

outcome="Nothing was changed."
fail() { # MESSAGE [EXIT-CODE]
  printf '%s\n%s\n' "$1" "$outcome" >&2
  exit "${2:-1}"
}
matches() { expr "x$1" : "x$2\$" >/dev/null; } # TEXT PATTERN

usage="usage: sh drop-segments.sh LOG NODES, such as: sh drop-segments.sh 0 N3,N4"
[ $# -eq 2 ] || fail "$usage" 2
log=$1 nodes=$2
[ "$log" = 0 ] || matches "$log" '[1-9][0-9]\{0,8\}' || fail "LOG must be the id of one log. $usage" 2
matches ",$nodes" '\(,N[1-9][0-9]\{0,8\}\)\{1,\}' || fail "NODES must be node ids. $usage" 2
for tool in jq restatectl; do command -v $tool >/dev/null || fail "$tool is not installed."; done

# A worker that runs on an empty disk may lead a partition, and is then the sequencer of its log.
workers=$(restatectl metadata get --key nodes_config | jq -ce '[.nodes[][1] | objects | .Node
  | select(any(.roles[]; . == "worker")) | "N\(.current_generation[0]):\(.current_generation[1])"]') ||
  fail "The nodes configuration could not be read."

# inspect reads the log metadata into $document. It fails unless the log exists, and its open segment
# is on other nodes. A sequencer among $workers does not count. It sets these variables, where
# segments must end below the LSN LIMIT to be dropped:
#   version    the version of the document
#   position   the index of the log in the document
#   naming     the number of segments whose nodesets name the nodes
#   droppable  the number of segments to drop: up to the last of those that ends below LIMIT
#   first_kept the first LSN of the segment after them
inspect() { # LIMIT
  document=$(restatectl metadata get --key bifrost_config) || fail "The log metadata could not be read."
  facts=$(printf %s "$document" | jq -r --argjson log "$log" --argjson limit "$1" --arg nodes "$nodes" \
    --argjson workers "$workers" '
    ($nodes | split(",") | map(.[1:] | tonumber)) as $ids
    # An entry of a chain is [first LSN, segment]. A seal marker is an entry without records.
    | def is_marker: .[1].kind == "sealed";
      def params: .[1] | select(.kind == "replicated") | .params | fromjson;
      def is_among_ids: (numbers // error("a node id is no number")) as $id | any($ids[]; . == $id);
      def names_member: any(params | .nodeset[]; is_among_ids);
      def names_sequencer:
        any([params | .sequencer] - $workers | .[] | capture("^N(?<id>[0-9]+)").id | tonumber; is_among_ids);
    (.logs | map(.[0]) | index($log)) as $position
    | if $position == null then "unknown-log" else
        .logs[$position][1].chain as $chain
        | ([range(1; $chain | length)
            | select(($chain[. - 1] | names_member) and $chain[.][0] <= $limit and ($chain[.] | is_marker | not))
           ] | max // 0) as $droppable
        | if $chain | map(select(is_marker | not)) | last | names_member or names_sequencer then "open" else
            "ok \(.version) \($position) \($chain | map(select(names_member)) | length)"
              + " \($droppable) \($chain[$droppable][0])"
          end
      end') || fail "The log metadata has an unknown format."
  case $facts in
  unknown-log) fail "The cluster has no log $log." 2 ;;
  open) fail "The open segment of log $log names one of $nodes. Check a new capture, and follow its report." ;;
  esac
  matches "$facts" 'ok\( [0-9]\{1,15\}\)\{5\}' || fail "The log metadata has an unknown format."
  read -r _ version position naming droppable first_kept <<END
$facts
END
}

# snapshot creates a snapshot of the partition, and sets $snapshot_id and $snapshot_lsn. restatectl
# exits with 0 even if that fails, so only its output counts.
snapshot() {
  output=$(restatectl snapshots create "$log" --request-timeout 3600000) || output=
  created=$(printf '%s\n' "$output" |
    sed -n "s/.*Snapshot created.* \(snap_[0-9A-Za-z]*\) (log $log @ LSN >= \([0-9]\{1,15\}\)).*/\1 \2/p")
  matches "$created" 'snap_[0-9A-Za-z]* [0-9]*' || fail "The snapshot of partition $log failed."
  snapshot_id=${created% *} snapshot_lsn=${created#* }
}

inspect 0
if [ "$naming" -eq 0 ]; then
  echo "No segment of log $log names $nodes: there is nothing to drop."
  exit 0
fi

# An idle partition reports its previous snapshot, even if the files of that snapshot are lost. Only
# a second id shows that a snapshot was uploaded just now.
snapshot
first_id=$snapshot_id attempts=1
while [ "$snapshot_id" = "$first_id" ]; do
  [ "$attempts" -lt $max_snapshots ] ||
    fail "Partition $log is idle, and creates no new snapshot. Try again while clients send requests."
  sleep 1
  snapshot
  attempts=$((attempts + 1))
done
echo "Snapshot $snapshot_id covers log $log up to LSN $snapshot_lsn."

inspect $((snapshot_lsn + 1))
[ "$droppable" -gt 0 ] || fail "The snapshot covers no segment that names $nodes. Try again."
limit=$first_kept total=$droppable
saved=before-drop-log-$log-v$version.json
printf '{"log": %s, "first_kept_lsn": %s, "bifrost_config": %s}\n' "$log" "$limit" "$document" >"$saved" ||
  fail "The log metadata could not be saved."
echo "Saved the log metadata in $saved."

# Each patch applies only to the version that it was computed from. Its result is read back, because
# a patch can take effect although its request fails.
outcome="Some segments may have been dropped. It is safe to run this script again. Keep $saved."
failures=0
while [ "$droppable" -gt 0 ]; do
  [ "$failures" -lt $max_failures ] || fail "The patch failed $failures times."
  patch=$(jq -cn --arg path "/logs/$position" --argjson log "$log" --argjson count "$droppable" \
    --argjson first_kept "$first_kept" --argjson batch $max_batch '
    [{op: "test", path: "\($path)/0", value: $log},
     {op: "test", path: "\($path)/1/chain/\($count)/0", value: $first_kept},
     (range([$count, $batch] | min) | {op: "remove", path: "\($path)/1/chain/0"})]')
  restatectl metadata patch --key bifrost_config --version "$version" --patch "$patch" >/dev/null || true
  before=$droppable
  inspect "$limit"
  [ "$droppable" -lt "$before" ] || failures=$((failures + 1))
done

outcome="Segments dropped: $total. To undo that: sh restore-segments.sh $log $saved"
[ "$naming" -eq 0 ] || fail "Later segments still name $nodes, but the snapshot does not cover them. Try again."
echo "No segment of log $log names $nodes any more."
echo "$outcome"
