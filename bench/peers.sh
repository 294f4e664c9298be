#!/usr/bin/env bash
# Measures runs beside Restate and DBOS, whose packages come from npm, and what teams and waiting cost. Starts its own servers and removes them. See bench/Coordination.Peers/README.md.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
project=$root/bench/Coordination.Peers
built=$root/artifacts/bin/Coordination.Peers/release
[ "${1:-}" = --help ] && [ -x "$built/Coordination.Peers" ] || dotnet build "$project" -c Release --nologo -v quiet >&2
case ${1:-} in
teams | waiting | models | --minutes | --help) ;;
*)
    mkdir -p "$built/others"
    cp "$project"/others/*.{mjs,json} "$built/others/"
    (cd "$built/others" && npm ci --no-audit --no-fund --prefer-offline) >&2 ;;
esac
exec "$built/Coordination.Peers" "$@"
