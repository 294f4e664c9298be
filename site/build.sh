#!/usr/bin/env bash
# Builds the documentation site. See site/build.sh --help.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

usage() {
    cat <<'TEXT'
usage: site/build.sh [--serve] [--no-compile]
       site/build.sh --links

Builds the documentation site into artifacts/site, which any web server can serve at any path. A broken link fails the build.

  --serve       then serves it at http://localhost:4173
  --no-compile  takes the C# reference from the last Release build, instead of compiling the packages first
  --links       only checks the links, and the addresses in site/released-addresses.txt. COORDINATION_ACCEPT=1 adds the new ones to it

It needs Git and the .NET SDK. Unless COORDINATION_NODE names Node.js 26 or later with npm in its folder, and COORDINATION_PYTHON
a Python with Griffe, micromamba installs both from conda-forge into artifacts/site-tools.
TEXT
}

die() { printf 'site/build.sh: %s\n' "$*" >&2; exit 2; }

serve=no compile=yes only_links=no
for option; do
    case $option in
    --serve) serve=yes ;;
    --no-compile) compile=no ;;
    --links) only_links=yes ;;
    --help | -h) usage; exit 0 ;;
    *) usage >&2; die "unknown argument: $option" ;;
    esac
done

artifacts=${PWD%/*}/artifacts
tools=$artifacts/site-tools
node=${COORDINATION_NODE:-$tools/bin/node}
python=${COORDINATION_PYTHON:-$tools/bin/python}
PATH=$(dirname "$node"):$PATH
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1

install_tools() {
    if ! { command -v "$node" && command -v "$python"; } >/dev/null; then
        [[ $node = "$tools"/* || $python = "$tools"/* ]] || die "COORDINATION_NODE or COORDINATION_PYTHON names no program"
        command -v micromamba >/dev/null || die "set COORDINATION_NODE and COORDINATION_PYTHON, or install micromamba, https://mamba.readthedocs.io"
        micromamba create --yes --quiet --prefix "$tools" --override-channels --channel conda-forge nodejs=26 python=3.11 griffe=1.15
    fi
    cmp -s package-lock.json node_modules/installed-lock.json && return
    npm ci --no-audit --no-fund
    cp package-lock.json node_modules/installed-lock.json
}

describe_csharp() {
    dotnet tool restore
    dotnet docfx metadata api/docfx.json --logLevel error
    node api/csharp.ts "$artifacts/site-source/api/csharp"
}

describe_sdks() {
    "$python" api/python.py ../sdks/python/src "$artifacts/site-source/api/python"
    node api/typescript.ts ../sdks/typescript "$artifacts/site-source/api/typescript"
}

install_tools
[ $only_links = no ] || exec node src/prepare.ts --check

if [ $compile = yes ]; then
    dotnet build ../src/library.slnf -c Release
    dotnet build ../src/Coordination.Monitor -c Release
fi
[ -e "$artifacts/bin/Coordination.Monitor/release/Coordination.Monitor.xml" ] || die "there is no Release build: leave out --no-compile"
rm -rf "$artifacts/site-source" "$artifacts/site"
# A pipeline runs both at once, fails if either does, and lets Ctrl-C end both.
describe_csharp >&2 | describe_sdks
node src/prepare.ts
node_modules/.bin/vitepress build
[ $serve = no ] || exec node_modules/.bin/vitepress preview
