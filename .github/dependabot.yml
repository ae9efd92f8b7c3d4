# The base image in image/pom.xml and the sidecars in the chart's values are renewed by hand: see CONTRIBUTING.md.
version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
    groups:
      patches:
        update-types: [patch]
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
    cooldown: {default-days: 7}
    groups:
      actions:
        patterns: ["*"]
  - package-ecosystem: gomod
    directory: /bench/comparison/s3load
    schedule: {interval: monthly}
    cooldown: {default-days: 7}
  - package-ecosystem: pip
    directories: [/docs, /release]
    schedule: {interval: monthly}
    cooldown: {default-days: 7}
