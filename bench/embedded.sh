#!/usr/bin/env bash
# Measures the sample in one process on a new SQLite file, from its start to its end: with all its tickets, and with one.
# This is the subcommand "embedded" of run.sh. It only builds and times other programs, so it needs nothing of the benchmark program.
set -euo pipefail
export LC_ALL=C
root=$(cd "$(dirname "$0")/.." && pwd)

usage() {
    cat <<'TEXT'
usage: bench/run.sh embedded [--rounds N] [--beside COMMIT] [--ahead]

  --rounds N        the medians are of so many; 5
  --beside COMMIT   also builds the sample of that commit, and runs both in turn
  --ahead           also publishes this tree's sample compiled ahead of time, as the image has it
TEXT
}

rounds=5 beside='' ahead=no
while [ $# -gt 0 ]; do
    if [[ $1 == --rounds && ${2:-} =~ ^[1-9][0-9]*$ ]]; then rounds=$2
    elif [[ $1 == --beside && -n ${2:-} ]]; then beside=$(git -C "$root" rev-parse --verify --short "$2^{commit}")
    elif [[ $1 == --ahead ]]; then ahead=yes; shift; continue
    elif [[ $1 == --help ]]; then usage; exit 0
    else usage >&2; exit 2
    fi
    shift 2
done

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
names=("this tree") trees=("$root")
if [ -n "$beside" ]; then
    git clone -q --no-checkout "$root" "$work/other"
    git -C "$work/other" checkout -q --detach "$beside"
    names+=("$beside") trees+=("$work/other")
fi
programs=()
for tree in "${trees[@]}"; do
    dotnet build "$tree/samples/TicketTriage" -c Release -p:SkipWeb=true --nologo -v quiet >&2
    programs+=("$tree/artifacts/bin/TicketTriage/release/TicketTriage")
done
if [ $ahead = yes ]; then
    # In a copy: a restore for one architecture rewrites the lock files.
    mkdir "$work/copy"
    git -C "$root" ls-files -z --cached --others --exclude-standard | tar -C "$root" --null -T - --ignore-failed-read -c | tar -C "$work/copy" -x
    dotnet publish "$work/copy/samples/TicketTriage" -c Release --use-current-runtime --no-self-contained -p:PublishReadyToRun=true \
        -p:SkipWeb=true -o "$work/ahead" --nologo -v quiet >&2
    names+=("this tree, compiled ahead of time") programs+=("$work/ahead/TicketTriage")
fi
cp "$root/samples/TicketTriage/tickets.jsonl" "$work/all.jsonl"
head -1 "$work/all.jsonl" >"$work/one.jsonl"

TIMEFORMAT='%R %U %S'
for ((round = 0; round < rounds; round++)); do
    for tickets in all one; do
        for i in "${!programs[@]}"; do
            rm -rf "$work/data"
            sample=("${programs[i]}" --data "$work/data" --tickets "$work/$tickets.jsonl")
            # The sample fails where a run has not ended, or an effect has happened twice.
            { time "${sample[@]}" >"$work/log" 2>&1; } 2>>"$work/$tickets-$i" || { cat "$work/log" >&2; exit 1; }
        done
    done
done

median() { sort -n | awk '{ all[NR] = $1 } END { printf "%.1f", (all[int((NR + 1) / 2)] + all[int(NR / 2) + 1]) / 2 }'; }
echo '| build | tickets | seconds | processor seconds |'
echo '|---|---:|---:|---:|'
for tickets in all one; do
    for i in "${!programs[@]}"; do
        times=$work/$tickets-$i
        echo "| ${names[i]} | $(grep -c . "$work/$tickets.jsonl") | $(median <"$times") | $(awk '{ print $2 + $3 }' "$times" | median) |"
    done
done
