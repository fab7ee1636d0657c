# Two documents of a healthy cluster do not show the partitions.
- run: whatif --without N1 --require-complete captures.tar.zst/quiet
  exit: [3]
  says: ['^UNKNOWN']
  json: {answer: unknown, obstacle: incomplete}

# Eight seconds after the second restart of a correct upgrade. Eight seconds later, the answer was GO.
- run: upgrade --to 1.8.1 captures.tar.zst/catching-up
  exit: [1]
  says: ['^WAIT.* of \d nodes runs? 1\.8\.1\. After the wait, N\d is next', 'A rollback to \S+ has to wait']

# Three nodes that were bound to 0.0.0.0 went from 1.6.2 to 1.7.12, and advertised IPv6 addresses.
# After the last, no write succeeded although all processes ran. advertised-host ended the outage.
- run: upgrade --to 1.7.12 captures.tar.zst/ipv6/before
  exit: [0]
  says: ['(?s)Steps.*set advertised-host.*Restart N1']
  json: {'findings.#(gate=="ipv6-advertised").class': warning}
- run: upgrade --to 1.7.12 captures.tar.zst/ipv6/before
  edit: [{files: '*.toml', replace: 'bind-address = "0.0.0.0:210.0"', with: 'bind-ip = "192.0.2.1"'}]
  exit: [0]
  json: {'findings.#(gate=="ipv6-advertised").class': warning}
- run: upgrade --to 1.7.12 captures.tar.zst/ipv6/before
  edit: [{files: '*.toml', replace: 'listen-mode = "tcp"', with: 'advertised-host = "192.0.2.1"'}]
  exit: [0]
  json: {'findings.#(gate=="ipv6-advertised")': null}
- run: upgrade --to 1.7.12 captures.tar.zst/ipv6/before
  edit: [{files: '*.toml', replace: '0\.0\.0\.0', with: '[::]'}]
  exit: [0]
  json: {'findings.#(gate=="ipv6-advertised")': null}
- run: upgrade --assume-healthy --to 1.7.12 captures.tar.zst/ipv6/before/metadata
  exit: [0]
  json: {'findings.#(gate=="ipv6-advertised").class': undecided}
- run: check captures.tar.zst/ipv6/first
  exit: [1]
  says: ['Set advertised-host of N1']
  never: ['packet loss']
- run: check captures.tar.zst/ipv6/first
  edit: [{files: '*.toml', replace: '0\.0\.0\.0', with: '[::]'}]
  exit: [0]
  never: ['advertised-host']
# The same, edited into a node that is bound to a second IPv4 interface.
- run: check captures.tar.zst/ipv6/first
  edit:
    - {files: '*.json', replace: '\[2001:db8::1\]', with: '192.0.2.1'}
    - {files: n1.toml, replace: '0\.0\.0\.0', with: '198.51.100.1'}
  exit: [1]
  says: ['Set advertised-host of N1']
- run: whatif --without N2 captures.tar.zst/ipv6/first
  exit: [1, 3]
- run: check captures.tar.zst/ipv6/last
  exit: [1]
  says: ['Set advertised-host of N1, N2 and N3']
  never: ['Start N2', 'are down', 'quorum first']
# The same outage on 1.8.1. Without the configuration files, only the settings of N1 are known.
- run: check captures.tar.zst/ipv6/without-files
  exit: [1]
  says: ['Set advertised-host of N1', 'whether N2 and N3 are bound to IPv4']

# All nodes advertise https://. A node on 1.6.2 or 1.7.2 did not join. The full capture was taken
# through the Unix socket, without the CA.
- run: upgrade --rollback-to 1.6.2 --uses none captures.tar.zst/tls/export
  exit: [1]
  json: {'findings.#(gate=="tls").class': blocker}
- run: upgrade --rollback-to 1.7.2 --uses none captures.tar.zst/tls/export
  exit: [1]
  json: {'findings.#(gate=="tls").class': blocker}
- run: upgrade --assume-healthy --rollback-to 1.7.4 --uses none captures.tar.zst/tls/export
  exit: [0]
- run: upgrade --rollback-to 1.6.2 --uses none captures.tar.zst/tls/socket
  exit: [1]
  json: {'findings.#(gate=="tls").class': blocker}
