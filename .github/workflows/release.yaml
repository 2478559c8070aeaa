# A tag such as v1.2.3 makes the draft of a release, with the files of three platforms.
name: Release
on:
  push:
    tags: ["v[0-9]*"]
permissions:
  contents: read
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        target: [test-all, test-release]
    uses: ./.github/workflows/test.yaml
    with:
      target: ${{ matrix.target }}
  linux:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    # The program must not need a newer C library than that of Debian 12.
    container: swift:6.3-bookworm
    steps:
      - uses: actions/checkout@v6
      - uses: ./.github/actions/prepare
      # The job `test` covers x86-64, and only emulates arm64.
      - if: runner.arch == 'ARM64'
        run: make test
      - run: make release
      - uses: actions/upload-artifact@v6
        with:
          name: dist-${{ matrix.runner }}
          path: .build/dist
          include-hidden-files: true
  macos:
    runs-on: macos-26
    steps:
      - uses: actions/checkout@v6
      - run: make release
      - uses: actions/upload-artifact@v6
        with:
          name: dist-macos
          path: .build/dist
          include-hidden-files: true
  draft:
    needs: [test, linux, macos]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v6
      - uses: actions/download-artifact@v7
        with:
          pattern: dist-*
          merge-multiple: true
          path: .build/dist
      - run: make draft TAG="$GITHUB_REF_NAME"
