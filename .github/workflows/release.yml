# For a tag such as v0.5.0: makes the files of the release, installs each on an empty system, and attaches them to a draft.
# To publish the packages, unpack sampan-VERSION-packages.zip and use `dotnet nuget push`.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read

jobs:
  files:
    runs-on: ubuntu-24.04
    # Programs need a C library at least as new as the one of this system.
    container: debian:12
    timeout-minutes: 90
    steps:
      - run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates clang curl gcc-aarch64-linux-gnu git jq libicu72 zip \
            libc6-dev-arm64-cross
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: |
          git config --global --add safe.directory "$PWD"
          ./eng/release "${GITHUB_REF_NAME#v}"
        shell: bash
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: artifacts/release/
          if-no-files-found: error

  attach:
    needs: files
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with:
          # The test builds the last release, and upgrades from it.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: artifacts/release
      - run: |
          sudo apt-get update
          sudo apt-get install -y --no-install-recommends debootstrap
          sudo env "PATH=$PATH" ./eng/fresh eng/packaging/test "${GITHUB_REF_NAME#v}"
      - run: |
          version=${GITHUB_REF_NAME#v}
          awk -v version="${version%%-*}" '/^## / { wanted = $2 == version; next } wanted' CHANGELOG.md > notes.md
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file notes.md artifacts/release/*/*
        env:
          GH_TOKEN: ${{ github.token }}