- run: upgrade --to 1.8 captures.tar.zst/tls/socket
  exit: [3]
  says: [RESTATECTL_TLS_CA]
- run: whatif --without N2 captures.tar.zst/tls/socket
  exit: [3]

# Healthy clusters, captured without the CA. All nodes advertise https://, or only N3 does.
- run: check captures.tar.zst/tls/all-https
  exit: [3]
  says: [RESTATECTL_TLS_CA, without TLS enabled]
- run: upgrade --to 1.8 captures.tar.zst/tls/one-https
  exit: [0, 3]
  never: ['only 2']
- run: whatif --without N2 captures.tar.zst/tls/one-https
  exit: [3]
  says: ['no TLS connection to N3']
# The error for a missing client certificate need not mention TLS.
- run: check captures.tar.zst/tls/one-https
  edit: [{files: '*.[jt][sx]*', replace: Connecting to HTTPS without TLS enabled, with: connection closed}]
  exit: [0]
  says: ['AVAILABLE, but fault tolerance is unknown', RESTATECTL_TLS_CERT]

# A healthy cluster. The capturing machine was so busy that handshakes took more than a second.
- run: check captures.tar.zst/tls/slow
  exit: [3]
  says: ['connection timed out']
  never: [OUTAGE, 'did not respond']

# Three nodes require client certificates. N1 was killed, and then N2.
- run: check captures.tar.zst/tls/one-down
  exit: [0]
  says: ['DEGRADED: N1 is down']
- run: check captures.tar.zst/tls/no-client-certificate
  exit: [3]
  says: [RESTATECTL_TLS_CERT, CertificateRequired]
- run: check captures.tar.zst/tls/two-down
  exit: [1]
  says: [OUTAGE, 'N1 and N2 are down', 'The metadata store did not respond']

# Restate 1.7.12 with mutual TLS. The certificate of N3 has expired, and all writes still succeed.
# After a restart of N1, 3 of 6 writes through N3 timed out. A renewed file was the whole repair.
- run: check expired-certificate.tar.gz
  exit: [0]
  json: {'captures.0.plan.#(stage=="repair")#|#.action': [renew-certificate]}
  says: ['certificate of N3 has expired', 'Do not restart any node']
- run: upgrade --to 1.8.1 expired-certificate.tar.gz
  exit: [1]
  says: [expired]
- run: whatif --without N1 expired-certificate.tar.gz
  exit: [1]
  json: {obstacle: restart-forbidden}
# The same, edited so that N3 rejects the certificate of restatectl.
- run: check expired-certificate.tar.gz
  edit:
    - {files: '*.[jt][sx]*', replace: 'InvalidCertificate\(Expired|invalid peer certificate', with: 'AlertReceived(CertificateExpired'}
  exit: [0]
  json:
    captures.0.health.service: available
    'captures.0.plan.#(stage=="repair")#|#.action': [renew-client-certificate]
# N3 was restarted too. It runs, and cannot join.
- run: check expired-certificate-restarted.tar.gz
  exit: [3]
  json: {'captures.0.plan.#(stage=="repair")#|#.action': [renew-certificate, repeat-request]}
  says: ['certificate of N3 has expired']
  never: ['N3 is down', RESTATECTL_TLS_CA]

# Three healthy nodes on Restate 1.8.1. The capturing machine reaches only HAProxy.
- run: check behind-a-balancer.tar.gz
  exit: [0]
  json:
    captures.0.health.service: available
    captures.0.health.fault_tolerance: unknown
    'captures.0.plan.#(stage=="repair")#|#.action': [capture-on-node]
- run: upgrade --rollback-to 1.7.12 behind-a-balancer.tar.gz
  exit: [3]
  says: ['^UNKNOWN']
- run: whatif --without N2 behind-a-balancer.tar.gz
  exit: [3]
# The capturing machine reaches all nodes but N1. The cluster survived the loss of N2, but a capture
# looks the same if N1 takes no new connections from its peers either.
- run: check ../health/network/operator-cut-off-from-n1.txtar
  exit: [0]
  json: {captures.0.health.service: available, captures.0.health.fault_tolerance: unknown}
