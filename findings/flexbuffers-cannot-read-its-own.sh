#!/usr/bin/env bash
# flatbuffers for JavaScript: cannot read the FlexBuffers that it writes.
#
# version    flatbuffers 25.9.23 (npm)
# guess      toObject(encode(value)) gives the value back.
# behaviour  It fails if a number that needs 64 bits shares a container with a string, a list or an object. Most documents of Restate's metadata
#            contain such values, and cannot be read with this library. The largest 64-bit integer comes back as -1.
# output     TypeError: Cannot mix BigInt and other types, use explicit conversions
. "$(dirname "$0")/setup"
install flatbuffers@25.9.23

round_trip() {
  node -e '
    const {encode, toObject} = require("flatbuffers/js/flexbuffers.js")
    try { console.log(toObject(encode('"$1"').buffer)) } catch (error) { console.log(String(error)) }'
}
expect "a number" '{ factor: 1.4 }' "$(round_trip '{factor: 1.4}')"
expect "a number beside a string" 'TypeError: Cannot mix BigInt and other types, use explicit conversions' "$(round_trip '{factor: 1.4, name: "n1"}')"
expect "the largest integer" '-1n' "$(round_trip 18446744073709551615n)"
