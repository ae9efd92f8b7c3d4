# refused by: cel
# field: spec.encryption.vault
# message: must have exactly one of tokenSecretRef and kubernetesAuth
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: main
spec:
  clusterRef:
    name: main
  encryption:
    vault:
      address: https://vault.example.org:8200
      key: k
