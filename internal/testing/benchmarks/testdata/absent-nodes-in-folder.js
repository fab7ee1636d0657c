// Does what absent-nodes.js does for each capture in a folder, in one process. It is the reference of
// BenchmarkFolder. A capture is a directory with the two documents, or a tar.gz with them in metadata.
//
// usage: node absent-nodes-in-folder.js FOLDER
const { readdirSync, readFileSync } = require("fs");
const { gunzipSync } = require("zlib");

// Returns a function that returns the content of a document of the capture at path.
function open(path) {
  if (!path.endsWith(".tar.gz")) return (name) => readFileSync(`${path}/${name}`, "utf8");
  const tar = gunzipSync(readFileSync(path));
  const members = new Map();
  for (let header = 0; tar[header]; ) {
    const start = header + 512;
    const size = parseInt(tar.toString("ascii", header + 124, header + 136), 8);
    members.set(tar.toString("ascii", header, tar.indexOf(0, header)), [start, start + size]);
    header = start + 512 * Math.ceil(size / 512);
  }
  return (name) => tar.toString("utf8", ...members.get(`metadata/${name}`));
}

const folder = process.argv[2];
const lines = [];
for (const capture of readdirSync(folder)) {
  const read = open(`${folder}/${capture}`);
  const { nodes } = JSON.parse(read("nodes_config.json"));
  const registered = new Set(nodes.filter(([, node]) => node !== "Tombstone").map(([id]) => id));
  for (const [log, { chain }] of JSON.parse(read("bifrost_config.json")).logs) {
    for (const [, { kind, index, params }] of chain) {
      if (kind !== "replicated") continue;
      for (const member of JSON.parse(params).nodeset) {
        if (!registered.has(member)) lines.push(`${capture}: log ${log}, segment ${index}: N${member}\n`);
      }
    }
  }
}
process.stdout.write(lines.join(""));
