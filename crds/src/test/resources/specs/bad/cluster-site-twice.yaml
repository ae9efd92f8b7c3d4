# refused by: cel
# field: spec.sites
# message: each site needs its own name
apiVersion: moorage.io/v1beta1
kind: StorageCluster
metadata:
  name: main
spec:
  sites:
    - {name: west, endpoint: "https://one.example.com", credentialsSecretRef: {name: one}}
    - {name: west, endpoint: "https://two.example.com", credentialsSecretRef: {name: two}}
