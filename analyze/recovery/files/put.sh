#!/bin/sh
# Puts the documents beside this script into the metadata store. It needs restatectl.
set -eu
cd "$(dirname "$0")"
version=0
trap '[ $? = 0 ] || echo "FAILED. See what is above, and run this script again in some seconds." >&2' EXIT

# found prints the fingerprint of the cluster.
found() {
  restatectl metadata get --key nodes_config 2> /dev/null | sed -n 's/.*"cluster_fingerprint": *\([0-9]*\).*/\1/p' | head -n 1
}

# once FILE KEY puts a document, and sets the version that it got.
once() {
  version=$(restatectl --yes metadata put --key "$2" "$1" < /dev/null | sed -n 's/.*"version": *\([0-9]*\).*/\1/p' | head -n 1)
  [ -n "$version" ]
}

# put KEY VERSION puts a document until it has a newer version than the old one.
put() {
  version=0
  while [ "$version" -le "$2" ]; do once "$1.json" "$1"; done
  echo "$1: version $version"
}

fingerprint=$(cat fingerprint)
new=$(found)
