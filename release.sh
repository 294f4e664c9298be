#!/usr/bin/env bash
set -euo pipefail
cd "$(dirname "$0")"
export LC_ALL=C

usage() {
  cat <<'HELP'
Usage: ./release.sh                        release the current commit
       ./release.sh --step STEP [COMMIT]   run one step, even with uncommitted changes

A release is a commit. Its version is X.Y.N: BaseVersion in Directory.Build.props, then the
number of commits since the previous release. This script adds the release to the
compatibility tests and starts the next version. It commits, pushes and publishes nothing.
It needs the full Git history, the .NET SDK, Docker, and the Python and Node.js that
./test.sh --all installs.

Before, commit these in tests/Coordination.Compatibility.Tests, and pass ./test.sh --all:
  * Programs/X.Y/: a program that uses the new API, and a test of it in Programs/.
    The program's namespace becomes the name of its library. Its folders python/ and
    typescript/ hold programs that use what is new in the SDKs.
  * Names/Released/command-lines.txt: examples of the new commands and options.
  * Names/: a call of each new command in What_commands_print, and newly documented SQL
    functions in What_the_views_show. A new message or member of the gateway protocol needs
    a use in Names/Protocol, and a new version of the protocol needs its own list.
  * Names/Released/chart/: a values file for each new feature of the Helm chart.
  * Stored/: work that uses the new features (see tests/Coordination.Stored.Maker/README.md).

Every extended suite must have passed since the previous release: run ./test.sh --full, or
take the results of the scheduled workflow, and commit tests/extended-suites.tsv.

Steps, in order:
  api        Move PublicAPI.Unshipped.txt to Shipped.txt, or to Shipped.Kept.txt for hidden types.
  names      Add to Names/Released the new commands, outputs, settings, views and migrations,
             and what is new in the HTTP API, the gateway protocol, the chart and both SDKs.
  data       Record the release's stored data on PostgreSQL and SQLite, also with both SDKs.
  workers    Add the release to the tests that run two versions side by side.
  program    Compile Programs/X.Y against the release.
  version    Set PreviousRelease and raise BaseVersion, in the lock files, the SDKs and the chart too.
  changelog  Date the heading "## X.Y.N (unreleased)", and add the next one.
  tag        Tag the commit locally as vX.Y.N. No build or test depends on tags.
The steps api and names read the working tree. If a step fails, fix the cause, then run it
and the remaining steps with --step. COORDINATION_RELEASE_CHECKOUT may name a checkout of the
release with a finished Release build, which saves building it again.

Afterwards:
  1. Add a test that runs the compiled library.
  2. Update the table of versions in the manual's packages.md. If the next release needs new
     defaults, add a set to ReleaseDefaults, TestDefaults, both SDKs and the chart's schema.
  3. Run ./test.sh --all, review the changes and commit them.
  4. Push the branch and the tag. The release workflow runs ./pack.sh on the tagged commit.
HELP
}

steps=(api names data workers program version changelog tag)
compatibility=tests/Coordination.Compatibility.Tests
suite_results=tests/extended-suites.tsv

fail() {
  echo "release.sh: $*" >&2
  exit 1
}

# rewrite FILE COMMAND...: filters a file in place. "sed -i" differs between GNU and BSD.
rewrite() {
  local file=$1 text
  shift
  text=$("$@" <"$file")
  printf '%s\n' "$text" >"$file"
}

released_property() {
  git show "$commit:Directory.Build.props" | sed -n "s|.*<$1>\(.*\)</$1>.*|\1|p"
}

