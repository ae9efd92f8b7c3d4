name: Seeds
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  search:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 17
      - run: LANES=$(nproc) bench/seeds.sh 1h
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: system-tests/target/seeds
