# The Kubernetes cluster of the check `helm`. The quota refuses pods without resources.
apiVersion: v1
kind: ResourceQuota
metadata: { name: compute }
spec:
  hard: { requests.cpu: 4, requests.memory: 4Gi, limits.memory: 8Gi }
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: expandable
  annotations: { storageclass.kubernetes.io/is-default-class: "true" }
provisioner: kubernetes.io/no-provisioner
allowVolumeExpansion: true
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: disk-0 }
spec:
  storageClassName: expandable
  accessModes: [ReadWriteOnce]
  capacity: { storage: 10Gi }
  csi: { driver: disks.example.com, volumeHandle: disk-0 }
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: disk-1 }
spec:
  storageClassName: expandable
  accessModes: [ReadWriteOnce]
  capacity: { storage: 10Gi }
  csi: { driver: disks.example.com, volumeHandle: disk-1 }
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: disk-2 }
spec:
  storageClassName: expandable
  accessModes: [ReadWriteOnce]
  capacity: { storage: 10Gi }
  csi: { driver: disks.example.com, volumeHandle: disk-2 }
