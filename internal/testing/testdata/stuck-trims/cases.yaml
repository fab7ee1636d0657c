# Two of three members of old segments were removed, and the third has no record of one of them.
# Dropping the segments ended that without a lost write (1.8.1). No report prints the patch itself.
- run: check blocked/zones.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action=="drop-segments").args': {nodes: [N2, N3], logs: [1]}
    'captures.0.plan.#(action=="drop-segments").branch': disk-lost
    'captures.0.plan.#(action=="drop-segments").command': restate-lint explain absent-nodes/if-the-trim-is-stuck
    'captures.0.plan.#(action=="start-stand-in")#': []
  says: ['Keep the snapshots', 'Do not start a stand-in', 'do not give a new server the id of N2 or N3']
  never: ['(?i)no repair is known', 'metadata patch', 'that wait in these segments']
# The replicas on N7 had waited in such a segment for 90 s and a restart.
- run: check blocked/waiting.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(branch=="disk-lost")#.action': [trim-logs, drop-segments]
    'captures.0.findings.#(rule=="replica-not-ready").caused_by':
      [nodeset-removed-node@node/N3, nodeset-removed-node@node/N4]
  says: ['replicas on N7 that wait in these segments', 'Keep N1 running']
  never: ['(?i)no repair is known', 'server log of N7']
# The same replicas, if they had applied a record just now: they are about to wait.
- run: check --all blocked/waiting.tar.gz
  edit:
    - files: sql-partition_state.json
      replace: '"replay_status":"catching_up"'
      with: '${0},"last_record_applied_at":"2027-01-01T14:32:14.000Z"'
  exit: [1]
  says: ['cannot read the records that it needs', 'replicas on N7 that wait in these segments']
  never: ['(?i)server log of N7', 'why the replica does not start']
# If they were still starting, the segments would not explain that.
- run: check blocked/waiting.tar.gz
  edit: [{files: sql-partition_state.json, replace: '"catching_up"', with: '"starting"'}]
  exit: [1]
  never: ['that wait in these segments']
# Seconds after their segments were dropped, the nodes still have the old chain, and the replicas wait.
- run: check --all blocked/waiting.tar.gz
  edit:
    - &dropped
      files: bifrost_config.json
      replace: '("chain": \[)(\s*\[\s*\d+,\s*\{[^\n]*\n[^\n]*\n[^\n]*\n[^\n]*\n[^\n]*\n\s*\}\s*\],){2}'
      with: '${1}'
    - &stored {files: bifrost_config.json, replace: '"version": 16', with: '"version": 19'}
    - &recorded {files: capture.json, replace: '"bifrost_config": 16', with: '"bifrost_config": 19'}
  exit: [0]
  says: ['Wait 15 seconds', 'Keep N1 running']
  never: ['(?i)server log of N7']
# If they were still starting, the new chain would not explain that.
- run: check blocked/waiting.tar.gz
  edit: [*dropped, *stored, *recorded, {files: sql-partition_state.json, replace: '"catching_up"', with: '"starting"'}]
  exit: [0]
  never: ['Wait 15 seconds']
# Before the first snapshot, the drop comes last.
- run: check blocked/before.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(branch=="disk-lost")#.action': [create-missing-snapshots, trim-logs, drop-segments]
  never: ['metadata patch']
# Two exports do not show that the trim is stuck.
- run: check --all blocked/exports
  exit: [1]
  json:
    'captures.0.plan.#(action=="drop-segments")#': []
  says: [nodeset-removed-node]
  never: ['metadata patch', if-the-trim-is-stuck]
- run: check blocked/dropped.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#(severity=="error")#': []
    captures.0.health.data: safe

# Segments that a snapshot covers were dropped. That is a repair, and neither a gap nor a loss.
- run: diff covered-segments-dropped/before.tar.gz covered-segments-dropped/after.tar.gz
  exit: [0, 1]
  says: ['(?s)Resolved.*N3']
  never: [trim-gap, log-records-lost]
- run: check covered-segments-dropped/after.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#(severity=="error")#': []

# Segments beyond the snapshot were dropped from log 0, and the nodes had not loaded that chain yet. The
# next crash took the partition down.
- run: check --all stored-chain-begins-after-the-snapshot/at-once.tar.gz
  exit: [1]
  says: ['the chain of log 0 starts at LSN 7060']
  json:
    captures.0.health.data: at-risk
    'captures.0.findings.#(severity=="error")#.rule': [trim-gap]
# The snapshot ends at LSN 6938, so a chain that begins at 6940 leaves a gap, and one at 6939 does not.
- run: check stored-chain-begins-after-the-snapshot/at-once.tar.gz
  edit: [{files: bifrost_config.json, replace: '\b7060\b', with: '6940'}]
  exit: [1]
  json:
    'captures.0.findings.#(severity=="error")#.rule': [trim-gap]
