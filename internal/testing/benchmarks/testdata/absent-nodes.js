// Lists the nodeset members that were removed from the nodes configuration, or are unknown to it.
// This is the script that an operator would write without restate-lint, and the reference of
// BenchmarkMainJob.
//
// usage: node absent-nodes.js nodes_config.json bifrost_config.json
const { readFileSync } = require("fs");

const [nodesConfig, logsConfig] = process.argv.slice(2).map((path) => JSON.parse(readFileSync(path, "utf8")));
const registered = new Set(nodesConfig.nodes.filter(([, node]) => node !== "Tombstone").map(([id]) => id));
const lines = [];
for (const [log, { chain }] of logsConfig.logs) {
  for (const [, { kind, index, params }] of chain) {
    if (kind !== "replicated") continue;
    for (const member of JSON.parse(params).nodeset) {
      if (!registered.has(member)) lines.push(`log ${log}, segment ${index}: N${member}`);
    }
  }
}
console.log(lines.join("\n"));
