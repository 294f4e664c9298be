#!/usr/bin/env bash
# smoke-test.sh FOLDER SYSTEM
#
# Unpacks the archive for SYSTEM and the npm package that pack.sh wrote into FOLDER. It starts `coordination dev` with an
# agent, completes a run and loads the monitor's page. It needs Node.js, and also runs in Git Bash and in macOS's bash 3.2.
# The archive for musl is tested in an Alpine container, which needs Docker.
set -euo pipefail

if [ $# -ne 2 ]; then
  echo "Usage: smoke-test.sh FOLDER SYSTEM" >&2
  exit 64
fi
release=$(cd "$1" && pwd)
system=$2
start_timeout_seconds=120

if [[ $system == linux-musl-* && -z ${IN_ALPINE-} ]]; then
  exec docker run --rm --env IN_ALPINE=1 --volume "$(cd "$(dirname "$0")" && pwd):/scripts:ro" --volume "$release:/release:ro" \
    node:26-alpine sh -c "apk add --no-cache bash curl && /scripts/smoke-test.sh /release $system"
fi

fail() {
  echo "smoke-test.sh: $*" >&2
  exit 1
}

# Takes the matches of a pattern.
single_file() {
  if [ $# -ne 1 ] || [ ! -f "$1" ]; then fail "Expected exactly one file: $*"; fi
  echo "$1"
}

unpack() {
  local archive sdk
  if [[ $system == win-* ]]; then
    archive=$(single_file "$release"/coordination-*-"$system".zip)
    unzip -q "$archive"
    command=coordination/coordination.exe
  else
    archive=$(single_file "$release"/coordination-*-"$system".tar.gz)
    tar -xzf "$archive"
    command=coordination/coordination
  fi
  # The SDK has no dependencies, so unpacking installs it.
  sdk=$(single_file "$release"/coordination-agents-*.tgz)
  mkdir -p node_modules/coordination-agents
  tar -xzf "$sdk" -C node_modules/coordination-agents --strip-components 1
}

# Prints an address from dev's output, without the carriage return that follows it on Windows.
address_of() { sed -n "s|^$1: *\(http://[[:graph:]]*\).*|\1|p" dev.log; }

wait_for_start() {
  local deadline=$((SECONDS + start_timeout_seconds)) code=0
  until grep -q '^Database:' dev.log; do
    if ! kill -0 "$dev" 2>/dev/null; then
      wait "$dev" || code=$?
      fail "The command exited with code $code before it was ready."
    fi
    [ $SECONDS -lt $deadline ] || fail "The command was not ready within $start_timeout_seconds seconds."
    sleep 0.2
  done
}

request() { curl --silent --show-error --location --noproxy 127.0.0.1 --max-time 60 "$@"; }

clean_up() {
  if [ -n "$dev" ]; then
    echo "Output of coordination dev:"
    cat dev.log
    kill "$dev" 2>/dev/null || true
    wait "$dev" || true
  fi
  cd /
  # Windows cannot delete the folder until the agent has exited too.
  rm -rf "$work" || true
}

dev=
work=$(mktemp -d)
trap clean_up EXIT
cd "$work"
unpack
cat >agent.mjs <<'AGENT'
import { agent, serve } from 'coordination-agents'

await serve([agent('greeter.v1', {}, async ({ name }) => ({ greeting: `Hello, ${name}.` }))])
AGENT

: >dev.log
"$command" dev --port 0 -- node agent.mjs >>dev.log 2>&1 &
dev=$!
wait_for_start

run=$(request "$(address_of API)/agents/greeter/runs?wait=25" --header 'Content-Type: application/json' --data '{"input":{"name":"Ada"}}')
[[ $run == *'"status":"completed"'* && $run == *'Hello, Ada.'* ]] || fail "Expected a completed run with a greeting, but got: $run"

# A build without the page serves a notice, which has no script.
page=$(request "$(address_of Monitor)")
[[ $page == *'<script'* ]] || fail "Expected the monitor's page, but got: $page"

echo "The archive for $system completed a run and served the monitor's page."
