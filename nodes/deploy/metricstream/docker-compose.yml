# MetricStream: three equal peers on ports 8080, 8081 and 8082.
#
#   docker-compose up
#   curl http://127.0.0.1:8080/metrics
#
# Ports are published on this machine only, which is why the development token is allowed.
name: metricstream

x-node: &node
  image: seedstorm
  # The service `secret` builds it: no registry has it.
  pull_policy: never
  environment:
    RUST_LOG: info
  networks: [metricstream]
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
    container_name: metricstream-node1
    command: run --role all --id 1 --profile metricstream --listen 0.0.0.0:8080 --peer-listen 0.0.0.0:9090
      --data /data --peers 1=node1:9090,2=node2:9090,3=node3:9090 --allow-dev-token --secret-file /secret/cluster
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["node1-data:/data", "secret:/secret:ro"]
  node2:
    <<: *node
    depends_on: *after
    container_name: metricstream-node2
    command: run --role all --id 2 --profile metricstream --listen 0.0.0.0:8080 --peer-listen 0.0.0.0:9090
      --data /data --peers 1=node1:9090,2=node2:9090,3=node3:9090 --allow-dev-token --secret-file /secret/cluster
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["node2-data:/data", "secret:/secret:ro"]
  node3:
    <<: *node
    depends_on: *after
    container_name: metricstream-node3
    command: run --role all --id 3 --profile metricstream --listen 0.0.0.0:8080 --peer-listen 0.0.0.0:9090
      --data /data --peers 1=node1:9090,2=node2:9090,3=node3:9090 --allow-dev-token --secret-file /secret/cluster
    ports: ["127.0.0.1:8082:8080"]
    volumes: ["node3-data:/data", "secret:/secret:ro"]

networks:
  metricstream:

volumes:
  secret:
  node1-data:
  node2-data:
  node3-data:
