#!/usr/bin/env bash
# Builds the benchmark program and runs one of its subcommands. See bench/README.md.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
project=$root/bench/Coordination.Bench
built=$root/artifacts/bin/Coordination.Bench/release
program=$built/Coordination.Size
subcommand=${1:-}

build() { dotnet build "$1" -c Release --nologo -v quiet >&2; }

[ "$subcommand" != embedded ] || exec "$root/bench/embedded.sh" "${@:2}"
if [[ $# -eq 0 || " $* " == *" --help "* ]]; then
    [ -x "$program" ] || build "$project"
    exec "$program" "$@"
fi

build "$project"
case $subcommand in
peers | workloads | first-part | teams | waiting | models | memory | monitor) build "$root/src/Coordination.Host" ;;
esac
if [[ $subcommand = peers || $subcommand = workloads || $subcommand = first-part ]]; then
    languages=$root/artifacts/bench-languages sdk=$root/sdks/typescript
    [ -x "$languages/bin/python" ] || micromamba create --yes --prefix "$languages" --override-channels --channel conda-forge \
        nodejs=26 python=3.11 pydantic=2.14 openai=2.29 asyncpg >&2
    export PATH=$languages/bin:$PATH PYTHONPATH=$root/sdks/python/src
    (cd "$sdk" && { [ -d node_modules ] || npm ci --no-audit --no-fund; } && npm run --silent build) >&2
    mkdir -p "$built/others/workloads"
    cp "$project"/Peers/others/*.{mjs,json,py} "$built/others/"
    cp "$project"/Workloads/programs/*.{ts,py} "$project/Workloads/programs/tools.json" "$built/others/workloads/"
    (cd "$built/others" && npm ci --no-audit --no-fund --prefer-offline) >&2
    ln -s "$sdk" "$built/others/node_modules/coordination-agents"
    ln -s "$sdk"/node_modules/{openai,zod} "$built/others/node_modules/"
fi

case $subcommand in
peers | teams | waiting | models | memory)
    # As for every web application, with heaps that do not grow step by step. Hosts and workers inherit this.
    export DOTNET_gcServer=1 DOTNET_GCDynamicAdaptationMode=0 ;;
effects | budgets | turns | streams | telemetry | ballots | day | size | monitor)
    if [ -z "${COORDINATION_TEST_SERVERS:-}" ] && [ -e /usr/lib/rabbitmq/bin/rabbitmq-server ] && compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null; then
        export COORDINATION_TEST_SERVERS=native
    fi ;;
esac

BENCH_COMMIT=$(git -C "$root" rev-parse --short HEAD 2>/dev/null || true)
[ -z "$BENCH_COMMIT" ] || git -C "$root" diff --quiet HEAD -- src bench || BENCH_COMMIT+="+changes"
export BENCH_COMMIT
exec "$program" "$@"
