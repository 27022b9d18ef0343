# The failover lab: Consul, PostgreSQL, three members, and a client that keeps 1,000 users busy
# and serves the dashboard at http://127.0.0.1:8080.
#
#   docker compose up           builds and starts the lab; needs only Docker
#   go tool workshop lab up     also adds fault injection; see go tool workshop lab -h
#
# Each pair of nodes has its own network, and the two resolve each other by aliases that exist
# only there. Disconnecting a node from one network therefore partitions only that pair.

x-node: &node
  image: ${MEMBER_IMAGE:-protocluster-lab/member:latest}
  user: "65532:65532"
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 256m
  cpus: 1
  pids_limit: 128
  labels: &labels
    protocluster.lab: "true"

x-member-environment: &member
  MEMBER_CLUSTER: lab
  MEMBER_PROVIDER: consul
  MEMBER_CONSUL: consul:8500
  MEMBER_LOOKUP: ${MEMBER_LOOKUP:-partition}
  MEMBER_ADDRESS: 0.0.0.0:7000
  MEMBER_INSECURE: "true" # no TLS, because only the lab's containers can reach the members
  MEMBER_LEDGER: http://client.lab:7070/ledger
  MEMBER_STORE: ${MEMBER_STORE-postgres://postgres@postgres/postgres?sslmode=disable}
  # These limits keep a member within mem_limit. The timeout is short so that you can watch evictions.
  MEMBER_IDLE_TIMEOUT: &idle 10s
  MEMBER_MAX_ACTIVE: "10000"
  MEMBER_DASHBOARD_REPORTS: "true"
  MEMBER_DASHBOARD_NAMES: "true"
  # Each member locks its own volume, which proves that its previous process has exited.
  PROTOCLUSTER_LOCK_DIR: /lock

x-member-health: &member-health
  test: ["CMD", "/member", "-probe", "127.0.0.1:7000"]
  interval: 2s
  timeout: 4s
  retries: 15
  # Without that proof, as after a reboot, the members wait 82 s for their old leases to expire.
  start_period: 2m

services:
  consul:
    image: ${CONSUL_IMAGE:-hashicorp/consul:1.19.2}
    entrypoint: ["consul", "agent", "-server", "-bootstrap-expect=1", "-ui", "-node=lab", "-log-level=warn",
      "-data-dir=/consul/data", "-bind=127.0.0.1", "-client=0.0.0.0", "-serf-wan-port=-1", "-grpc-port=-1", "-grpc-tls-port=-1", "-dns-port=-1",
      "-hcl=disable_update_check = true", "-hcl=connect { enabled = false }", "-hcl=performance { raft_multiplier = 1 }",
      "-hcl=leave_on_terminate = false",
      # By default, Consul refuses to start after a week's break. That protects other servers, and the lab has none.
      '-hcl=server_rejoin_age_max = "87600h"']
    command: []
    user: "100:1000"
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    mem_limit: 512m
    cpus: 1
    pids_limit: 128
    labels: *labels
    volumes: ["consul:/consul/data"]
    tmpfs: ["/tmp"]
    networks: [store]
    stop_grace_period: 5s
    healthcheck:
      test: ["CMD", "consul", "operator", "raft", "list-peers"]
      interval: 2s
      timeout: 4s
      retries: 15

  # No service depends on PostgreSQL, because members can run without MEMBER_STORE.
  postgres:
    image: ${POSTGRES_IMAGE:-postgres:17.12}
    environment: {POSTGRES_HOST_AUTH_METHOD: trust} # only the members can reach it
    user: "999:999"
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    mem_limit: 512m
    cpus: 1
    pids_limit: 128
    labels: *labels
    volumes: ["postgres:/var/lib/postgresql/data"]
    tmpfs: ["/tmp", "/var/run/postgresql"]
    networks: [state]
    stop_signal: SIGINT
    stop_grace_period: 5s
    healthcheck:
      test: ["CMD", "pg_isready", "--quiet", "--host=127.0.0.1", "--username=postgres"]
      interval: 2s
      timeout: 4s
      retries: 15

  member-1:
    <<: *node
    build: # the other nodes use this image too
      context: .
      dockerfile: cmd/member/Dockerfile
    environment:
      <<: *member
      MEMBER_NAME: member-1
      MEMBER_ADVERTISE: member-1.lab:7000
    volumes: ["lock-1:/lock:ro"]
    networks:
      store: {}
      state: {}
      link-1-2: {aliases: [member-1.lab]}
      link-1-3: {aliases: [member-1.lab]}
      link-1-client: {aliases: [member-1.lab]}
    depends_on: {consul: {condition: service_healthy}}
    stop_grace_period: 15s
    healthcheck: *member-health

  member-2:
    <<: *node
    pull_policy: never # built by member-1
    environment:
      <<: *member
      MEMBER_NAME: member-2
      MEMBER_ADVERTISE: member-2.lab:7000
    volumes: ["lock-2:/lock:ro"]
    networks:
      store: {}
      state: {}
      link-1-2: {aliases: [member-2.lab]}
      link-2-3: {aliases: [member-2.lab]}
      link-2-client: {aliases: [member-2.lab]}
    depends_on: {consul: {condition: service_healthy}}
    stop_grace_period: 15s
    healthcheck: *member-health

  member-3:
    <<: *node
    pull_policy: never # built by member-1
    environment:
      <<: *member
      MEMBER_NAME: member-3
      MEMBER_ADVERTISE: member-3.lab:7000
    volumes: ["lock-3:/lock:ro"]
    networks:
      store: {}
      state: {}
      link-1-3: {aliases: [member-3.lab]}
      link-2-3: {aliases: [member-3.lab]}
      link-3-client: {aliases: [member-3.lab]}
    depends_on: {consul: {condition: service_healthy}}
    stop_grace_period: 15s
    healthcheck: *member-health

  client:
    <<: *node
    pull_policy: never # built by member-1
    environment:
      MEMBER_CLUSTER: lab
      MEMBER_NAME: client
      MEMBER_PROVIDER: consul
      MEMBER_CONSUL: consul:8500
      MEMBER_LOOKUP: ${MEMBER_LOOKUP:-partition}
      MEMBER_LOAD: ${LAB_USERS:-1000}
      MEMBER_IDLE_TIMEOUT: *idle # adds 20 quiet users, which stay away for longer than this
      MEMBER_OBSERVE: 0.0.0.0:7070
      MEMBER_DASHBOARD: 0.0.0.0:8080
      MEMBER_DASHBOARD_PUBLISHED: "true"
    ports: ["127.0.0.1:${LAB_PORT:-8080}:8080"]
    networks:
      store: {}
      page: {}
      link-1-client: {aliases: [client.lab]}
      link-2-client: {aliases: [client.lab]}
      link-3-client: {aliases: [client.lab]}
    depends_on:
      member-1: {condition: service_healthy}
      member-2: {condition: service_healthy}
      member-3: {condition: service_healthy}
    stop_grace_period: 5s
    healthcheck:
      test: ["CMD", "/member", "-probe", "http://127.0.0.1:7070/healthy"]
      interval: 2s
      timeout: 4s
      retries: 15

networks:
  page: {labels: *labels}
  store: {internal: true, labels: *labels}
  state: {internal: true, labels: *labels}
  link-1-2: {internal: true, labels: *labels}
  link-1-3: {internal: true, labels: *labels}
  link-2-3: {internal: true, labels: *labels}
  link-1-client: {internal: true, labels: *labels}
  link-2-client: {internal: true, labels: *labels}
  link-3-client: {internal: true, labels: *labels}

volumes:
  consul: {labels: *labels}
  postgres: {labels: *labels}
  lock-1: {labels: *labels}
  lock-2: {labels: *labels}
  lock-3: {labels: *labels}