identify_release() {
  local count
  commit=$(git rev-parse --quiet --verify "$1^{commit}") || fail "$1 is not a commit of this repository."
  base=$(released_property BaseVersion)
  count=$(git rev-list --count "$(released_property PreviousRelease)..$commit" 2>/dev/null) ||
    fail "The previous release is not in this clone. Run 'git fetch --unshallow'."
  version=$base.$count
  next=${base%.*}.$((${base#*.} + 1))
  heading="## $base.N (unreleased)"
}

require_command() {
  command -v "$1" >/dev/null || fail "$1 is not installed, or not on the PATH."
}

require_program() {
  compgen -G "$compatibility/Programs/$base/*.cs" >/dev/null ||
    fail "$compatibility/Programs/$base has no program. Write one that uses the new API of $base."
}

require_heading() {
  grep -qxF "$heading" CHANGELOG.md || fail "CHANGELOG.md has no heading \"$heading\"."
}

# Prints why the recorded result of a suite does not count for this release, or nothing if it counts.
fault_of_result() {
  local result tested
  IFS=$'\t' read -r _ result tested _ < <(grep -a "^$1"$'\t' "$suite_results" | tr -d '\r' && echo) || true
  if [ -z "$result" ]; then
    echo "no tab-separated line"
  elif [ "$(grep -ac "^$1"$'\t' "$suite_results")" != 1 ]; then
    echo "several lines"
  elif [ "$result" != passed ]; then
    echo "$result"
  elif ! [[ $tested =~ ^[0-9a-f]{7,40}$ ]] || ! git merge-base --is-ancestor "$tested" "$commit" 2>/dev/null; then
    echo "passed at $tested, which is not in this history"
  elif git merge-base --is-ancestor "$tested" "$(released_property PreviousRelease)"; then
    echo "no pass since the previous release"
  fi
}

require_extended_suites() {
  local suites suite fault faults=
  suites=$(./test.sh --help | sed -n 's/^ \{20\}\([a-z]\{1,\}\) .*/\1/p')
  [ -n "$suites" ] || fail "./test.sh --help lists no extended suite."
  for suite in $suites; do
    fault=$(fault_of_result "$suite")
    [ -z "$fault" ] || faults+=$'\n'"  $suite: $fault"
  done
  [ -z "$faults" ] || fail "$suite_results lacks a pass of these suites. Run './test.sh --full SUITE' for each, and commit the results.$faults"
}

check_preconditions() {
  [ -z "$(git status --porcelain)" ] || fail "The working tree has uncommitted changes. Commit or remove them first."
  [ -z "$(git tag --list "v$version")" ] || fail "The tag v$version already exists."
  require_program
  require_heading
  require_extended_suites
  require_command dotnet
  require_command docker
}

# Prints the lines of an API list that belong to a type listed in the kept file.
members_of_kept_types() {
  awk '
    {
      name = $0
      sub(/^(\[[^]]*\])?~?([a-z]+ )*/, "", name)
      sub(/[<( ].*/, "", name)
    }
    FILENAME == ARGV[1] { if (!/ -> |^#/) kept[name]; next }
    { do if (name in kept) { print; next } while (sub(/\.[^.]*$/, "", name)) }
  ' "$1" "$2"
}

with_api_lines() {
  echo '#nullable enable'
  { cat; echo "$1"; } | sed '/^#nullable/d; /^$/d' | sort -u
}

step_api() {
  local unshipped kept hidden
  for unshipped in src/*/PublicAPI/PublicAPI.Unshipped.txt; do
    kept=${unshipped/Unshipped/Shipped.Kept}
    hidden=
    if [ -f "$kept" ]; then
      hidden=$(members_of_kept_types "$kept" "$unshipped")
      rewrite "$kept" with_api_lines "$hidden"
    fi
    rewrite "${unshipped/Unshipped/Shipped}" with_api_lines "$(comm -23 <(sort "$unshipped") <(sort <<<"$hidden"))"
    echo '#nullable enable' >"$unshipped"
  done
}

step_names() {
  local class
  dotnet build "$compatibility" -v quiet -p:SkipWeb=true
  # One process for each class: otherwise a list would record what another test left in a shared fixture.
  grep -l 'Released\.ShouldStand' "$compatibility"/Names/*.cs | xargs sed -n 's/^public .*class \([A-Za-z_]*\).*/\1/p' |
    while read -r class; do
      COORDINATION_ACCEPT=1 dotnet "artifacts/bin/${compatibility#*/}/debug/${compatibility#*/}.dll" -class "*.Names.$class" </dev/null
    done
}

step_data() {
  tests/Coordination.Stored.Maker/make.sh "${commit:0:8}" ${COORDINATION_RELEASE_CHECKOUT:+"$COORDINATION_RELEASE_CHECKOUT"}
}

step_workers() {
  local releases=tests/Coordination.Faults/Versions/Releases.cs
  grep -q "$commit" "$releases" ||
    rewrite "$releases" awk -v entry="            [\"$version\"] = \"$commit\"," '/^ *};/ { print entry } { print }'
}

step_program() {
  local library
  require_program
  library=$(sed -n 's/^namespace \(.*\);/\1/p' "$compatibility/Programs/$base"/*.cs | sort | sed -n 1p)
  "$compatibility/Programs/compile.sh" "$commit" "$base" "$library"
}

step_version() {
  local lock
  rewrite Directory.Build.props sed "s|\(<BaseVersion>\)[^<]*|\1$next|; s|\(<PreviousRelease>\)[^<]*|\1$commit|"
  rewrite sdks/python/src/coordination/_version.py sed "s|\"$base\.0\"|\"$next.0\"|"
  rewrite deploy/Chart.yaml sed "s|^version: .*|version: $next.0|"
  # npm writes the SDK's version after its name or its path, also in a sample's lock file.
  git ls-files 'sdks/typescript/package.json' '*package-lock.json' | while read -r lock; do
    rewrite "$lock" sed -E "/\"name\": \"coordination-agents\",|sdks\/typescript\": \{/,/\"version\"/s|\"$base\.0\"|\"$next.0\"|"
  done
  git ls-files '*packages.lock.json' | while read -r lock; do
    # NuGet ends these files without a line break.
    printf '%s' "$(sed "s|\(\"[Cc]oordination[A-Za-z.]*\": \"\[\)$base\.0,|\1$next.0,|" "$lock")" >"$lock.new"
    mv "$lock.new" "$lock"
  done
}

step_changelog() {
  require_heading
  rewrite CHANGELOG.md sed "s|^$heading\$|## $next.N (unreleased)\\
\\
## $version ($(git log -1 --format=%cs "$commit"))\\
\\
Commit \`${commit:0:8}\`.|"
}

step_tag() {
  git tag --annotate --message "Release $version" "v$version" "$commit"
}

if [[ $# -eq 1 && ($1 == --help || $1 == -h) ]]; then
  usage
elif [[ $# -eq 0 ]]; then
  require_command git
  identify_release HEAD
  check_preconditions
  for step in "${steps[@]}"; do
    echo "Release $version: $step"
    "step_$step"
  done
  usage | sed -n '/^Afterwards/,$p'
elif [[ $1 == --step && $# -le 3 ]] && declare -F "step_${2-}" >/dev/null; then
  require_command git
  identify_release "${3:-HEAD}"
  "step_$2"
else
  echo "release.sh: cannot run \"$*\". Give no argument, or --step and one of: ${steps[*]}. See --help." >&2
  exit 64
fi
