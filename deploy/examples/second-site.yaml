# The site "east" of a volume that is replicated to "west". For "west", exchange the two names and set role: Standby.
# docs/how-to/replicate-to-a-second-site.md explains how the sites exchange their access keys.
apiVersion: moorage.io/v1beta1
kind: StorageCluster
metadata:
  name: east
spec:
  sites:
    - name: west
      endpoint: https://storage.west.example.com
      credentialsSecretRef:
        name: site-west
---
# The other site signs in as this user.
apiVersion: moorage.io/v1beta1
kind: StorageUser
metadata:
  name: replication
spec:
  clusterRef:
    name: east
  grants:
    - volume: orders
      access: Admin
---
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: orders
spec:
  clusterRef:
    name: east
  role: Primary
  replicateTo:
    site: west
    # Writes stop if west is this far behind, and a forced promotion waits for that. Without it, writes never stop,
    # but after a forced promotion both sites accept them until the link is back.
    maxLag: 30m
  # Mistakes are replicated too. With a history window, either site can undo them.
  historyWindow: 24h
