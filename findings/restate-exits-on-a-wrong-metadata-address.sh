#!/usr/bin/env bash
# A joining node exits at random if one of its metadata addresses belongs to a node without a metadata server.
#
# version    restate-server 1.8.1
# guess      The metadata client skips an address that runs no metadata server, and tries the next one.
# behaviour  With one good and one such address, some starts succeed, and the others end with exit code 1: the 404 response
#            counts as a terminal error, whose text is about compression. With the good address alone, every start succeeds.
# output     "invalid compression flag", "404 Not Found", "Restate terminated with exit code 1!"
. "$(dirname "$0")/setup"
restate
start
own=http://127.0.0.1:$((port + 4))/

# outcomes starts a log server 20 times, and prints the distinct outcomes.
outcomes() { # ADDRESSES
  cat >second.toml <<END
node-name = "n2"
roles = ["log-server"]
base-dir = "$folder/second"
bind-address = "127.0.0.1:$((port + 4))"
advertised-address = "$own"
listen-mode = "tcp"
auto-provision = false
disable-telemetry = true
rocksdb-total-memory-size = "128MB"
metadata-client = { type = "replicated", addresses = [$1] }
END
  for _ in {1..20}; do
    timeout 2 restate-server --no-logo --config-file second.toml 2>&1 | tee -a second.log |
      grep -o 'were started\|exit code 1!' || true
  done | sort -u
}

expect "good address" 'were started' "$(outcomes "\"$RESTATECTL_ADDRESS\"")"
expect "both addresses" $'exit code 1!\nwere started' "$(outcomes "\"$RESTATECTL_ADDRESS\", \"$own\"")"
expect "error" $'404 Not Found\ninvalid compression flag' "$(grep -o 'invalid compression flag\|404 Not Found' second.log | sort -u)"
