# refused by: cel
# field: spec.coldStores
# message: each cold store needs its own name
apiVersion: moorage.io/v1beta1
kind: StorageCluster
metadata:
  name: main
spec:
  coldStores: [{name: archive, url: "s3://one"}, {name: archive, url: "s3://two"}]
