#!/usr/bin/env bash
# Makes the pictures of the monitor: docs/images/make.sh. With the argument `transcript`, it makes only that one.
# The browser test When_voters_err_together writes independence.png to the folder that COORDINATION_MONITOR_SHOTS names.
# Needs curl and Chromium (COORDINATION_CHROMIUM, or on the PATH).
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
images=$root/docs/images
chromium=${COORDINATION_CHROMIUM:-$(command -v chromium-headless-shell || command -v chromium || echo chromium)}
as_root=()
[ "$(id -u)" != 0 ] || as_root=(--no-sandbox)
work=$(mktemp -d)
sample=
trap '[ -z "$sample" ] || kill "$sample" 2>/dev/null || true; wait 2>/dev/null || true; rm -rf "$work"' EXIT

# start <line> <command>...: starts a program that serves the monitor, and waits until it prints the line
start() {
    local i
    : >"$work/log"
    (cd "$work" && exec "${@:2}") >>"$work/log" 2>&1 &
    sample=$!
    for ((i = 0; i < 120; i++)); do
        grep -q "^$1" "$work/log" && break
        kill -0 "$sample" 2>/dev/null || { cat "$work/log" >&2; exit 1; }
        sleep 1
    done
    address=$(sed -n 's/^Monitor: //p' "$work/log")
}

# id <path> <member>: the first value of a member in what the API answers
id() { curl -sSf "${address}api/v1/$1" | grep -o "\"$2\":\"[^\"]*\"" | head -1 | cut -d'"' -f4; }

# shot <file> <path> <width,height>
# The browser's virtual time does not wait for the live connection: a picture without it is taken again.
shot() {
    local try
    for ((try = 0; try < 20; try++)); do
        "$chromium" --headless "${as_root[@]}" --disable-gpu --disable-quic --no-first-run --disable-background-networking --disable-component-update --disable-sync \
            --user-data-dir="$work/browser" --hide-scrollbars --font-render-hinting=none --window-size="$3" --virtual-time-budget=6000 --dump-dom \
            --screenshot="$work/$1" "$address$2" >"$work/$1.log" 2>&1 || { cat "$work/$1.log" >&2; exit 1; }
        if grep -q '>Live<' "$work/$1.log"; then
            mv "$work/$1" "$images/$1"
            echo "docs/images/$1"
            return
        fi
    done
    echo "The page for $1 never said that it is live." >&2
    exit 1
}

dotnet build "$images/transcript.cs" -o "$work/app" --nologo -v quiet >&2
start 'Run: ' "$work/app/transcript"
shot transcript.png "runs/$(sed -n 's/^Run: //p' "$work/log")/conversation" 1280,950
[ "${1:-}" != transcript ] || exit 0
kill "$sample"

dotnet build "$root/samples/TicketTriage" -c Release --nologo -v quiet >&2
start 'Some work waits' "$root/artifacts/bin/TicketTriage/release/TicketTriage" --monitor --monitor-url http://127.0.0.1:0 --data "$work/data"
shot run.png "runs/$(id 'runs?q=status:failed&limit=1' runId)" 1440,800
shot ballot.png "consensus/$(id 'ballots?status=people&limit=1' ballotId)" 1440,1000
