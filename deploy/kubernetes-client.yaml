# A pod with the command line, for benchmarks of the cluster of kubernetes.yaml. It has a processor share of its own, and reaches the
# nodes without a tunnel. Create it in the namespace of the cluster:
#
#   kubectl apply -f deploy/kubernetes-client.yaml
#   kubectl wait --for=condition=Ready pod/kvctl-client
#   kubectl exec kvctl-client -- kvctl bench --quorums 1-5 --out /tmp/report
#   kubectl cp kvctl-client:/tmp/report report
#   kubectl delete pod kvctl-client
---
apiVersion: v1
kind: Pod
metadata:
  name: kvctl-client
spec:
  automountServiceAccountToken: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 1000
    runAsGroup: 1000
    seccompProfile: { type: RuntimeDefault }
  containers:
    - name: client
      # Change: the image's name in your registry.
      image: kvctl-node:0.2.0
      args: [sleep, infinity]
      env:
        - { name: KVCTL_LEADER, value: "http://kvctl:8000" }
        - name: KVCTL_TOKEN
          valueFrom: { secretKeyRef: { name: kvctl-token, key: token } }
      # No limit of the processor, because throttling would count as latency.
      resources:
        requests: { cpu: 100m, memory: 256Mi }
        limits: { memory: 1Gi }
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: { drop: [ALL] }
      volumeMounts: [{ name: tmp, mountPath: /tmp }]
  volumes: [{ name: tmp, emptyDir: {} }]