- run: check stored-chain-begins-after-the-snapshot/at-once.tar.gz
  edit: [{files: bifrost_config.json, replace: '\b7060\b', with: '6939'}]
  exit: [0]
  json:
    captures.0.health.data: safe
# The same moment after a drop that the snapshot covers.
- run: check stored-chain-begins-after-the-snapshot/correct.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#(rule=="trim-gap")#': []

# The logs are trimmed, and all files of the snapshots were deleted, except latest.json. A rebuild failed.
- run: check listing-has-only-latest-json.tar.gz
  exit: [1]
  json:
    captures.0.health.data: at-risk
    'captures.0.findings.#(severity=="error")#.rule': [snapshot-unusable, trim-gap]
# The same, if the capture script has listed a bucket.
- run: check listing-has-only-latest-json.tar.gz
  edit:
    - {files: capture.json, replace: 'find /srv[^"]*', with: 'aws s3 ls --recursive s3://bucket/z/'}
    - {files: srv_s3_bucket_z.txt, replace: '-rw.*/bucket/', with: '2027-01-01 15:21:32        581 '}
  exit: [1]
  json:
    'captures.0.findings.#(severity=="error")#.rule': [snapshot-unusable, trim-gap]
# The listing proves nothing if the script did not make it, if it failed, if it printed an error, or if
# it is cut off.
- run: check listing-has-only-latest-json.tar.gz
  edit: [{files: capture.json, replace: '\{"command": "find .*\n', with: ''}]
  exit: [0, 3]
  json:
    'captures.0.findings.#(severity=="error")#': []
- run: check listing-has-only-latest-json.tar.gz
  edit: [{files: capture.json, replace: '("find .*"exit": )0', with: '${1}1'}]
  exit: [0, 3]
  json:
    'captures.0.findings.#(severity=="error")#': []
- run: check listing-has-only-latest-json.tar.gz
  edit: [{files: capture.json, replace: '("find .*"exit": 0)', with: '${1}, "error": "Permission denied"'}]
  exit: [0, 3]
  json:
    'captures.0.findings.#(severity=="error")#': []
- run: check listing-has-only-latest-json.tar.gz
  edit: [{files: srv_s3_bucket_z.txt, replace: '/1/latest.json\n', with: '/1/ls'}]
  exit: [0, 3]
  json:
    'captures.0.findings.#(severity=="error")#': []
# Nor if it lacks a latest.json that the capture has, or if it was asked for those files only.
- run: check listing-has-only-latest-json.tar.gz
  edit: [{files: srv_s3_bucket_z.txt, replace: '.*/1/latest.json\n', with: ''}]
  exit: [0, 3]
  json:
    'captures.0.findings.#(severity=="error")#': []
- run: check listing-has-only-latest-json.tar.gz
  edit: [{files: capture.json, replace: '-type f', with: '-name latest.json'}]
  exit: [0, 3]
  json:
    'captures.0.findings.#(severity=="error")#': []
# A listing that failed does not become complete by showing the folder of another snapshot.
- run: check listing-has-only-latest-json.tar.gz
  edit:
    - {files: capture.json, replace: '("find .*"exit": )0', with: '${1}1'}
    - files: srv_s3_bucket_z.txt
      replace: '(.*/0/)latest.json\n'
      with: "${0}${1}lsn_00000000000000000001-snap_134PD57Pr1wIREDZAvU3LpL/metadata.json\n"
  exit: [3]
  json:
    captures.0.health.data: unknown
    'captures.0.findings.#(severity=="error")#': []

# The whole bucket was listed after a drop of segments that the snapshots cover. A rebuild had all
# writes.
- run: check bucket-after-a-drop/capture.tar.gz
  exit: [0]
  never: ['trim-gap', 'nodeset-removed-node', 'snapshot-unusable']

# Edited: the only prefix in the bucket is not the destination.
- run: check bucket-after-a-drop/capture.tar.gz
  edit:
    - {files: sql-config.json, replace: 's3://bucket/snap', with: 's3://bucket/other'}
  exit: [3]

# All four logs are long, and the disks stay full after a trim until they are compacted.
- run: check four-long-chains.tar.gz
  exit: [0]
  json:
    'captures.0.plan.#(stage=="later")#|#(action=="trim-logs").args.logs': [0, 1, 2, 3]
    'captures.0.plan.#(stage=="later")#|@reverse.0.action': compact-storage

# An export of Restate 1.8.1. N3 was restarted in the zone of N1 and N2, so 0_0 and 1_0 have no write
# quorum for {zone: 2}. The trim failed four times out of four.
- run: check members-moved-into-one-zone.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#(rule=="log-trim-blocked").severity': warning
    'captures.0.plan.#(action=="trim-logs")': null
  says: [back in enough zones]
