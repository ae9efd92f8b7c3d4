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
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      # .ci/tools needs Debian and micromamba. The tests mount FUSE and create network namespaces.
      image: mambaorg/micromamba:debian12-slim
      options: --user root --privileged --init
    steps:
      - name: Install what .ci/run needs
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends build-essential curl fuse3 git iproute2 openjdk-17-jdk-headless procps python3-venv unzip
          micromamba create --yes --quiet --prefix /opt/toolchains --channel conda-forge nodejs rust
          echo /opt/toolchains/bin >>"$GITHUB_PATH"
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: .ci/run
