# refused by: cel
# field: spec.sites[0].addressingStyle
# message: is only for a site of type S3
apiVersion: moorage.io/v1beta1
kind: StorageCluster
metadata:
  name: main
spec:
  sites:
    - name: west
      endpoint: https://west.example.org
      credentialsSecretRef: {name: west}
      addressingStyle: Path
