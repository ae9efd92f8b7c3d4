# The documentation as a static site with search: docs/site.sh
site_name: Moorage
site_description: A distributed file store for Kubernetes with REST, S3 and key-value APIs
docs_dir: docs
site_dir: target/site
strict: true
exclude_docs: |
  *.sh
  requirements.txt
theme:
  name: material
  font: false
  features: [navigation.sections, navigation.top, search.highlight, content.code.copy, toc.follow]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: blue grey
      toggle: {icon: material/weather-night, name: Dark}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: blue grey
      toggle: {icon: material/weather-sunny, name: Light}
plugins: [search]
markdown_extensions: [admonition, tables, toc: {permalink: true}, pymdownx.superfences, pymdownx.highlight]
validation: {anchors: warn, links: {not_found: warn, unrecognized_links: warn}}
nav:
  - Moorage: index.md
  - Start:
      - choose.md
      - tutorial/laptop.md
      - tutorial/kubernetes.md
      - tutorial/claims.md
      - how-to/install.md
      - releases.md
  - Run:
      - how-to/run-one-container.md
      - how-to/come-from-minio.md
      - how-to/move-into-a-cluster.md
      - how-to/run-on-kubernetes.md
      - how-to/reach-a-cluster-from-outside.md
      - how-to/prepare-for-production.md
      - how-to/operate-a-cluster.md
      - how-to/use-the-console.md
      - how-to/handle-failures.md
      - how-to/answer-alerts.md
  - Store:
      - how-to/connect-an-application.md
      - how-to/claim-a-bucket.md
      - how-to/mount-a-volume.md
      - how-to/go-back-in-time.md
      - how-to/back-up-and-restore.md
      - how-to/replicate-to-a-second-site.md
      - how-to/encrypt-a-volume.md
      - how-to/save-space.md
      - how-to/move-cold-data-to-an-object-store.md
      - how-to/cache-hot-data.md
      - how-to/sign-in.md
      - how-to/use-workload-identity.md
      - how-to/use-the-java-client.md
  - Reference:
      - reference/cli.md
      - reference/commands.md
      - reference/rest.md
      - reference/routes.md
      - reference/s3.md
      - reference/kv.md
      - reference/mounts.md
      - reference/resources.md
      - reference/reasons.md
      - reference/chart.md
      - reference/configuration.md
      - reference/settings.md
      - reference/metrics.md
      - reference/backups.md
      - reference/imports.md
      - reference/bucket-claims.md
      - reference/access.md
      - reference/kubernetes-rights.md
      - reference/threat-model.md
      - reference/audit-log.md
      - reference/jobs.md
      - reference/input.md
      - store-formats.md
      - glossary.md
  - Understand:
      - consistency.md
      - security.md
      - performance.md
      - limits.md
      - outages.md
  - Development:
      - development/README.md
      - development/testing.md
      - development/measure-speed.md
      - development/local-kubernetes.md
      - development/upgrade-a-build.md
      - Design:
          - development/design/apis.md
          - development/design/backups.md
          - development/design/bucket-claims.md
          - development/design/encryption.md
          - development/design/extents.md
          - development/design/history.md
          - development/design/imports.md
          - development/design/mounts.md
          - development/design/operator.md
          - development/design/raft.md
          - development/design/recovery.md
          - development/design/runtime.md
          - development/design/transfer.md
          - development/design/upgrades.md
          - development/design/old-encodings.md
      - Defects of libraries:
          - development/upstream/fabric8.md
          - development/upstream/grpc.md
          - development/upstream/jetty.md
          - development/upstream/linux-fuse.md
          - development/upstream/operator-sdk.md
          - development/upstream/ratis.md
