#!/usr/bin/env bash
# restatectl provision: the cluster gets another log provider than the confirmed one.
#
# version    restatectl 1.7.12 with restate-server 1.8.1 and 1.7.12
# guess      `provision --log-provider local` creates a cluster with local logs, as its preview says.
# behaviour  The command shows the local provider, warns about it and reports success, but the cluster has replicated logs.
#            With restate-server 1.5.3 and 1.6.2, the same command gives local logs.
# output     provision: Logs Provider: local; config get: Logs Provider: replicated
. "$(dirname "$0")/setup"
restate
RESTATE_AUTO_PROVISION=false launch

# provider repeats a restatectl command until it shows a log provider, and prints that provider.
provider() { # ARGUMENT…
  for _ in {1..60}; do
    restatectl --yes "$@" >output 2>&1 && grep -q 'Logs Provider' output && break
    sleep 1
  done
  sed -n 's/.*Logs Provider: //p' output
}
expect "the confirmed provider" local "$(provider provision --log-provider local)"
expect "the result" 'successfully provisioned' "$(grep -o 'successfully provisioned' output)"
expect "the provider of the cluster" replicated "$(provider config get)"
