# Needs the variables REGISTRY (host and path) and MAVEN_REPOSITORY, and the four secrets below, in the environment "release".
name: Release
on:
  workflow_dispatch:
    inputs:
      version:
        description: Three numbers, such as 0.1.0
        required: true
permissions:
  contents: write
concurrency: release
jobs:
  release:
    runs-on: ubuntu-latest
    environment: release
    timeout-minutes: 90
    env:
      VERSION: ${{ inputs.version }}
      REGISTRY: ${{ vars.REGISTRY }}
      MAVEN_REPOSITORY: ${{ vars.MAVEN_REPOSITORY }}
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 17
          server-id: releases
          server-username: MAVEN_USER
          server-password: MAVEN_PASSWORD
      - uses: azure/setup-helm@v4
      - name: Build, test and tag
        run: |
          git config user.name "$GITHUB_ACTOR"
          git config user.email "$GITHUB_ACTOR_ID+$GITHUB_ACTOR@users.noreply.github.com"
          deploy/release.sh "$VERSION" --batch-mode
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
          REGISTRY_USER: ${{ secrets.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
          MAVEN_USER: ${{ secrets.MAVEN_USER }}
          MAVEN_PASSWORD: ${{ secrets.MAVEN_PASSWORD }}
        run: |
          git push --atomic --follow-tags
          docker login --username "$REGISTRY_USER" --password-stdin "${REGISTRY%%/*}" <<<"$REGISTRY_PASSWORD"
          deploy/publish.sh "$VERSION" "$REGISTRY" "$MAVEN_REPOSITORY" --batch-mode
          cd "target/release/$VERSION"
          gh release create "v$VERSION" --verify-tag --notes-file notes.md moorage-* SHA256SUMS
