
# Creates and fills a new metadata store.
if [ -z "$new" ] && [ -e filled ]; then # the server exited after the store was filled
  echo "To start over with another store, remove the file $PWD/filled."
  new=$fingerprint
fi
if [ -z "$new" ]; then
  restatectl --yes provision --num-partitions 0 --log-provider replicated --log-replication 1 --partition-replication 1 "$@"
  for _ in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15; do
    new=$(found)
    [ -z "$new" ] || break
    sleep 2
  done
  [ -n "$new" ] || { echo "No metadata store was found. Check that the server is running." >&2; exit 1; }
fi
if [ "$fingerprint" = "$new" ]; then
  [ -e store ] || {
    echo "NOTHING WAS WRITTEN: restatectl is connected to the old metadata store. Check whether a server is still running with its old restate.toml." >&2
    echo "If this script already printed \"done\" in another directory, continue with the next step." >&2
    exit 1
  }
  echo "The metadata store is already filled. Continue with the next step."
  echo done
  exit 0
fi
# Only an empty store is filled. After a failure, the script resumes with the same store.
if [ "$(cat store 2> /dev/null)" != "$new" ]; then
  restatectl metadata get --key partition_table | grep -q '"num_partitions": 0,' ||
    { echo "NOTHING WAS WRITTEN: restatectl is connected to another cluster, which has partitions. Check RESTATECTL_ADDRESS." >&2; exit 1; }
  echo "$new" > store
fi

# The old nodes configuration, with its fingerprint, is written last: a server exits when it finds
# that it had a higher generation before.
# If the old nodes configuration is lost, the server that created the store stays registered.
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
