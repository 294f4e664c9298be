#!/usr/bin/env bash
# Measures ballots of five voters beside one durable hop. Starts its own RabbitMQ and PostgreSQL and removes them. See docs/reference/benchmarks.md.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
project=$root/bench/Coordination.Ballots
if [ -z "${COORDINATION_TEST_SERVERS:-}" ] && [ -e /usr/lib/rabbitmq/bin/rabbitmq-server ] && compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null; then
    export COORDINATION_TEST_SERVERS=native
fi
dotnet build "$project" -c Release --nologo -v quiet >&2
BENCH_COMMIT=$(git -C "$root" rev-parse --short HEAD 2>/dev/null || true)
[ -z "$BENCH_COMMIT" ] || git -C "$root" diff --quiet HEAD -- src bench || BENCH_COMMIT+="+changes"
export BENCH_COMMIT
exec "$root/artifacts/bin/Coordination.Ballots/release/Coordination.Ballots" "$@"
