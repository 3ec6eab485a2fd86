# Runs each part of eng/testing/nightly-parts on a machine of its own, with new seeds.
name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read

jobs:
  part:
    strategy:
      fail-fast: false
      matrix:
        part: [cluster, kills, queue, services, faults, clients, transactions, power, sqlite, upgrades, packages, chart, wine, release, seeds, seeded-bugs]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the tests of upgrades build earlier commits
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      # As root, it installs the programs that some tests need.
      - run: sudo env "PATH=$PATH:$CONDA/bin" "DOTNET_ROOT=$DOTNET_ROOT" CI=true ./eng/test --nightly ${{ matrix.part }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.part }}
          path: artifacts/test-results/
