name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-24.04 # as for a release
    timeout-minutes: 90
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
