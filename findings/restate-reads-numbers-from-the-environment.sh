#!/usr/bin/env bash
# restate-server: a string in an environment variable must not look like a number.
#
# version    restate-server 1.8.1
# guess      RESTATE_LOCATION=1.10 puts the node into region 1, zone 10. Variables and locations are both strings.
# behaviour  The variable is parsed as a number, and then rejected for its type. It works with quotes inside: RESTATE_LOCATION='"1.10"'.
#            Keys and passwords made of digits have the same problem.
# output     invalid type: found float `1.1`, expected a string
. "$(dirname "$0")/setup"
restate

read_as() { RESTATE_LOCATION=$1 restate-server --dump-config 2>&1 | grep -oE '^location.*|found .*' || true; }
expect "eu.10" 'location = "eu.10"' "$(read_as eu.10)"
expect "1.10" 'found float `1.1`, expected a string' "$(read_as 1.10)"
expect "1.10 in quotes" 'location = "1.10"' "$(read_as '"1.10"')"
