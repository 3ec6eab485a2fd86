# Runs the quick and the slow tests on Linux. On Windows and macOS, it starts the CLI and checks the calls for files.
name: Test
on:
  push:
    branches: [main] # Other branches are tested in their pull requests.
  pull_request:
  workflow_dispatch:
permissions:
  contents: read

jobs:
  linux:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the tests of upgrades build an earlier commit
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      # As root, it installs the programs that some tests need.
      - run: sudo env "PATH=$PATH:$CONDA/bin" "DOTNET_ROOT=$DOTNET_ROOT" ./.ci/run

  # It fails if NuGet has no data about vulnerabilities.
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: ./eng/audit

  # What an IDE does: a build in Debug, and the quick level.
  debug:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: dotnet test

  others:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: dotnet run --project src/Sampan.Cli -c Release -- --version
      - run: dotnet run --project tests/Sampan.FileProbe -c Release -- suite files
