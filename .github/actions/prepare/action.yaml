name: Prepare
description: Gives Swift's container what the Makefile needs.
runs:
  using: composite
  steps:
    - shell: sh
      run: |
        apt-get update -qq
        apt-get install -qq -y --no-install-recommends make python3 python3-venv zstd
        git config --system --add safe.directory "$GITHUB_WORKSPACE"
        git config --system --add safe.directory "$GITHUB_WORKSPACE/.git"
