
# The store is the one that the cluster has. The plan holds as long as its logs are those that were copied.
logs=$(restatectl metadata get --key bifrost_config | sed -n 's/.*"version": *\([0-9]*\).*/\1/p' | head -n 1)
copied=$(sed -n 's/^bifrost_config //p' versions)
[ -n "$logs" ] || { echo "The metadata store does not answer. Do the servers run? If it is gone, too, ask again with --new-store." >&2; exit 1; }
[ "${new:-0}" = "$fingerprint" ] || { echo "NOTHING WAS PUT: restatectl finds another cluster. See RESTATECTL_ADDRESS." >&2; exit 1; }
if [ "$logs" != "$copied" ]; then
  [ -e filled ] || {
    echo "NOTHING WAS PUT: the logs have changed since the copies were made. Stop all servers, copy everything again, and ask again." >&2
    echo "If this script printed \"done\" in another folder, go on with the next step instead." >&2
    exit 1
  }
  echo "The store was filled before: go on with the next step."
  echo done
  exit 0
fi
if restatectl partitions list 2> /dev/null | grep -Eq 'Leader|Follower'; then
  echo "NOTHING WAS PUT: a server runs partitions. Stop it, copy its data directory again, and ask again." >&2
  exit 1
fi

# The logs come with the last write: all before it can be repeated.
. ./nodes.sh
while read -r key old; do
  [ "$key" = bifrost_config ] || put "$key" "$old"
done < versions
put bifrost_config "$copied"
: > filled
echo done
