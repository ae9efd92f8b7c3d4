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
  - Tutorial:
      - tutorial/laptop.md
      - tutorial/kubernetes.md
      - tutorial/claims.md
  - How to:
      - how-to/use-the-console.md
      - how-to/run-one-container.md
      - how-to/move-into-a-cluster.md
      - how-to/run-on-kubernetes.md
      - how-to/configure-pods.md
      - how-to/operate-a-cluster.md
      - how-to/deny-traffic-by-default.md
      - how-to/upgrade.md
      - how-to/upgrade-a-development-build.md
      - how-to/come-from-minio.md
      - how-to/mount-a-volume.md
      - how-to/use-the-java-client.md
      - how-to/encrypt-a-volume.md
      - how-to/save-space.md
      - how-to/use-erasure-coding.md
      - how-to/cache-hot-data.md
      - how-to/go-back-in-time.md
      - how-to/restore-kubernetes-resources.md
      - how-to/back-up-and-restore.md
      - how-to/restore-a-backup.md
      - how-to/lock-backups.md
      - how-to/replicate-to-a-second-site.md
      - how-to/move-cold-data-to-an-object-store.md
      - how-to/use-workload-identity.md
      - how-to/sign-in.md
      - how-to/handle-failures.md
      - how-to/manage-disk-space.md
      - how-to/limit-request-rates.md
      - how-to/answer-alerts.md
      - how-to/recover-a-lost-majority.md
      - how-to/measure-speed.md
  - Reference:
      - reference/cli.md
      - reference/cli-administration.md
      - reference/rest.md
      - reference/rest-administration.md
      - reference/s3.md
      - reference/s3-buckets.md
      - reference/kv.md
      - reference/csi.md
      - reference/mountable-volumes.md
      - reference/jobs.md
      - reference/configuration.md
      - reference/metrics.md
      - reference/input.md
      - glossary.md
      - Custom resources:
          - reference/resources/README.md
          - reference/resources/storagecluster.md
          - reference/resources/volume.md
          - reference/resources/snapshot.md
          - reference/resources/backup.md
          - reference/resources/scheduledbackup.md
          - reference/resources/restore.md
          - reference/resources/storageuser.md
  - Explanation:
      - architecture.md
      - packages.md
      - consistency.md
      - reliability.md
      - outages.md
      - mounts.md
      - exclusive-mounts.md
      - security.md
      - performance.md
      - costs.md
      - scaling.md
      - local-kubernetes.md
      - decisions/README.md
      - upstream/README.md
