<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="restate-lint">
  <testsuite name="4-tombstone" tests="9" failures="1" errors="0" skipped="3">
    <testcase classname="4-tombstone" name="health">
      <system-out><![CDATA[AVAILABLE, DATA AT RISK, 1 ERROR: nodesets reference N4 (removed). Keep any old disk of N4. Do not remove any log server that a segment names. Unless a step says so, do not start N4 with an empty disk or from a backup. No record is known to be lost, but some may have too few copies.]]></system-out>
    </testcase>
    <testcase classname="4-tombstone" name="advertised-address-unreachable"></testcase>
    <testcase classname="4-tombstone" name="metadata-corrupt"></testcase>
    <testcase classname="4-tombstone" name="no-snapshot-repository">
      <skipped message="undecided, missing: sql/config"></skipped>
    </testcase>
    <testcase classname="4-tombstone" name="nodeset-removed-node">
      <failure type="error" message="N4 was removed, but 6 log segments (sealed) still need it"><![CDATA[
error: N4 was removed, but 6 log segments (sealed) still need it
  at         metadata/bifrost_config.json:90:110
  affects    error: log 0, segments 0, 8
  affects    error: log 1, segment 0
  affects    error: log 2, segment 0
  affects    suppressed error: log 3, segments 0, 5
  observed   2 of 3 members left for replication {node: 2} in log 0, segment 0
  expected   no removed node in the nodeset of an untrimmed segment
  evidence   metadata/bifrost_config.json:90:110: log 0, segment 0: nodeset [N3, N4 (removed), N1]
  evidence   metadata/bifrost_config.json:99:108: log 0, segment 8: nodeset [N4 (removed), N3, N1]
  evidence   metadata/bifrost_config.json:124:121: log 1, segment 0: nodeset [N1, N2, N4 (removed)]
  evidence   metadata/bifrost_config.json:22:119: log 2, segment 0: nodeset [N3, N4 (removed), N2]
  evidence   metadata/nodes_config.json:138:7: N4 was removed (its entry is a tombstone)
  evidence   restatectl/sql-loglet_workers.json: log 0 is trimmed up to LSN 0 only, according to N1 (0_0)
  why        The copies of records on N4 are out of reach. Until the segments are trimmed, do not give a new server force-node-id = 4 unless a step says so: it would count as a member without the records.
  fix        First: Point restatectl at this cluster, for all steps. That address is right only on the machine of the cluster.
  fix        export RESTATECTL_ADDRESS=http://127.0.0.1:22110/
  fix        First: Check that all workers have had the same worker.snapshots.destination (not null) since their start. If not, set it first, as in `restate-lint explain absent-nodes/setting-up-a-repository`. That restarts the workers, one at a time. Before each stop, ask `restate-lint whatif --without NODE` on a new capture. Go on only if it says YES, or makes an exception for this restart. After each start, wait until the node is alive. At the end, repeat this check.
  fix        restatectl sql "SELECT plain_node_id, value FROM config WHERE key = 'worker.snapshots.destination'"
  fix        Create snapshots and trim the logs, while clients send requests.
  fix        Run: env -u RESTATECTL_ADDRESS restatectl snapshots create --trim-log --request-timeout 3600000 --single-address http://127.0.0.1:22110/
  fix        Verify: It prints "Snapshot created" for each partition. It exits with 0 even if it fails. If it prints "export in progress", retry later.
  fix        Then: Repeat the same command until nodeset-removed-node is gone from a new report. See `restate-lint explain absent-nodes/taking-snapshots`.
]]></failure>
    </testcase>
    <testcase classname="4-tombstone" name="role-missing"></testcase>
    <testcase classname="4-tombstone" name="secrets-in-snapshot">
      <skipped message="does not apply to this release of Restate, or to this cluster"></skipped>
    </testcase>
    <testcase classname="4-tombstone" name="snapshot-unusable">
      <skipped message="undecided, missing: snapshot_repository"></skipped>
    </testcase>
    <testcase classname="4-tombstone" name="trim-gap"></testcase>
  </testsuite>
  <testsuite name="small" tests="8" failures="1" errors="3" skipped="2">
    <testcase classname="small" name="health">
      <system-out><![CDATA[DATA AT RISK: log 0, segment 0 (0_0, sealed): nodeset contains N4, which was removed from the cluster. Do not stop or restart any node before there is a new segment in log 0: without the sequencer on N3, a seal can lose acknowledged writes. Keep any old disk of N4. Do not remove any log server that a segment names. Unless a step says so, do not start N4 with an empty disk or from a backup. Likewise, do not start a node that is down: that can lose acknowledged writes. If one is down or has restarted, check a full capture before any repair. No record is known to be lost, but some may have too few copies.]]></system-out>
    </testcase>
    <testcase classname="small" name="capture">
      <error type="not checked" message="the rule metadata-corrupt crashed; please report it: index out of range [3] with length 3"><![CDATA[the rule metadata-corrupt crashed; please report it: index out of range [3] with length 3]]></error>
    </testcase>
    <testcase classname="small" name="gap/partition_table (metadata/partition_table.json)">
      <error type="unreadable" message="partition_table (metadata/partition_table.json) could not be read: not JSON"><![CDATA[partition_table (metadata/partition_table.json) could not be read: not JSON]]></error>
    </testcase>
    <testcase classname="small" name="nodeset-removed-node">
      <failure type="warning" message="log 0, segment 0 (0_0, sealed): nodeset contains N4, which was removed from the cluster"><![CDATA[
warning: log 0, segment 0 (0_0, sealed): nodeset contains N4, which was removed from the cluster
  at         metadata/bifrost_config.json:4:154
  observed   2 of 3 members left for replication {node: 2}
  expected   no removed node in a segment that is not trimmed
  evidence   metadata/bifrost_config.json:4:154: log 0, segment 0: nodeset [N1, N3, N4 (removed)]
  evidence   metadata/nodes_config.json:7:9: N4 is a tombstone
  why        the copies N4 held are gone, and Restate computes quorums as if it had never been a member; harmless only if the segment lies below the trim point
  fix        Run: restatectl snapshots create 0 --trim-log
  fix        Run: restatectl logs describe 0
]]></failure>
    </testcase>
    <testcase classname="small" name="role-missing">
      <system-out><![CDATA[
note: log 1, segment 0 (1_0, sealed): nodeset contains N4, which was removed from the cluster
  observed   2 of 3 members left for replication {node: 2}
  expected   no removed node in a segment that is not trimmed
  evidence   metadata/nodes_config.json:7:9: N4 is a tombstone
  why        the copies N4 held are gone, and Restate computes quorums as if it had never been a member; harmless only if the segment lies below the trim point
  fix        Run: restatectl snapshots create 1 --trim-log
  fix        Run: restatectl logs describe 1
]]></system-out>
    </testcase>
    <testcase classname="small" name="metadata-corrupt">
      <error type="crashed" message="index out of range [3] with length 3"><![CDATA[this is a bug in restate-lint: please report it
]]></error>
    </testcase>
    <testcase classname="small" name="deployment-address-local">
      <skipped message="undecided, missing: schema_registry"></skipped>
    </testcase>
    <testcase classname="small" name="node-dead">
      <skipped message="does not apply to this release of Restate, or to this cluster"></skipped>
    </testcase>
  </testsuite>
  <testsuite name="nowhere" tests="1" failures="0" errors="1" skipped="0">
    <testcase classname="nowhere" name="capture">
      <error type="not checked" message="no such file or directory"><![CDATA[no such file or directory]]></error>
    </testcase>
  </testsuite>
</testsuites>
