#!/usr/bin/env bash
# other-system.sh prepare SYSTEM   on Linux, builds the files of the suite "windows" for SYSTEM into RUNNER_TEMP/files.tar
# other-system.sh test             on that system, runs the suite's tests on the files in RUNNER_TEMP/files.tar
set -euo pipefail

case ${1-}:$# in
  prepare:2)
    python3 -m pip install --quiet pydantic
    tests/Coordination.Testing.Tests/Systems/prepare.sh "$RUNNER_TEMP/files" "$2"
    # An artifact would lose the programs' permissions.
    cd "$RUNNER_TEMP"
    tar -cf files.tar --exclude files/linux --exclude .bin files
    ;;
  test:1)
    python3 -m pip install --quiet pydantic httpx openai pytest
    # GNU tar would take a drive letter for a host's name.
    (cd "$RUNNER_TEMP" && tar -xf files.tar)
    export COORDINATION_WINDOWS_FILES=$RUNNER_TEMP/files
    exec dotnet run --project tests/Coordination.Testing.Tests -- -trait long=windows
    ;;
  *)
    echo "Usage: other-system.sh prepare SYSTEM | test" >&2
    exit 64
    ;;
esac
