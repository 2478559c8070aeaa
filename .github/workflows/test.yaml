# What every change must pass.
name: Test
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    container:
      image: swift:6.3-bookworm
      # The tests make network namespaces, and start a container engine.
      options: --privileged --init
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
      - uses: ./.github/actions/prepare
      - uses: actions/cache@v5
        with:
          path: .build/tests
          key: tests-${{ hashFiles('Package.swift', 'Tests/run.py') }}
          restore-keys: tests-
      - run: make test
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: test-logs
          path: .build/test-logs
          include-hidden-files: true
