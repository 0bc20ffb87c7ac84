services:
  cromwell:
    image: images/cromwell
    restart: unless-stopped
    command: java -Dconfig.file=/etc/cromwell.conf -jar /opt/cromwell/share/cromwell/cromwell.jar server
    environment: {DATABASE_PASSWORD: cromwell-db-pass}
    volumes: ["./cromwell.conf:/etc/cromwell.conf:ro", "executions:/data"]
    ports: ["127.0.0.1:21890:8000"]
    depends_on:
      db: {condition: service_healthy}
  db:
    image: images/postgres
    restart: unless-stopped
    environment: {POSTGRES_USER: cromwell, POSTGRES_PASSWORD: cromwell-db-pass, POSTGRES_DB: cromwell}
    volumes: ["./lo.sql:/docker-entrypoint-initdb.d/lo.sql:ro", "db:/var/lib/postgresql/data"]
    healthcheck:
      test: ["CMD", "pg_isready", "-h", "127.0.0.1", "-U", "cromwell"]
      interval: 5s
      retries: 30
volumes: {db: {}, executions: {}}
