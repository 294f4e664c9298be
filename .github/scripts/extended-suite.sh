#!/usr/bin/env bash
# extended-suite.sh run SUITE   runs an extended suite with the seed SEED, or with a fresh one
# extended-suite.sh save        saves the result that it recorded as RUNNER_TEMP/result.patch
set -euo pipefail

case ${1-}:$# in
  run:2)
    # Suites count up from the seed, so the seeds of two runs are far apart.
    export COORDINATION_SEED=${SEED:-$((GITHUB_RUN_NUMBER % 9000 * 100000 + 100000))}
    echo "COORDINATION_SEED=$COORDINATION_SEED ./test.sh --full $2" | tee -a "$GITHUB_STEP_SUMMARY"
    if [ "$2" = kubernetes ]; then
      export KUBECONFIG=$RUNNER_TEMP/kubeconfig COORDINATION_KUBERNETES_LOAD='kind load docker-image'
      kind create cluster --wait 5m
    fi
    exec ./test.sh --full "$2"
    ;;
  save:1)
    # Without context lines, the patches of all suites apply to one checkout.
    git diff --unified=0 -- tests/extended-suites.tsv docs/reference/guarantees.md >"$RUNNER_TEMP/result.patch"
    ;;
  *)
    echo "Usage: extended-suite.sh run SUITE | save" >&2
    exit 64
    ;;
esac
