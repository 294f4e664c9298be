name: Extended suites

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:
    inputs:
      seed:
        description: The seed of a run to repeat. Empty for a fresh one.

permissions:
  contents: read

jobs:
  suite:
    name: ./test.sh --full ${{ matrix.suite }}
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        suite:
          - wide
          - faults
          - matrix
          - ballots
          - budgets
          - backends
          - locks
          - broker
          - step
          - properties
          - replay
          - checks
          - laws
          - simulation
          - versions
          - day
          - compose
          - overlap
          - mcp
          - models
          - sdks
          - packages
          - kubernetes
          - native
          - newest
    steps:
      - uses: actions/checkout@v7
        with:
          # The suite "versions" builds earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Install micromamba
        run: .github/scripts/install-micromamba.sh
      - name: Run the suite
        env:
          SEED: ${{ inputs.seed }}
        run: .github/scripts/extended-suite.sh run ${{ matrix.suite }}
      - name: Save the recorded result
        if: ${{ !cancelled() }}
        run: .github/scripts/extended-suite.sh save
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: result-${{ matrix.suite }}
          path: ${{ runner.temp }}/result.patch
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: logs-${{ matrix.suite }}
          path: |
            artifacts/test-results
            artifacts/fault-reports

  # These two jobs run the tests of the suite "windows" on real systems instead of Wine.
  prepare:
    name: Build for ${{ matrix.system }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      matrix:
        system: [win-x64, osx-arm64]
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
      - uses: actions/setup-python@v6
        with:
          python-version: 3.x
      - run: .github/scripts/other-system.sh prepare ${{ matrix.system }}
      - uses: actions/upload-artifact@v7
        with:
          name: files-${{ matrix.system }}
          path: ${{ runner.temp }}/files.tar

  system:
    name: Test on ${{ matrix.runner }}
    needs: prepare
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        include:
          - { system: win-x64, runner: windows-latest }
          - { system: osx-arm64, runner: macos-15 }
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/setup-python@v6
        with:
          python-version: 3.x
      - uses: actions/download-artifact@v7
        with:
          name: files-${{ matrix.system }}
          path: ${{ runner.temp }}
      - shell: bash
        run: .github/scripts/other-system.sh test
