# refused by: cel
# field: spec.sites[0].credentialsSecretRef
# message: is needed for a site of type Moorage
apiVersion: moorage.io/v1beta1
kind: StorageCluster
metadata:
  name: main
spec:
  sites:
    - {name: west, endpoint: "https://one.example.com"}
