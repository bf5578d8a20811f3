# Three nodes, two workers and an emulated platform, on one machine:
#   docker compose -f deploy/compose.yaml up
#   curl 127.0.0.1:8080/_report     the calls that the platform has refused: none
# The first node serves programs on this machine at 127.0.0.1:7878.
x-node: &node
  image: turnstile-lab
  # The workers and the platform are commands of the lab.
  build: {context: .., dockerfile: deploy/Dockerfile, args: {COMMANDS: cli}}
  read_only: true
  environment: &settings
    TURNSTILE_MEMORY: "true"
    TURNSTILE_LISTEN: 0.0.0.0:7878
    TURNSTILE_PEER_LISTEN: 0.0.0.0:7978
    TURNSTILE_PEERS: node-1:7978,node-2:7978,node-3:7978
    TURNSTILE_EXPECT: "3"
    TURNSTILE_COLD_START_HOLD: 0s
    # Only the containers of this network reach the ports.
    TURNSTILE_INSECURE: "true"

configs:
  platforms:
    content: |
      [[connection]]
      platform = "slack"
      connection = "acme"
      path = "load"
      limits = [{ requests = 20, window_seconds = 1 }]

services:
  node-1:
    <<: *node
    ports: ["127.0.0.1:7878:7878"]
  node-2: *node
  node-3: *node
  platform:
    # Not read-only: Compose copies the config into the container.
    image: turnstile-lab
    # It ends with its standard input.
    stdin_open: true
    ports: ["127.0.0.1:8080:8080"]
    configs: [{source: platforms, target: /platforms.toml}]
    command: [platform, --limits, /platforms.toml, --listen, "0.0.0.0:8080"]
  worker:
    image: turnstile-lab
    read_only: true
    depends_on: [node-1, node-2, node-3, platform]
    restart: unless-stopped
    environment:
      TURNSTILE_NODES: node-1:7878,node-2:7878,node-3:7878
    command: [load, --platform, slack, --connection, acme, --limit, 20/1s, --seconds, 60m,
              --call, "platform:8080"]
    deploy: {replicas: 2}
