#!/usr/bin/env bash
# Makes the stored data of a release with that release's code. See README.md.
set -euo pipefail

fail() { echo "$1" >&2; exit 1; }
[[ $# == 1 || $# == 2 ]] || fail "usage: make.sh COMMIT [CHECKOUT-WITH-A-RELEASE-BUILD]"
checkout=${2:+$(cd "$2" && pwd)}
# The data must come from the command of that release.
unset COORDINATION_BIN
cd "$(dirname "$0")/../.."
commit=$(git rev-parse --verify "$1^{commit}")
name=${commit:0:8}
data=tests/Coordination.Compatibility.Tests/Stored/Data/$name
[[ ! -e $data ]] || fail "$data exists, and the data of a release is never changed."

temporary=$(mktemp -d)
trap 'rm -rf "$temporary"' EXIT
options=(-c Release -v q -p:SkipWeb=true -p:RunAnalyzers=false)
if [[ -n $checkout ]]; then
  [[ $(git -C "$checkout" rev-parse HEAD) == "$commit" ]] || fail "$checkout is not at $name."
  git -C "$checkout" diff --quiet HEAD -- src sdks || fail "$checkout has changes in src or sdks."
  options+=(-p:BuildProjectReferences=false -p:RestoreRecursive=false)
else
  checkout=$temporary/release
  git clone --quiet --no-checkout . "$checkout"
  git -C "$checkout" checkout --quiet --detach "$commit"
fi

# The stored work of the TypeScript program comes from the release's own SDK.
node=${COORDINATION_NODE:-$PWD/artifacts/node/bin/node}
[[ -x $node ]] || fail "$node is missing. ./test.sh --check installs Node.js and Python."
(
  cd "$checkout/sdks/typescript"
  PATH=$(dirname "$node"):$PATH
  [[ -d node_modules ]] || npm ci --no-audit --no-fund
  npm run --silent build
)

# An earlier build may hold the assemblies of another release.
rm -rf artifacts/{bin,obj}/Coordination.Stored.Maker
dotnet build tests/Coordination.Stored.Maker "${options[@]}" -p:Release="$checkout"
artifacts/bin/Coordination.Stored.Maker/release/Coordination.Stored.Maker "$name" "$checkout" "$temporary/data"
(cd "$temporary/data" && sha256sum -- *) >"$data.sha256"
mv "$temporary/data" "$data"
echo "Made $data and $data.sha256."
