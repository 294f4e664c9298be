name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  pack:
    name: ./pack.sh
    runs-on: ubuntu-24.04
    timeout-minutes: 60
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
      - run: ./pack.sh artifacts/release all
      - name: Check that the tag names the commit's version
        run: .github/scripts/publish.sh artifacts/release check
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: artifacts/release

  start:
    name: Start the archive for ${{ matrix.system }}
    needs: pack
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 10
    strategy:
      fail-fast: false
      matrix:
        include:
          - { system: linux-x64, runner: ubuntu-24.04 }
          - { system: linux-arm64, runner: ubuntu-24.04-arm }
          - { system: linux-musl-x64, runner: ubuntu-24.04 }
          - { system: osx-x64, runner: macos-15-intel }
          - { system: osx-arm64, runner: macos-15 }
          - { system: win-x64, runner: windows-latest }
    steps:
      - uses: actions/checkout@v7
        with:
          sparse-checkout: .github/scripts
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: artifacts/release
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Complete a run and open the monitor
        run: .github/scripts/smoke-test.sh artifacts/release ${{ matrix.system }}

  # Each registry gets its files only if the repository has a variable or a secret for it, as CONTRIBUTING.md lists them.
  publish:
    name: Publish
    needs: start
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      # For trusted publishing.
      id-token: write
    steps:
      - uses: actions/checkout@v7
        with:
          sparse-checkout: |
            .github/scripts
            deploy
            eng
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: artifacts/release
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          registry-url: https://registry.npmjs.org
      - name: The repository's release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: .github/scripts/publish.sh artifacts/release github
      - name: Get a temporary key from NuGet
        id: nuget
        if: vars.NUGET_USER != ''
        uses: NuGet/login@v1
        with:
          user: ${{ vars.NUGET_USER }}
      - name: NuGet
        env:
          NUGET_API_KEY: ${{ steps.nuget.outputs.NUGET_API_KEY || secrets.NUGET_API_KEY }}
        run: .github/scripts/publish.sh artifacts/release nuget
      - name: PyPI
        env:
          PYPI_TRUSTED: ${{ vars.PYPI_TRUSTED }}
          TWINE_PASSWORD: ${{ secrets.PYPI_TOKEN }}
        run: .github/scripts/publish.sh artifacts/release pypi
      - name: npm
        env:
          NPM_TRUSTED: ${{ vars.NPM_TRUSTED }}
          NODE_AUTH_TOKEN: ${{ secrets.NPM_TOKEN }}
        run: .github/scripts/publish.sh artifacts/release npm
      - name: The image
        env:
          # With its registry, such as registry.example.org/team/coordination-command.
          IMAGE: ${{ vars.IMAGE }}
          IMAGE_USER: ${{ vars.IMAGE_USER }}
          IMAGE_TOKEN: ${{ secrets.IMAGE_TOKEN }}
        run: .github/scripts/publish.sh artifacts/release image
      - name: The chart
        env:
          CHARTS: ${{ vars.CHARTS }}
          IMAGE: ${{ vars.IMAGE }}
          IMAGE_USER: ${{ vars.IMAGE_USER }}
          IMAGE_TOKEN: ${{ secrets.IMAGE_TOKEN }}
        run: .github/scripts/publish.sh artifacts/release chart
