# Restate 1.8.1 from its Helm chart. The claim of N2 was deleted. The kubelet started N2 18 s after
# the state provisioning was set, and emptying its volume after that made it data-loss again.
- run: check claim-deleted.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [restore-old-disk, trim-logs, inspect-volume, remove-metadata-member, move-data-aside, allow-empty-disk, start-empty, join-metadata-store, check-again]
  says: ['explain kubernetes']
  never: ['(?s)explain kubernetes.*explain kubernetes', 'restate-lint capture --address']

# Captured right after the state provisioning was set. The pod was ready 33 s later, unaided.
- run: check allowed-and-in-back-off.tar.gz
  exit: [0]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [start-empty, join-metadata-store]
  says: ['node-dead', 'Do not empty the data directory']
  never: ['aside']

# Captured with kubectl exec. The pod has no restate-lint, and its address resolves only in
# Kubernetes.
- run: removable N4 captured-with-kubectl-exec.tar.gz
  exit: [1]
  says: ['--trim-log', 'restate-lint removable N4 NEW-CAPTURE']
  never: ['restate-lint capture --address']

# Scaled from five pods to three, after which N2 and N4 were removed. A pod that was given the wrong
# id exited, but kept that id.
- run: check scaled-five-to-three.tar.gz
  exit: [1]
  says: ['nodeset-removed-node', 'force-node-id', 'which disk had which id']

# N3 is in a crash loop and has missed records, and N2 was removed.
- run: check crash-loop-beside-removed-node.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [preserve-cluster, create-missing-snapshots, read-guide]
  says: ['nodeset-removed-node', 'Do not start']

# Removed nodes are back on their old volumes, and run.
- run: check ../returned-ids/sequencers-back-at-generation-1.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [preserve-cluster, read-guide]
  says: ['whether N2 and N3 run on their original disks']
  never: ['still exist']

# The removed N2 is a member of an open segment. The check is about N1 and N3, and precedes the
# first step of either branch.
- run: check removed-member-of-open-segment.tar.gz
  exit: [1]
  says: ['(?s)N1 and N3 are up.*restatectl status.*EITHER.*force-node-id']
  never: ['(?s)EITHER.*restatectl status']

# N3 lost its disk, and was disabled. The trim warns against removing a log server, so it comes
# first.
- run: check disabled-after-lost-disk.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [enable-log-server-reads, check-again, trim-logs, remove-disabled-node]

# A supervisor restarted N6 and N7 during the capture. They exit on the volumes of the removed N4 and
# N5, and hold the names that these need.
- run: check retained-volumes-restarting.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(branch=="disk-kept")#.action': [identify-volume, keep-stopped, remove-metadata-member, release-node-name, start-removed-node]

# The second container runs the CLI from the server's image.
- run: check --fail-on warning second-container-runs-cli/compose.yaml
  exit: [0]

# RESTATE_BASE_DIR lies on an emptyDir, as in restatedev/restate-operator #193.
- run: check --fail-on warning operator-data-on-emptydir/cluster.yaml
  exit: [1]
  json: {'captures.0.findings.#(rule=="data-not-kept").severity': warning}

# The secret volume has only a signing key. The three servers of apart.yaml know nothing of each other.
- run: check manifests/apart.yaml
  exit: [1]
  json:
    'captures.0.findings.#(severity=="error")#.rule': [node-finds-no-cluster, settings-differ]
- run: removable manifests/unchanged.yaml manifests/capture.tar.gz
  exit: [0]

# With envFrom, a secret may have the addresses of the other servers, or may not.
- run: check manifests/from-secret.yaml
  exit: [0]
  json:
    captures.0.verdict.severity: note
    'captures.0.unchecked.#(rule=="node-finds-no-cluster").rule': node-finds-no-cluster
    'captures.0.unchecked.#(rule=="settings-differ").rule': settings-differ
  says: [PARTLY CHECKED, may come from a secret]
