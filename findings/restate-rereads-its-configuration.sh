#!/usr/bin/env bash
# restate-server: a changed configuration file takes effect without a restart.
#
# version    restate-server 1.8.1
# guess      The server reads its configuration at the start. One can prepare the file, and restart later.
# behaviour  The server reloads the changed file within seconds. Settings meant for the next start apply to the running server, as its
#            table config shows.
# output     shutdown-timeout is 5s, and 9s some seconds after the change
. "$(dirname "$0")/setup"
restate
start

in_force() { restatectl sql --json "SELECT value FROM config WHERE key = 'shutdown-timeout'" 2>/dev/null; }
expect "before" '[{"value":"5s"}]' "$(in_force | tr -d '\\')"
sed 's/^shutdown-timeout = .*/shutdown-timeout = "9s"/' restate.toml >changed.toml
cat changed.toml >restate.toml
sleep 10
expect "after a change of the file" '[{"value":"9s"}]' "$(in_force | tr -d '\\')"
