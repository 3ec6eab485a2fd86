# Installs the Helm chart on real nodes. The runner has Docker, kind, kubectl and helm.
name: Kind
on:
  schedule:
    - cron: "47 2 * * *"
  pull_request:
    paths: ["deploy/**", "src/kubernetes/**"]
  workflow_dispatch:
permissions:
  contents: read

jobs:
  chart:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: ./eng/testing/kind
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: kind
          path: artifacts/kind/logs/
