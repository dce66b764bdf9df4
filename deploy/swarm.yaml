# A kvctl cluster for Docker Swarm: 1 leader, n1, and 5 followers.
# Where you may have to change something, a comment begins with "Change:".
#
#   docker build -t kvctl-node:0.2.0 .                              # then push it to where your machines pull images
#   (umask 077; openssl rand -hex 24 | tr -d '\n' > kvctl.token)    # keep this file secret: the token allows administration of the cluster
#   docker secret create kvctl-token kvctl.token
#   docker node update --label-add kvctl-n1=true MACHINE            # for n1 to n6: the machine that keeps its data; several may share one
#   docker stack deploy -c deploy/swarm.yaml kvctl
#
# To use it, on the machine of any node, whichever node leads:
#   docker exec "$(docker ps --quiet --filter name=kvctl_n1)" kvctl status
#
# A new image goes to one node after the other, the leader last, and not by `docker stack deploy`, which would stop them all at once:
#   for n in 6 5 4 3 2 1; do docker service update --image kvctl-node:NEW "kvctl_n$n"; done
# If the new image has another protocol (docs/installation.md#upgrade), writes fail until most nodes have it.
#
# The nodes are fixed when the cluster first starts: choose their number before, and do not scale the services.

version: "3.8"

x-node: &node
  # Change: the image's name in your registry.
  image: kvctl-node:0.2.0
  # A node takes its token from its environment. Without one, every client could administer the node, so it does not start.
  command:
    - /bin/sh
    - -c
    - |
      CLUSTER_TOKEN="$$(cat /run/secrets/kvctl-token)"
      export CLUSTER_TOKEN="$${CLUSTER_TOKEN:?expected a token in the secret kvctl-token}"
      exec node --disable-warning=ExperimentalWarning /app/node/main.js
  secrets: [kvctl-token]
  user: "1000:1000"
  read_only: true
  cap_drop: [ALL]
  # Before it ends, a node answers the requests that it has accepted.
  stop_grace_period: 15s
  # Swarm tells the others a node's address once it is healthy.
  healthcheck: { test: [CMD, /app/health], interval: 5s, timeout: 5s, retries: 12, start_period: 2m }

x-deploy: &deploy
  # The nodes reach each other directly, and not through the load balancer that Swarm would put before each service.
  endpoint_mode: dnsrr
  resources:
    reservations: { cpus: "0.1", memory: 256M }
    limits: { cpus: "2", memory: 1024M }

x-tmp: &tmp { type: tmpfs, target: /tmp }

x-environment: &environment
  # Change: the nodes. Each needs a service and a volume below.
  NODES: n1=http://n1:8000,n2=http://n2:8000,n3=http://n3:8000,n4=http://n4:8000,n5=http://n5:8000,n6=http://n6:8000
  # Change: how many followers must have a write before it is acknowledged. A changed value takes effect at the next start.
  WRITE_QUORUM: "3"
  # Change: the simulated delay of replication in ms, which comes on top of the network's own; "0" for none.
  DELAY: "0-1000"
  # Automatic failover: the time in ms that the leader may be silent. "0" turns it off; use `kvctl promote` instead.
  FAILOVER_MS: "2000"
  # The seed of the random delays: the same seed draws the same delays.
  SEED: "10"

services:
  n1:
    <<: *node
    environment: { <<: *environment, NODE_ID: n1, ROLE: leader, PUBLIC_URL: "http://n1:8000" }
    volumes: ["n1:/data", *tmp]
    deploy: { <<: *deploy, placement: { constraints: [node.labels.kvctl-n1 == true] } }
    # Change: this opens a port of n1's machine, for every client that reaches it: reads and writes need no token.
    # ports: [{ target: 8000, published: 8000, mode: host }]
  n2:
    <<: *node
    environment: { <<: *environment, NODE_ID: n2, ROLE: follower, PUBLIC_URL: "http://n2:8000" }
    volumes: ["n2:/data", *tmp]
    deploy: { <<: *deploy, placement: { constraints: [node.labels.kvctl-n2 == true] } }
  n3:
    <<: *node
    environment: { <<: *environment, NODE_ID: n3, ROLE: follower, PUBLIC_URL: "http://n3:8000" }
    volumes: ["n3:/data", *tmp]
    deploy: { <<: *deploy, placement: { constraints: [node.labels.kvctl-n3 == true] } }
  n4:
    <<: *node
    environment: { <<: *environment, NODE_ID: n4, ROLE: follower, PUBLIC_URL: "http://n4:8000" }
    volumes: ["n4:/data", *tmp]
    deploy: { <<: *deploy, placement: { constraints: [node.labels.kvctl-n4 == true] } }
  n5:
    <<: *node
    environment: { <<: *environment, NODE_ID: n5, ROLE: follower, PUBLIC_URL: "http://n5:8000" }
    volumes: ["n5:/data", *tmp]
    deploy: { <<: *deploy, placement: { constraints: [node.labels.kvctl-n5 == true] } }
  n6:
    <<: *node
    environment: { <<: *environment, NODE_ID: n6, ROLE: follower, PUBLIC_URL: "http://n6:8000" }
    volumes: ["n6:/data", *tmp]
    deploy: { <<: *deploy, placement: { constraints: [node.labels.kvctl-n6 == true] } }

# The volumes stay when the stack is removed.
volumes: { n1: {}, n2: {}, n3: {}, n4: {}, n5: {}, n6: {} }

networks:
  # A container that is started by hand can join: docker run --network kvctl_default …
  default: { attachable: true }

secrets:
  kvctl-token: { external: true }
