#!/usr/bin/env bash
# restate-server with its metadata in a bucket: a copy of the objects is no backup.
#
# version    restate-server 1.8.1, metadata-client.type = "object-store"
# guess      The objects of the bucket are the metadata. Downloading and uploading them again changes nothing.
# behaviour  Only the Content-Encoding header records how an object is encoded. An upload of the same bytes without it keeps the
#            server from starting.
# output     codec error: … expected map
. "$(dirname "$0")/setup"
restate

# A minimal S3 server.
cat >bucket.js <<'END'
const objects = new Map(), {createHash} = require("crypto")
require("http").createServer((request, response) => {
  const chunks = [], answer = (code, headers, body) => response.writeHead(code, headers).end(body)
  request.on("data", chunk => chunks.push(chunk)).on("end", () => {
    const object = objects.get(request.url), {"if-match": match, "if-none-match": none, "content-encoding": encoding} = request.headers
    if (request.method !== "PUT") return object ? answer(200, object.headers, object.body) : answer(404)
    if ((none && object) || (match && match !== object?.headers.ETag)) return answer(412)
    const body = Buffer.concat(chunks), ETag = `"${createHash("md5").update(body).digest("hex")}"`
    const headers = {ETag, "Content-Length": body.length, "Last-Modified": new Date().toUTCString()}
    objects.set(request.url, {body, headers: encoding ? {...headers, "Content-Encoding": encoding} : headers})
    answer(200, {ETag})
  })
}).listen(process.argv[2], "127.0.0.1")
END
bucket=http://127.0.0.1:$((port + 3))
node bucket.js $((port + 3)) &
start "
roles = ['http-ingress', 'admin', 'worker', 'log-server']
metadata-client.type = 'object-store'
metadata-client.path = 's3://bucket/metadata'
metadata-client.aws-region = 'us-east-1'
metadata-client.aws-access-key-id = 'x'
metadata-client.aws-secret-access-key = 'y'
metadata-client.aws-endpoint-url = '$bucket'
metadata-client.aws-allow-http = true"
stop

copy() { # HEADER…
  curl --silent --raw --output nodes_config "$bucket/bucket/metadata/nodes_config"
  curl --silent --upload-file nodes_config "$@" "$bucket/bucket/metadata/nodes_config"
}
copy
expect "without the header" 'expected map' "$(restate-server --no-logo --config-file restate.toml 2>&1 | grep -ao -m 1 'expected map')"
copy --header 'Content-Encoding: binary/bilrost+v1'
start "$(tail -n 8 restate.toml)"