# It reaches only N1, so it sees no link between the other running nodes. N3 was killed.
- run: check ../health/network/operator-reaches-one-node-n3-dead.txtar
  exit: [0]
  json:
    captures.0.health.service: degraded
    captures.0.health.lost_evidence.#.request:
      ['`restatectl metadata-server list-servers`', the connectivity query to N2, the liveness query to N2]

# Restate 1.8.1. All three nodes were started at new addresses, and got no quorum. The capture has no
# server log. Starting N1 alone at its old address repaired the cluster.
- run: check members-at-new-addresses.tar.gz
  exit: [1]
  json: {'captures.0.plan.#(action=="restore-member-addresses").stage': repair}
  says: [OUTAGE, 'One of three is enough']

# N4 was stopped on 1.6.2 and never removed. The others run 1.8.1.
- run: upgrade --rollback-to 1.7.14 captures.tar.zst/leftover/older
  exit: [0, 3]
  json: {'findings.#(gate=="unneeded-node-down").class': warning}
  never: [NO-GO]
- run: upgrade --to 1.7.14 captures.tar.zst/leftover/older
  exit: [2]
  says: ['use --rollback-to']
- run: upgrade --to 1.7.14 captures.tar.zst/leftover/export
  exit: [3]
  json: {'findings.#(gate=="possible-leftover").class': unknown}
# Edited so that the stopped N4 has the target release. It may have failed in the rollback.
- run: upgrade --rollback-to 1.7.14 captures.tar.zst/leftover/on-target
  exit: [1]
  json: {alternative.verdict: go}
- run: upgrade --rollback-to 1.7.14 captures.tar.zst/leftover/on-target
  edit: [{files: '*.json', replace: '1\.7\.14', with: 1.7.4}]
  exit: [1]

# Edited from s3:// to gs://, and given a schema registry in the default encoding.
# With gcs.toml, 1.7.12 exited, and 1.8.1 accepted the path.
- run: upgrade --rollback-to 1.7.12 captures.tar.zst/gcs
  exit: [1]
  json: {'findings.#(gate=="metadata-in-gcs").class': blocker}
- run: upgrade --rollback-to 1.7.12 --uses none captures.tar.zst/gcs
  edit: [{files: sql-config.json, replace: 'gs://', with: 's3://'}, {files: '*.toml', replace: 'gs://', with: 's3://'}]
  exit: [0]
- run: check --target-version 1.7.12 gcs.toml
  exit: [1]
  says: ['gs://, which needs Restate 1\.8']
- run: check --target-version 1.8.1 gcs.toml
  exit: [0]

# Written by hand. A node on 1.7.2 with such metadata addresses did not join.
- run: check --target-version 1.7.2 https.toml
  exit: [1]
  says: ['needs Restate 1\.7\.4']
- run: check --target-version 1.7.12 https.toml
  exit: [0]

# The fix for a skipped release, which check does not know, stays beside a repair that is left to check.
- run: upgrade --to 1.8.1 captures.tar.zst/ipv6/first
  exit: [1]
  says: [Set advertised-host of N1, 'Upgrade to Restate 1\.7\.14 first', check --steps]

# Restate 1.8.1, three nodes behind Traefik 3.7.1. One was killed, and another exited at its start
# because of the proxy's 502. N1 was healthy, and the proxy closed its connections to both.
- run: check dead-peers-behind-proxy.tar.gz
  exit: [1]
  json:
    'captures.0.findings.#(rule=="node-flaky")#': []
  says: ['OUTAGE', 'N2 and N3 are down', '502 Bad Gateway']
  never: ['packet loss']

# Restate 1.7.12, two nodes behind HAProxy 2.6.12, whose timeout closed an idle connection. Every
# call got its response.
- run: check proxy-closes-idle-link.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#(rule=="node-flaky")#': []
  says: [AVAILABLE]

# N2 came back at the former address of N3. No server was renamed, and starting N3 repaired the cluster.
- run: check taken-address.tar.gz
  exit: [1]
  says: ['(?s)Find\s+out\s+whether\s+N3.*start\s+N3.*Only\s+if\s+N3']
