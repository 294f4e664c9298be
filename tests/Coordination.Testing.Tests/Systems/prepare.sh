#!/usr/bin/env bash
# prepare.sh FOLDER SYSTEM
#
# Builds on Linux what the suite "windows" runs on SYSTEM, such as win-x64 or osx-arm64, and suspends a step in each language.
# It keeps the parts that FOLDER already has. It needs what pack.sh needs, unzip, curl, and Pydantic in python3.
set -euo pipefail

if [ $# -ne 2 ]; then
  echo "Usage: prepare.sh FOLDER SYSTEM" >&2
  exit 64
fi
programs=$(cd "$(dirname "$0")/programs" && pwd)
root=$(cd "$programs/../../../.." && pwd)
files=$(mkdir -p "$1" && cd "$1" && pwd)
system=$2
cd "$files"

# The options are those of pack.sh, so that the libraries are compiled once.
publish() {
  dotnet publish "$@" --configuration Release --artifacts-path "$root/artifacts/archives" -p:RestorePackagesWithLockFile=false \
    -p:NuGetLockFilePath=none -p:SatelliteResourceLanguages=en -p:RunAnalyzers=false
}

make_coordination() {
  "$root/pack.sh" packages "$system"
  case $system in
    win-*) unzip -q packages/coordination-*-"$system".zip ;;
    *) tar -xzf packages/coordination-*-"$system".tar.gz ;;
  esac
}

make_demo() { publish "$root/samples/TicketTriage" --runtime "$system" --self-contained --output demo; }

make_shop() { publish "$programs/Shop" --runtime "$system" --self-contained --output shop; }

make_python() {
  "$root/pack.sh" packages wheel
  unzip -q -d python packages/coordination_agents-*.whl
}

# Every test's folder is below this one, so Node.js finds these packages. They have no native code.
make_node_modules() {
  "$root/pack.sh" packages npm
  echo '{ "type": "module" }' >package.json
  npm install --no-audit --no-fund ./packages/coordination-agents-*.tgz openai zod
}

make_linux() {
  publish "$root/src/Coordination.Host" --output linux/coordination
  publish "$programs/Shop" --output linux/shop
}

# suspend FOLDER PROGRAM...
suspend() (
  mkdir -p "$1" && cd "$1" && cp "$programs"/errands.* .
  : >dev.log
  PYTHONPATH=$files/python "$files/linux/coordination/coordination" dev --port 0 -- "${@:2}" >>dev.log 2>&1 &
  trap 'kill $!; wait' EXIT
  until grep -q '^Database:' dev.log; do
    kill -0 $! || { cat dev.log && exit 1; }
    sleep 0.2
  done
  curl --silent --show-error --noproxy 127.0.0.1 "$(sed -n 's/^API: *//p' dev.log)/agents/errand/runs?wait=25" \
    --header 'Content-Type: application/json' --data '{"input":{"action":"ask","port":0}}' >run.json
  grep -q '"needsPerson":true' run.json
)

make_suspended() {
  rm -rf suspending
  suspend suspending/python python3 errands.py
  suspend suspending/node node errands.ts
  mkdir suspending/csharp
  (cd suspending/csharp && "$files/linux/shop/Shop" suspend)
  mv suspending suspended
}

for part in coordination demo shop python node_modules linux suspended; do
  [ -e "$part" ] || "make_$part"
done
