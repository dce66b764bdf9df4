# One leader, n1, and five followers: `docker compose up --build`, or `docker-compose up --build`.
# In this directory, `kvctl put`, `kvctl bench` and others then use these containers.
# `kvctl up --target compose` starts the same, for any number of followers, and looks after it: it writes a file like this one.
#
# Every ${…} below can be set by the environment, or in a file .env beside this one: WRITE_QUORUM=1 DELAY=0-200 docker compose up --build
# Some names begin with KVCTL_, because other programs set the plain ones: GNU Screen sets WINDOW.
# A changed WRITE_QUORUM takes effect at the next `up`. An unchanged one does not undo `kvctl quorum`.
# The ports are 8000 to 8005; PORT_PREFIX=900 makes them 9000 to 9005. An empty value means the default.
# Without CLUSTER_TOKEN, every program that can reach 127.0.0.1 can administer the nodes.
# Data stays in the volumes until `docker compose down --volumes`.

x-environment: &environment
  # The number of followers that must store a write before the leader acknowledges it.
  WRITE_QUORUM: "${WRITE_QUORUM:-3}"
  # The simulated delay of each write to each follower: either DELAY, or one pair of bounds. The default is 0 to 1000 ms.
  DELAY: "${DELAY:-}"
  MIN_DELAY_MS: "${MIN_DELAY_MS:-}"
  MAX_DELAY_MS: "${MAX_DELAY_MS:-}"
  MIN_DELAY: "${MIN_DELAY:-}"
  MAX_DELAY: "${MAX_DELAY:-}"
  SEED: "${KVCTL_SEED:-10}"
  STORE: "${KVCTL_STORE:-sqlite}"
  CLUSTER_TOKEN: "${CLUSTER_TOKEN:-}"
  REQUEST_TIMEOUT: "${REQUEST_TIMEOUT:-}"
  QUORUM_TIMEOUT_MS: "${QUORUM_TIMEOUT_MS:-}"
  FAIL_EARLY_MS: "${FAIL_EARLY_MS:-}"
  FAILOVER_MS: "${FAILOVER_MS:-}"
  RETRANSMIT_MS: "${RETRANSMIT_MS:-}"
  # With `debug`, `kvctl logs` shows the steps of each write.
  LOG_LEVEL: "${LOG_LEVEL:-}"
  BATCH_MAX: "${BATCH_MAX:-}"
  WINDOW: "${KVCTL_WINDOW:-}"
  MAX_VALUE_BYTES: "${MAX_VALUE_BYTES:-}"
  ALLOWED_HOSTS: "${KVCTL_ALLOWED_HOSTS:-}"
  DIALECT: "${DIALECT:-}"
  PORT: "8000"
  # The first start fixes the members, and an added follower gets no data. Before you edit them or the services below, read
  # docs/backups.md#add-or-remove-followers.
  NODES: "n1=http://n1:8000,n2=http://n2:8000,n3=http://n3:8000,n4=http://n4:8000,n5=http://n5:8000,n6=http://n6:8000"
  PUBLIC_URLS: "n1=http://127.0.0.1:${PORT_PREFIX:-800}0,n2=http://127.0.0.1:${PORT_PREFIX:-800}1,n3=http://127.0.0.1:${PORT_PREFIX:-800}2,n4=http://127.0.0.1:${PORT_PREFIX:-800}3,n5=http://127.0.0.1:${PORT_PREFIX:-800}4,n6=http://127.0.0.1:${PORT_PREFIX:-800}5"

x-node: &node
  image: "${KVCTL_IMAGE:-kvctl-node}"
  # A killed node stays down, so that its absence can be observed.
  restart: "no"
  mem_limit: "${NODE_MEMORY:-1g}"
  # NODE_CPUS=0 lifts this limit, which some rootless engines refuse.
  cpus: "${NODE_CPUS:-1}"
  pids_limit: 100
  # A node needs its port and its volume, and nothing else of the system.
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  # Before it ends, a node answers the writes that it has accepted, which takes at most QUORUM_TIMEOUT_MS.
  stop_grace_period: "${STOP_GRACE:-15s}"
  logging:
    driver: json-file
    options: { max-size: 10m, max-file: "2" }

# n1 builds or pulls the image for all nodes. It has the default policy, for which no name works in every Compose.
x-follower: &follower
  <<: *node
  pull_policy: never

# Published for this machine only.
services:
  n1:
    <<: *node
    # Only one service builds the image that all use: builders that make six of one name at once can collide.
    build:
      context: .
      # Without the command line, which takes longer to build.
      target: node-only
      # The registry that npm asks during the build; unset, npm decides.
      args: [NPM_CONFIG_REGISTRY]
    environment: { <<: *environment, NODE_ID: n1, ROLE: leader }
    ports: ["127.0.0.1:${PORT_PREFIX:-800}0:8000"]
    volumes: ["n1:/data"]
  n2:
    <<: *follower
    environment: { <<: *environment, NODE_ID: n2, ROLE: follower }
    ports: ["127.0.0.1:${PORT_PREFIX:-800}1:8000"]
    volumes: ["n2:/data"]
  n3:
    <<: *follower
    environment: { <<: *environment, NODE_ID: n3, ROLE: follower }
    ports: ["127.0.0.1:${PORT_PREFIX:-800}2:8000"]
    volumes: ["n3:/data"]
  n4:
    <<: *follower
    environment: { <<: *environment, NODE_ID: n4, ROLE: follower }
    ports: ["127.0.0.1:${PORT_PREFIX:-800}3:8000"]
    volumes: ["n4:/data"]
  n5:
    <<: *follower
    environment: { <<: *environment, NODE_ID: n5, ROLE: follower }
    ports: ["127.0.0.1:${PORT_PREFIX:-800}4:8000"]
    volumes: ["n5:/data"]
  n6:
    <<: *follower
    environment: { <<: *environment, NODE_ID: n6, ROLE: follower }
    ports: ["127.0.0.1:${PORT_PREFIX:-800}5:8000"]
    volumes: ["n6:/data"]

volumes:
  n1:
  n2:
  n3:
  n4:
  n5:
  n6:
