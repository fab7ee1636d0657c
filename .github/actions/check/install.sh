# Installs restate-lint in $RUNNER_TEMP/restate-lint: downloads release $VERSION of the action's
# repository, or builds the action's own source if $VERSION is empty.
set -euo pipefail

. "$ACTION/fail.sh"

to=$RUNNER_TEMP/restate-lint
mkdir -p "$to"

if [ -z "$VERSION" ]; then
  command -v go >/dev/null || fail "Go is not installed: run actions/setup-go first, or set the version input"
  # The runner's checkout has no Git history, so pass the ref to the linker.
  case ${ACTION_REF:=} in
    *[!A-Za-z0-9._/-]*) ACTION_REF= ;;
  esac
  CGO_ENABLED=0 go build -C "$ACTION/../../.." -trimpath -ldflags "-X restate-lint/internal/commands.commit=$ACTION_REF" -o "$to/" . ||
    fail "restate-lint could not be built: see the job log"
  exit
fi

[[ $VERSION =~ ^v?([0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?)$ ]] || fail "version: must be a release number such as 0.1.0"
version=${BASH_REMATCH[1]}
case $RUNNER_OS in
  Linux) os=linux ending=tar.gz ;;
  macOS) os=darwin ending=tar.gz ;;
  Windows) os=windows ending=zip ;;
  *) fail "no binary is released for $RUNNER_OS" ;;
esac
case $RUNNER_ARCH in
  X64) arch=amd64 ;;
  ARM64) arch=arm64 ;;
  *) fail "no binary is released for $RUNNER_ARCH" ;;
esac

archive=restate-lint_${version}_${os}_${arch}.$ending
from=$GITHUB_SERVER_URL/$ACTION_REPOSITORY/releases/download/v$version
cd "$to"
for file in checksums.txt "$archive"; do
  curl --fail --silent --show-error --location --proto '=https' --retry 3 --output "$file" "$from/$file" || fail "$from/$file could not be downloaded"
done
# Verify only the checksum of this archive.
published=$(awk -v archive="$archive" '$2 == archive {print $1}' checksums.txt)
[ -n "$published" ] || fail "checksums.txt has no entry for $archive"
if command -v sha256sum >/dev/null; then
  actual=$(sha256sum "$archive") # the options for checking differ between GNU, BSD and busybox
else
  actual=$(shasum -a 256 "$archive")
fi
[ "${actual%% *}" = "$published" ] || fail "$archive does not match its checksum in checksums.txt"
case $ending in
  zip) unzip -oq "$archive" restate-lint.exe ;;
  *) tar -xzf "$archive" restate-lint ;;
esac
