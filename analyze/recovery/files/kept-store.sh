
# Reuses the cluster's metadata store. The plan is valid only if the log metadata is unchanged since it was copied.
logs=$(restatectl metadata get --key bifrost_config | sed -n 's/.*"version": *\([0-9]*\).*/\1/p' | head -n 1)
copied=$(sed -n 's/^bifrost_config //p' versions)
[ -n "$logs" ] || { echo "The metadata store does not respond. Check that the servers are running. If the store is also lost, run restate-lint recover again with --new-store." >&2; exit 1; }
[ "${new:-0}" = "$fingerprint" ] || { echo "NOTHING WAS WRITTEN: restatectl is connected to another cluster. Check RESTATECTL_ADDRESS." >&2; exit 1; }
if [ "$logs" != "$copied" ]; then
  [ -e filled ] || {
    echo "NOTHING WAS WRITTEN: the log metadata has changed since it was copied. Stop all servers, copy all data again, and rerun restate-lint recover." >&2
    echo "If this script already printed \"done\" in another directory, continue with the next step instead." >&2
    exit 1
  }
  echo "The metadata store is already filled. Continue with the next step."
  echo done
  exit 0
fi
if restatectl partitions list 2> /dev/null | grep -Eq 'Leader|Follower'; then
  echo "NOTHING WAS WRITTEN: a server is running partitions. Stop that server, copy its data directory again, and rerun restate-lint recover." >&2
  exit 1
fi

# The log metadata is written last, so that all earlier writes can be repeated after a failure.
. ./nodes.sh
while read -r key old; do
  [ "$key" = bifrost_config ] || put "$key" "$old"
done < versions
put bifrost_config "$copied"
: > filled
echo done
