#!/bin/sh
# Exports the two documents of the nodeset check. If that fails, DIRECTORY keeps its earlier export.
# usage: sh export-metadata.sh http://HOST:5122 DIRECTORY
set -eu
address=${1:?the address of a node is missing}
directory=${2:?the directory is missing}
unset RESTATECTL_ADDRESS # restatectl refuses it together with --single-address
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# restatectl has had --single-address since 1.4.4.
flag=--single-address
restatectl "$flag" "$address" --version >/dev/null 2>&1 || flag=--address

get() { restatectl "$flag" "$address" metadata get -k "$1" >"$scratch/$1.json"; }

# "metadata get" fails while the metadata store elects a leader, so try again.
for attempt in 1 2 3 4 5 6; do
  [ "$attempt" -eq 1 ] || sleep 10
  # The nodes come last, so that they include a node that joins in between.
  if get bifrost_config && get nodes_config; then
    mkdir -p "$directory"
    mv "$scratch"/*.json "$directory"
    exit 0
  fi
done
echo "the export from $address failed $attempt times" >&2
exit 1
