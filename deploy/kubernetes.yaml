# A kvctl cluster for Kubernetes 1.27 or newer: 1 leader and 5 followers. The pod kvctl-3 is the node n3, and so on.
# Where you may have to change something, a comment begins with "Change:".
#
#   docker build -t kvctl-node:0.2.0 .                              # then push it to where your machines pull images
#   (umask 077; openssl rand -hex 24 | tr -d '\n' > kvctl.token)    # keep this file secret: the token allows administration of the cluster
#   kubectl create secret generic kvctl-token --from-file=token=kvctl.token
#   kubectl apply -f deploy/kubernetes.yaml
#   kubectl rollout status statefulset/kvctl
#
# To use it (kubernetes-client.yaml has a pod for benchmarks):
#   kubectl exec kvctl-1 -- kvctl status                            # on any pod, whichever node leads
#
# The nodes are fixed when the cluster first starts: choose their number before, and do not scale the StatefulSet afterwards.
# A second cluster goes into a namespace of its own (kubectl -n NAMESPACE); nothing else has to be changed for it.
---
# Gives each pod a name: kvctl-1.kvctl, kvctl-2.kvctl and so on. Pods have it before they are ready, because a pod is ready only
# once the leader has reached it.
apiVersion: v1
kind: Service
metadata:
  name: kvctl
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: kvctl }
  ports: [{ name: http, port: 8000 }]
---
# Reads and writes need no token, so only pods of this namespace may reach the nodes. The nodes themselves reach only each other and the
# DNS server.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: kvctl
spec:
  podSelector: { matchLabels: { app: kvctl } }
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [{ podSelector: {} }]
      ports: [{ port: 8000 }]
  egress:
    - to: [{ podSelector: { matchLabels: { app: kvctl } } }]
      ports: [{ port: 8000 }]
    - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
---
# When machines are drained, only one node at a time is taken from the cluster.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kvctl
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: kvctl } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kvctl
spec:
  # Change: the number of nodes, the leader included. NODES below must name as many.
  replicas: 6
  ordinals: { start: 1 }
  serviceName: kvctl
  # No pod is ready without a majority, so the pods must not wait for each other to start.
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: kvctl } }
  template:
    metadata:
      labels: { app: kvctl }
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      # Spreads the nodes over as many machines as there are.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: kvctl } }
      containers:
        - name: node
          # Change: the image's name in your registry.
          image: kvctl-node:0.2.0
          # Without a token, every client could administer the node, so it does not start. All pods share this template,
          # so the name of a pod decides which node it is.
          args:
            - /bin/sh
            - -c
            - |
              : "${CLUSTER_TOKEN:?expected a token in the Secret kvctl-token}"
              export NODE_ID="n${POD_NAME##*-}" ROLE=follower
              if [ "$NODE_ID" = n1 ]; then ROLE=leader; fi
              exec node --disable-warning=ExperimentalWarning /app/node/main.js
          env:
            - name: NODES
              value: >-
                n1=http://kvctl-1.kvctl:8000,
                n2=http://kvctl-2.kvctl:8000,
                n3=http://kvctl-3.kvctl:8000,
                n4=http://kvctl-4.kvctl:8000,
                n5=http://kvctl-5.kvctl:8000,
                n6=http://kvctl-6.kvctl:8000
            # Change: how many followers must have a write before it is acknowledged. A changed value takes effect at the next start.
            - { name: WRITE_QUORUM, value: "3" }
            # Change: the simulated delay of replication in ms, which comes on top of the network's own; "0" for none.
            - { name: DELAY, value: "0-1000" }
            # Automatic failover: the time in ms that the leader may be silent. "0" turns it off; use `kvctl promote` instead.
            - { name: FAILOVER_MS, value: "2000" }
            # The seed of the random delays: the same seed draws the same delays.
            - { name: SEED, value: "10" }
            # A subdirectory, because a new disk has a directory lost+found at its root, and a node's data directory must be its own.
            - { name: DATA_DIR, value: /data/node }
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            # Change: the domain of your Kubernetes cluster.
            - { name: CLUSTER_DOMAIN, value: cluster.local }
            # The other names of the pod and of the service. A node rejects requests for unknown names.
            - name: ALLOWED_HOSTS
              value: >-
                $(POD_NAME).kvctl.$(POD_NAMESPACE),
                $(POD_NAME).kvctl.$(POD_NAMESPACE).svc,
                $(POD_NAME).kvctl.$(POD_NAMESPACE).svc.$(CLUSTER_DOMAIN),
                kvctl.$(POD_NAMESPACE),
                kvctl.$(POD_NAMESPACE).svc,
                kvctl.$(POD_NAMESPACE).svc.$(CLUSTER_DOMAIN)
            - { name: PUBLIC_URL, value: "http://$(POD_NAME).kvctl:8000" }
            - name: CLUSTER_TOKEN
              valueFrom: { secretKeyRef: { name: kvctl-token, key: token } }
          ports: [{ name: http, containerPort: 8000 }]
          # /health says that the process responds. /ready?for=quorum says that the node leads, or that the leader reaches it and it has
          # caught up. A rolling restart and a drain wait for that before they take the next pod.
          startupProbe: { httpGet: { path: /health, port: http }, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 60 }
          livenessProbe: { httpGet: { path: /health, port: http }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: "/ready?for=quorum", port: http }, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 3 }
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { cpu: "2", memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: { sizeLimit: 64Mi } }
  # The volumes outlive the pods and the StatefulSet: kubectl delete pvc -l app=kvctl
  volumeClaimTemplates:
    - metadata:
        name: data
        labels: { app: kvctl }
      spec:
        accessModes: [ReadWriteOnce]
        # Change: the size of each node's volume, and storageClassName if the default class is not what you want.
        resources: { requests: { storage: 1Gi } }
