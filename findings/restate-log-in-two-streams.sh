#!/usr/bin/env bash
# restate-server: warnings are not on standard output.
#
# version    restate-server 1.8.1
# guess      The server writes its log to one stream: `restate-server >server.log` keeps all of it.
# behaviour  Lines of the levels INFO and below go to standard output, WARN and ERROR to standard error. A file with one stream shows
#            no sign of the missing lines. Both streams have colour codes, even in files.
# output     stdout.log: INFO; stderr.log: WARN … Error when discovering deployment
. "$(dirname "$0")/setup"
restate
start

# Nothing listens on this port, so the server logs a warning and returns an error.
curl --silent --json '{"uri": "http://127.0.0.1:1/"}' "http://127.0.0.1:$((port + 1))/deployments" >/dev/null
levels() { grep -aoE '(INFO|WARN|ERROR)\b' "$1" | sort -u | grep -v ERROR; }
expect "standard output" 'INFO' "$(levels stdout.log)"
expect "standard error" 'WARN' "$(levels stderr.log)"
expect "colours in a file" $'\e[' "$(grep -ao -m 1 $'\e\\[' stdout.log | head -n 1)"
