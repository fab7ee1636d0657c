#!/bin/sh
# Restores the rules next to this script through the admin API. Requires curl.
# If the admin port is not localhost:9070, set RESTATE_ADMIN_URL first.
set -eu
cd "$(dirname "$0")"

put() {
  curl --fail --silent --show-error --output /dev/null --request PUT --header "content-type: application/json" --data "@$1" "${RESTATE_ADMIN_URL:-http://localhost:9070}/limits/rules"
}

version=0
while [ "$version" -le "$(cat rules.version)" ]; do
  put rules.changed.json
  put rules.json
  version=$((version + 2))
  [ $((version % 100)) != 0 ] || echo "$version of about $(cat rules.version) writes"
done
echo done
