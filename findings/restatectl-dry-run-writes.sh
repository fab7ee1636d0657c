#!/usr/bin/env bash
# restatectl metadata patch --dry-run: writes.
#
# version    restatectl 1.7.12 with restate-server 1.8.1
# guess      --dry-run shows the document as it would be, and leaves the store alone.
# behaviour  The patched document is in the store afterwards, with a new version.
# output     metadata get: "note": "only a test"
. "$(dirname "$0")/setup"
restate
start

note() { restatectl metadata get --key partition_table | grep '"note"' || echo "no note"; }
expect "before" 'no note' "$(note)"
restatectl metadata patch --key partition_table --dry-run --patch '[{"op": "add", "path": "/note", "value": "only a test"}]' >/dev/null
expect "after a dry run" '  "note": "only a test",' "$(note)"
