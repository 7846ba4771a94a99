# Valid objects with fields that cannot change.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: expanding}
provisioner: example.org/disks
parameters: {type: fast}
reclaimPolicy: Retain
volumeBindingMode: WaitForFirstConsumer
allowVolumeExpansion: true
---
apiVersion: v1
kind: PersistentVolumeClaim
spec: {accessModes: [ReadWriteOnce], storageClassName: none, volumeName: a, resources: {requests: {storage: 100M}}}
status: {phase: Bound, capacity: {storage: 100M}}
---
apiVersion: v1
kind: PersistentVolumeClaim
spec: {accessModes: [ReadWriteOnce], storageClassName: none, volumeName: b, resources: {requests: {storage: 100m}}}
status: {phase: Bound, capacity: {storage: 100m}}
---
apiVersion: v1
kind: PersistentVolumeClaim
spec: {accessModes: [ReadWriteOnce], storageClassName: expanding, volumeName: c, resources: {requests: {storage: 100m}}}
status: {phase: Bound, capacity: {storage: 100m}}
---
apiVersion: v1
kind: Service
spec: {type: LoadBalancer, loadBalancerClass: example.org/metal, ports: [{port: 80}]}
---
apiVersion: v1
kind: ResourceQuota
spec: {hard: {pods: "10"}, scopes: [NotTerminating]}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
spec: {controller: example.org/ingress}
