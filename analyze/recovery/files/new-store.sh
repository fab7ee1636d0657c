
# The store is a new one.
if [ -z "$new" ] && [ -e filled ]; then # the server ended by itself afterwards
  echo "To begin again with another store, remove the file $PWD/filled."
  new=$fingerprint
fi
if [ -z "$new" ]; then
  restatectl --yes provision --num-partitions 0 --log-provider replicated --log-replication 1 --partition-replication 1 "$@"
  for _ in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15; do
    new=$(found)
    [ -z "$new" ] || break
    sleep 2
  done
  [ -n "$new" ] || { echo "There is no metadata store. Does the server run?" >&2; exit 1; }
fi
if [ "$fingerprint" = "$new" ]; then
  [ -e store ] || {
    echo "NOTHING WAS PUT: restatectl finds the old metadata. Does a server still run with its old restate.toml?" >&2
    echo "If this script printed \"done\" in another folder, go on with the next step." >&2
    exit 1
  }
  echo "The store was filled before: go on with the next step."
  echo done
  exit 0
fi
# It fills nothing but an empty store. After a failure it goes on with the same one.
if [ "$(cat store 2> /dev/null)" != "$new" ]; then
  restatectl metadata get --key partition_table | grep -q '"num_partitions": 0,' ||
    { echo "NOTHING WAS PUT: restatectl finds another cluster, with partitions. See RESTATECTL_ADDRESS." >&2; exit 1; }
  echo "$new" > store
fi

# The old nodes and their fingerprint come with the last write: a server ends when it finds that it had a higher generation before.
# Without them, the server stays that made the store.
while read -r key old; do
  if [ "$key" = nodes_config ]; then
    restatectl metadata get --key nodes_config > nodes_config.new
    version=0
    while [ "$version" -lt "$old" ]; do once nodes_config.new nodes_config; done
  else
    put "$key" "$old"
  fi
done < versions
if [ ! -e nodes_config.json ]; then
  restatectl metadata get --key nodes_config | sed "s/\"cluster_fingerprint\": *[0-9]*/\"cluster_fingerprint\": $fingerprint/" > nodes_config.new
  grep -q "\"cluster_fingerprint\": $fingerprint" nodes_config.new
  mv nodes_config.new nodes_config.json
fi
once nodes_config.json nodes_config
: > filled
echo done