- run: check --require-complete manifests/from-secret.yaml
  exit: [3]
- run: check --require-complete manifests/unchanged.yaml
  exit: [0]

# kustomize renamed the service, but not the variable from which the advertised address is built.
- run: check manifests/prefixed.yaml
  exit: [1]
  says: [eu-restate-0.restate-cluster]

# With 3 replicas and an autoscaler that allows 2, kube-controller-manager 1.34.3 deleted restate-2.
- run: removable manifests/scaled.yaml manifests/capture.tar.gz
  exit: [3]
  says: [autoscaler]

# Written by hand. The advertised address uses POD_NAME and POD_NAMESPACE, which is declared after it.
- run: check variable-declared-late.yaml
  exit: [1]
  says: ['declare POD_NAMESPACE before']

- run: check --fail-on warning variables-in-order.yaml
  exit: [0]
  never: ['POD_NAMESPACE']

# The address of this capture resolves only in a pod, where restate-lint is not installed.
- run: upgrade --to 1.8.1 captured-with-kubectl-exec.tar.gz
  exit: [0]
  says: ['restate-lint upgrade --rollback-to \S+ NEW-CAPTURE']
  never: ['\| sh']

# restate-0 (N1) has a new volume, is marked data-loss, and is in a crash loop. One of its starts, which last about a second,
# fell into the first capture. The second was taken 20 seconds later.
- run: check emptied-pod-in-crash-loop/starting.tar.gz
  exit: [1]
  says: [do not set N1 to provisioning]
- run: check emptied-pod-in-crash-loop/later.tar.gz
  exit: [1]
  says: [do not set N1 to provisioning]

# Restate 1.8.1 from its Helm chart, whose values list the headless Service of restate-0 to restate-2.
# Three other pods have the metadata store. After the first three dropped the role, 11 of 11 starts failed.
- run: removable --role metadata-server restate-0,restate-1,restate-2 listed-service-of-former-voters.tar.gz
  exit: [1]
  json:
    'role_change.nodes.0.blockers.#.kind': [metadata-address]
    role_change.steps.0.args.nodes: [N1, N2, N3, N8, N9, N10]
  says: ['Paste \["http://restate-meta-0\.restate-meta-cluster:5122/",\S+\] as', 'N1, N2 and N3 without metadata-server: blocked']
  never: ['still depends', 'IP addresses']
- run: check listed-service-of-former-voters.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#(rule=="metadata-address-single")': null

# That rollout has stopped at restate-0, which is still registered with the role, and exits at each start.
- run: check last-pod-behind-listed-service-exits.tar.gz
  exit: [0]
  json:
    'captures.0.plan.#(action=="restart-with-change").args.nodes': [N1, N2, N3, N8, N9, N10]
  says: ['(?s)Check that metadata-client\.addresses of N1 leads only to .*1\. Start']
- run: removable --role metadata-server restate-0 last-pod-behind-listed-service-exits.tar.gz
  exit: [1]
  json:
    'role_change.steps.#(action=="restart-with-change").args.nodes': [N1, N2, N3, N8, N9, N10]

# restate-0 has a corrected list. The two other pods behind the Service run, and cannot start again.
- run: whatif --without restate-1 listed-service-has-no-metadata-server.tar.gz
  exit: [1]
  json:
    obstacle: cannot-restart
- run: removable --role admin restate-1 listed-service-has-no-metadata-server.tar.gz
  exit: [1]
  json:
    role_change.nodes.0.blockers.0.nodes: [N2]
- run: whatif --without restate-0 listed-service-has-no-metadata-server.tar.gz
  exit: [0]

# Two ingress pods have names under the listed Service of three all-in-one pods. 18 of their 36 starts failed.
- run: whatif --without restate-ingress-0 listed-service-has-ingress-pods.tar.gz
  exit: [0]
  says: ['N6 can exit at startup']
