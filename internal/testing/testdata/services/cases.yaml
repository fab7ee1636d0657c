# Restate 1.3.2 registered P3 and P4 with the service protocols 3 and 4. After the upgrade to 1.6.2,
# their requests got status 400. Neither the responses nor the server log had an error code.
- run: check --all old-protocols.tar.gz
  exit: [1]
  says: ['New requests to "?P3"? fail with status 400', 'New requests to "?P4"? fail with status 400']
  never: ['RT0020']

# Restate 1.8.1. A deployment at 127.0.0.1 was registered again at another address, and then
# removed.
- run: check deployment-local.tar.gz
  exit: [0]
  says: ['deployment-address-local', 'deployments register']
- run: check deployment-registered.tar.gz
  exit: [0]
  says: ['deployments remove dp_', 'no running invocation']
  never: ['deployments register']
- run: check deployment-removed.tar.gz
  exit: [0]
  never: ['deployment-address-local']

# Restate 1.8.1, one node. Two deployments had revision 1 of a service. Over six restarts, calls
# went to one or the other.
- run: check one-revision-twice.tar.gz
  exit: [0]
  says: ['1 WARNING: [^.]*\.8\.1 can send invocations to the wrong deployment', 'deployments register --force']

# One of the deployments was registered again, and got revision 2.
- run: check --all registered-again.tar.gz
  exit: [0]
  says: [AVAILABLE]
  never: ['6065']
