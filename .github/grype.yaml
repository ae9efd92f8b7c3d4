# Findings that the workflow "Scan" ignores. Each rule names one version, so that it ends when the library is updated.
ignore: []
