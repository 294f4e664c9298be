#!/usr/bin/env bash
set -euo pipefail
cd "$(dirname "$0")"

usage() {
  cat <<'HELP'
Usage: ./pack.sh FOLDER PART...

Builds the files of a release into FOLDER, and lists their checksums in FOLDER/SHA256SUMS.
It publishes nothing. Every part has the version of the current commit.

Parts:
  linux-x64  linux-arm64  linux-musl-x64  osx-x64  osx-arm64  win-x64
          an archive of the command `coordination`, which runs without .NET
  nuget   the NuGet packages
  wheel   the Python SDK; needs python3 with pip
  npm     the TypeScript SDK
  all     all of these

It needs the .NET SDK, Node.js 26 or later with npm, and zip for win-x64.
It works with the tools of GNU and of macOS.
HELP
}

systems=(linux-x64 linux-arm64 linux-musl-x64 osx-x64 osx-arm64 win-x64)
host=src/Coordination.Host

fail() {
  echo "pack.sh: $*" >&2
  exit 1
}

# Otherwise the tar of macOS adds a file "._NAME" for each file with extended attributes.
export COPYFILE_DISABLE=1

# The archive names neither the builder's account nor the attributes of the builder's files.
create_tar() {
  case $(tar --version) in
    bsdtar*) tar --uid 0 --gid 0 --numeric-owner --no-xattrs -czf "$@" ;;
    *) tar --owner=0 --group=0 -czf "$@" ;;
  esac
}

checksums() {
  if command -v shasum >/dev/null; then shasum -a 256 "$@"; else sha256sum "$@"; fi
}

pack_archive() {
  local name=coordination-$version-$1 folder=$work/$1/coordination
  # The lock files name no operating system, so this restore neither reads nor rewrites them.
  # The tests run the analyzers, which would take much of this build's time.
  dotnet publish $host --configuration Release --runtime "$1" --self-contained --output "$folder" \
    --artifacts-path "$PWD/artifacts/archives" -p:RestorePackagesWithLockFile=false -p:NuGetLockFilePath=none \
    -p:PublishReadyToRun=true -p:SatelliteResourceLanguages=en -p:RunAnalyzers=false
  [ -f src/Coordination.Monitor/web/dist/index.html.br ] || fail "The archive would have no monitor. Install Node.js with npm."
  cp LICENSE "$folder"
  case $1 in
    win-*) (cd "$work/$1" && rm -f "$out/$name.zip" && zip -qr "$out/$name.zip" coordination) ;;
    *) create_tar "$out/$name.tar.gz" -C "$work/$1" coordination ;;
  esac
}

# The SDKs' sources have the version X.Y.0, so copies of them get the commit's version.
copy_sdk() {
  mkdir "$work/$1"
  tar -cf - --exclude node_modules --exclude dist -C "sdks/$1" . | tar -xf - -C "$work/$1"
  cp LICENSE "$work/$1"
}

pack_wheel() {
  copy_sdk python
  echo "__version__ = \"$version\"" >"$work/python/src/coordination/_version.py"
  python3 -m pip wheel --no-deps --wheel-dir "$out" "$work/python"
}

pack_npm() (
  copy_sdk typescript
  cd "$work/typescript"
  npm ci --no-audit --no-fund --prefer-offline
  # A shallow clone's version has a fourth number, which npm accepts only as a prerelease.
  npm version --no-git-tag-version --allow-same-version "$(sed -E 's/^([0-9]+\.[0-9]+\.[0-9]+)\./\1-/' <<<"$version")"
  # With trusted publishing, npm refuses a package that does not name the repository which publishes it.
  [ -z "${GITHUB_REPOSITORY-}" ] || npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
  npm pack --pack-destination "$out"
)

if [[ ${1-} == --help || ${1-} == -h ]]; then
  usage
  exit
elif [ $# -lt 2 ]; then
  usage >&2
  exit 64
fi
parts=("${@:2}")
[ "${parts[*]}" != all ] || parts=(nuget wheel npm "${systems[@]}")
for part in "${parts[@]}"; do
  [[ " nuget wheel npm ${systems[*]} " == *" $part "* ]] || fail "There is no part \"$part\". See --help."
done

out=$(cd "$OLDPWD" && mkdir -p "$1" && cd "$1" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
version=$(dotnet msbuild $host -target:CountCommits -getProperty:PackageVersion)

for part in "${parts[@]}"; do
  case $part in
    nuget) dotnet pack --output "$out" ;;
    wheel | npm) "pack_$part" ;;
    *) pack_archive "$part" ;;
  esac
done

cd "$out"
checksums [Cc]oordination*.* >SHA256SUMS
