# Three members in containers on one machine: docker compose --file examples/machines/compose.yaml up
# docs/guides/docker.md describes upgrades, backups and restores.
x-member: &member
  image: quorate:dev
  restart: unless-stopped
  # Must be longer than --stop-timeout.
  stop_grace_period: 20s
  # With client TLS, add --endpoints and --ca, and any required --cert and --key.
  healthcheck:
    test: ["CMD", "quorate", "health"]
    interval: 5s
    start_period: 1m
  environment:
    QUORATE_LISTEN_CLIENT: 0.0.0.0:2379
    QUORATE_LISTEN_PEER: 0.0.0.0:2380
    # A container keeps its host name across restarts, but not its IP address.
    QUORATE_ADVERTISE_CLIENT_URL: http://{{hostname}}:2379
    QUORATE_ADVERTISE_PEER: "{{hostname}}:2380"
    QUORATE_INITIAL_CLUSTER: m1=http://m1:2379,m2=http://m2:2379,m3=http://m3:2379

services:
  m1:
    <<: *member
    hostname: m1
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["m1:/data"]
  m2:
    <<: *member
    hostname: m2
    ports: ["127.0.0.1:2381:2379"]
    volumes: ["m2:/data"]
  m3:
    <<: *member
    hostname: m3
    ports: ["127.0.0.1:2383:2379"]
    volumes: ["m3:/data"]

volumes: { m1: {}, m2: {}, m3: {} }
