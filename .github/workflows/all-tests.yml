# Runs every part of `./test --all`, each with new seeds. The release workflow calls this one, so all parts of a release
# run at the released commit.
name: All tests

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  part:
    strategy:
      fail-fast: false
      matrix:
        # A test checks that this list has every member of the enum TestPart.
        part:
          - seeds
          - variants
          - third-party
          - crash-points
          - faults
          - fuzzing
          - injected-bugs
          - lab
          - benchmarks
          - deployment
          - release
    runs-on: ubuntu-latest
    timeout-minutes: 240
    # The tests install Debian 12 packages, and need namespaces, mounts and the host's loop devices.
    container:
      image: node:22-bookworm
      options: --privileged --init --volume /dev:/dev
    steps:
      - uses: actions/checkout@v5
        with:
          # The tests of upgrades build an earlier commit.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: eng/install-test-deps --all
      - run: ./test --part ${{ matrix.part }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ matrix.part }}
          path: |
            artifacts/test.log
            artifacts/faults
