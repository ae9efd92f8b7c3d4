name: CI
on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "47 2 * * *"
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}-${{ github.event_name }}
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-24.04 # as for a release
    timeout-minutes: 150
    container:
      # .ci/tools needs Debian and micromamba. The tests mount FUSE and create network namespaces.
      image: mambaorg/micromamba:debian12-slim
      options: --user root --privileged --init
    steps:
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates git
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: .github/prepare-container.sh
      - run: .ci/run
        env:
          MOORAGE_CI_ALL: ${{ github.event_name == 'schedule' && '1' || '' }}
