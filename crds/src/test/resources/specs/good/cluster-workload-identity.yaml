apiVersion: moorage.io/v1beta1
kind: StorageCluster
metadata:
  name: main
spec:
  api:
    serviceAccountAnnotations:
      eks.amazonaws.com/role-arn: arn:aws:iam::111122223333:role/cold-reader
  coldStores:
    - {name: archive, url: "s3://cold-data/main", addressingStyle: Path}
  sites:
    - {name: aws, type: S3, endpoint: "https://s3.example.com", addressingStyle: VirtualHost}
