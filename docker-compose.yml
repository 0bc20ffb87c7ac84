# The unified cluster: one control node and three workers, every system on the same API.
#
#   docker-compose up
#   curl http://127.0.0.1:8080/readyz
#
# Ports are published on this machine only, which is why the development token is allowed.
name: seedstorm

x-node: &node
  image: seedstorm
  # The service `secret` builds it: no registry has it.
  pull_policy: never
  environment:
    RUST_LOG: info
  networks: [seedstorm]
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
      context: .
      target: node
    pull_policy: build
    command: secret /secret/cluster
    restart: "no"
    volumes: ["secret:/secret"]
  control:
    <<: *node
    depends_on: *after
    command: run --role control --id 1 --listen 0.0.0.0:8080 --peer-listen 0.0.0.0:9090 --data /data
      --peers 1=control:9090,2=worker1:9090,3=worker2:9090,4=worker3:9090 --allow-dev-token --secret-file /secret/cluster
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["control-data:/data", "secret:/secret:ro"]
  worker1:
    <<: *node
    depends_on: *after
    command: run --role worker --id 2 --listen 0.0.0.0:8080 --peer-listen 0.0.0.0:9090 --data /data
      --peers 1=control:9090,2=worker1:9090,3=worker2:9090,4=worker3:9090 --allow-dev-token --secret-file /secret/cluster
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["worker1-data:/data", "secret:/secret:ro"]
  worker2:
    <<: *node
    depends_on: *after
    command: run --role worker --id 3 --listen 0.0.0.0:8080 --peer-listen 0.0.0.0:9090 --data /data
      --peers 1=control:9090,2=worker1:9090,3=worker2:9090,4=worker3:9090 --allow-dev-token --secret-file /secret/cluster
    ports: ["127.0.0.1:8082:8080"]
    volumes: ["worker2-data:/data", "secret:/secret:ro"]
  worker3:
    <<: *node
    depends_on: *after
    command: run --role worker --id 4 --listen 0.0.0.0:8080 --peer-listen 0.0.0.0:9090 --data /data
      --peers 1=control:9090,2=worker1:9090,3=worker2:9090,4=worker3:9090 --allow-dev-token --secret-file /secret/cluster
    ports: ["127.0.0.1:8083:8080"]
    volumes: ["worker3-data:/data", "secret:/secret:ro"]

networks:
  seedstorm:

volumes:
  secret:
  control-data:
  worker1-data:
  worker2-data:
  worker3-data:
