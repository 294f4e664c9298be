name: Test

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    name: ./test.sh ${{ matrix.options }}
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        # The short run, what .ci/run runs in two parts with native servers too, and the slow tests that it omits.
        options: ["", --both --shard 1/2, --both --shard 2/2, --full wide]
    steps:
      - uses: actions/checkout@v7
        with:
          # The version number counts commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - if: matrix.options != ''
        name: Install micromamba
        run: .github/scripts/install-micromamba.sh
      - run: ./test.sh ${{ matrix.options }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: test-results-${{ strategy.job-index }}
          path: |
            artifacts/test-results
            artifacts/fault-reports

  windows:
    name: Line ends in a Windows checkout
    runs-on: windows-latest
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - shell: bash
        run: .github/scripts/check-line-ends.sh
