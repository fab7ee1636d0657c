#!/bin/sh
# Writes the documents next to this script to the metadata store. Requires restatectl.
set -eu
cd "$(dirname "$0")"
version=0 writes=0 expected=$(cat writes)
trap '[ $? = 0 ] || echo "FAILED. Check the messages above, then run this script again in a few seconds." >&2' EXIT

# found prints the fingerprint of the cluster.
found() {
  restatectl metadata get --key nodes_config 2> /dev/null | sed -n 's/.*"cluster_fingerprint": *\([0-9]*\).*/\1/p' | head -n 1
}

# once FILE KEY writes a document once, and sets $version to its new version. It reports every
# hundredth write, which is about every five seconds.
once() {
  version=$(restatectl --yes metadata put --key "$2" "$1" < /dev/null | sed -n 's/.*"version": *\([0-9]*\).*/\1/p' | head -n 1)
  [ -n "$version" ] || return 1
  writes=$((writes + 1))
  [ $((writes % 100)) != 0 ] || echo "$writes of about $expected writes"
}

# put KEY VERSION writes a document repeatedly until its version exceeds VERSION.
put() {
  version=0
  while [ "$version" -le "$2" ]; do once "$1.json" "$1"; done
  echo "$1: version $version"
}

fingerprint=$(cat fingerprint)
new=$(found)
