#!/usr/bin/env bash
# restate-server: the table config does not show under which name a setting was written.
#
# version    restate-server 1.7.12
# guess      The table shows whether a setting has its former name, which 1.6 needs after a rollback.
# behaviour  A setting with its former name at the top of restate.toml appears only under its new
#            name in worker.invoker, which 1.6 ignores.
# output     [{"key":"worker.invoker.connect-timeout"}]
. "$(dirname "$0")/setup"
restate

use_release 1.7.12
start 'connect-timeout = "21s"'
expect "the keys with that value" '[{"key":"worker.invoker.connect-timeout"}]' \
  "$(restatectl sql --json "SELECT key FROM config WHERE value = '21s'" 2>/dev/null)"
