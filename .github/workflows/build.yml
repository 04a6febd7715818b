name: build
on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  # Pushes and pull requests get the first two tiers; the nightly run and one started by hand also get a job
  # for each part of the third.
  verify:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ matrix.part && 360 || 90 }}
    strategy:
      fail-fast: false
      matrix:
        part: >-
          ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request') && '[""]'
          || '["", "seeds", "searches", "planted", "mutants", "compatibility"]') }}
    steps:
      - uses: actions/checkout@v4
        with:
          # The tests build servers of earlier commits.
          fetch-depth: 0
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      # .ci/run installs Redis 8 and Valkey with it.
      - uses: mamba-org/setup-micromamba@v2
      # Ubuntu's Chromium is a snap, which can't read the tests' files. The runner has Chrome and its driver.
      - run: type -P chromium || sudo ln -s "$(type -P google-chrome)" /usr/local/bin/chromium
      - run: .ci/run ${{ matrix.part }}
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: reports-${{ matrix.part }}
          path: '**/target/surefire-reports'

  # The README's test command where the later tiers don't run.
  portable:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - run: mvn -B -T2 verify
