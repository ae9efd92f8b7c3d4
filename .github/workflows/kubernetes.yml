# Runs the scenarios of deploy/e2e.sh on kind, each in a job of its own: the smoke set for a pull request, and all of them each night.
name: Kubernetes
on:
  pull_request:
  schedule:
    - cron: "7 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}-${{ github.event_name }}
  cancel-in-progress: true
env:
  # The commit of the last release, from which the scenario "upgrade" starts.
  FORMER: fb9362f762fd3d7d4aade342c33ebfe6722b686a
jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      scenarios: ${{ steps.list.outputs.scenarios }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          deploy/e2e.sh --list ${{ github.event_name == 'pull_request' && '--smoke' || '' }} |
            jq --raw-input --null-input --raw-output '"scenarios=\([inputs | split(" ")[0]][1:])"' >>"$GITHUB_OUTPUT"
  scenario:
    name: ${{ matrix.scenario }} on ${{ matrix.kubernetes }}
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        scenario: ${{ fromJSON(needs.list.outputs.scenarios) }}
        # The oldest version of the chart's kubeVersion, and the newest. Each image belongs to its release of kind.
        kubernetes: ["1.31", "1.37"]
        include:
          - {kubernetes: "1.31", kind: v0.31.0, image: "kindest/node:v1.31.14@sha256:6f86cf509dbb42767b6e79debc3f2c32e4ee01386f0489b3b2be24b0a55aac2b"}
          - {kubernetes: "1.37", kind: v0.33.0, image: "kindest/node:v1.37.0@sha256:a1ed56cfb0e7b93589bdf97c8cd566405a265939e3620fc4f5de89adff580ae5"}
    env:
      SCENARIO: ${{ matrix.scenario }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: 25
      - name: Install kind and Helm 4
        run: |
          export GOBIN=$RUNNER_TEMP/bin GOTOOLCHAIN=auto
          go install sigs.k8s.io/kind@${{ matrix.kind }}
          go install helm.sh/helm/v4/cmd/helm@v4.2.0
          echo "$GOBIN" >>"$GITHUB_PATH"
      - if: matrix.scenario == 'troubles'
        run: sudo apt-get update -qq && sudo apt-get install -y -qq prometheus
      - name: Start kind
        run: |
          workers=""
          if [ "$SCENARIO" = nodes ]; then
            # Four machines for the storage nodes, and one for the client.
            storage="{role: worker, labels: {pool: storage}}"
            workers="$storage, $storage, $storage, $storage, {role: worker}"
            echo E2E_MACHINES=pool=storage >>"$GITHUB_ENV"
          fi
          kind create cluster --image ${{ matrix.image }} --wait 5m --config - <<END
          kind: Cluster
          apiVersion: kind.x-k8s.io/v1alpha4
          networking: {ipFamily: ${{ matrix.scenario == 'ipv6' && 'ipv6' || 'ipv4' }}}
          nodes: [{role: control-plane}, $workers]
          kubeadmConfigPatches:
            - '{kind: ClusterConfiguration, apiServer: {extraArgs: {enable-admission-plugins: "NodeRestriction,OwnerReferencesPermissionEnforcement"}}}'
          END
          # The runner's kubectl is the newest, but Kubernetes supports a difference of only one version.
          docker cp kind-control-plane:/usr/bin/kubectl "$RUNNER_TEMP/bin/kubectl"
      - if: matrix.scenario == 'applier'
        run: kubectl patch storageclass standard --patch '{"allowVolumeExpansion":true}'
      - name: Build the last release
        if: matrix.scenario == 'upgrade'
        run: |
          git clone --quiet . "$RUNNER_TEMP/former"
          cd "$RUNNER_TEMP/former"
          git checkout --quiet "$FORMER"
          ./mvnw --quiet -P 'image,!class-archive' -DskipTests -pl image -am package -Dimage.goal=buildTar \
            -Djib.from.platforms=linux/amd64 -Djib.to.image=localhost/moorage:former
          kind load image-archive image/target/moorage-image.tar
          printf '%s\n' E2E_FORMER_IMAGE=localhost/moorage:former "E2E_FORMER_CHART=$PWD/charts/moorage" >>"$GITHUB_ENV"
      # Six scenarios need more than kind has, and run before a release. Any other skip fails, so that no scenario drops out unnoticed.
      - run: |
          deploy/e2e.sh "$SCENARIO" || status=$?
          if [[ ${status:-0} != 77 || ! $SCENARIO =~ ^(capacity|clients|import|outage|outside|zones)$ ]]; then exit "${status:-0}"; fi
          echo "::warning::the scenario $SCENARIO was skipped; the table says why"
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: ${{ matrix.scenario }}-${{ matrix.kubernetes }}
          path: target/e2e
