# The long proofs, and the platforms that a change does not wait for.
name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  proofs:
    runs-on: ubuntu-24.04
    container:
      image: swift:6.3-bookworm
      options: --privileged --init
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v6
        with:
          # Tests build earlier releases.
          fetch-depth: 0
      - uses: ./.github/actions/prepare
      - run: make test-all
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: test-logs
          path: .build/test-logs
          include-hidden-files: true
  macos:
    runs-on: macos-26
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
      - run: make test
