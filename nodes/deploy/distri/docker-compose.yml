# Distri: three nodes; the byte protocol on ports 3000 to 3002, HTTP on 8080 to 8082.
#
#   docker-compose up
#   curl http://127.0.0.1:8080/distri/AddDocument/users -d '{"name":"Ada"}'
#   cargo run --example distri -- --mode client --report
#
# Ports are published on this machine only, which is why the development token is allowed.
name: distri

x-node: &node
  image: seedstorm
  # The service `secret` builds it: no registry has it.
  pull_policy: never
  environment:
    RUST_LOG: info
  networks: [distri]
  restart: unless-stopped
  # Nodes write to their volumes only, and need no privileges.
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-after: &after
  secret: { condition: service_completed_successfully }

services:
  # Makes the secret by which the nodes know each other, once.
  secret:
    <<: *node
    # Only here: services that build one tag at once can fail with "image already exists".
    build:
      context: ../../..
      target: node
    pull_policy: build
    command: secret /secret/cluster
    restart: "no"
    volumes: ["secret:/secret"]
  node1:
    <<: *node
    depends_on: *after
    container_name: distri-node1
    command: run --role all --id 1 --profile distri --listen 0.0.0.0:8080 --peer-listen 0.0.0.0:9090
      --data /data --peers 1=node1:9090,2=node2:9090,3=node3:9090 --allow-dev-token --secret-file /secret/cluster
    ports: ["127.0.0.1:3000:3000", "127.0.0.1:8080:8080"]
    volumes: ["node1-data:/data", "secret:/secret:ro"]
  node2:
    <<: *node
    depends_on: *after
    container_name: distri-node2
    command: run --role all --id 2 --profile distri --listen 0.0.0.0:8080 --peer-listen 0.0.0.0:9090
      --data /data --peers 1=node1:9090,2=node2:9090,3=node3:9090 --allow-dev-token --secret-file /secret/cluster
    ports: ["127.0.0.1:3001:3000", "127.0.0.1:8081:8080"]
    volumes: ["node2-data:/data", "secret:/secret:ro"]
  node3:
    <<: *node
    depends_on: *after
    container_name: distri-node3
    command: run --role all --id 3 --profile distri --listen 0.0.0.0:8080 --peer-listen 0.0.0.0:9090
      --data /data --peers 1=node1:9090,2=node2:9090,3=node3:9090 --allow-dev-token --secret-file /secret/cluster
    ports: ["127.0.0.1:3002:3000", "127.0.0.1:8082:8080"]
    volumes: ["node3-data:/data", "secret:/secret:ro"]

networks:
  distri:

volumes:
  secret:
  node1-data:
  node2-data:
  node3-data:
