# The system of seedstorm.toml on real processes, for the script that `seedstorm export case.toml` writes.
# Run `docker load --input images/NAME.tar` for each image first.
services:
  web:
    image: images/redmine
    restart: unless-stopped
    environment:
      REDMINE_DB_PASSWORD: simulated-secret
      SECRET_KEY_BASE: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa01
    ports: ["127.0.0.1:21310:3000"]
    depends_on:
      db: {condition: service_healthy}
  db:
    image: images/postgres
    restart: unless-stopped
    environment: {POSTGRES_PASSWORD: simulated-secret, POSTGRES_DB: redmine}
    volumes:
      - db:/var/lib/postgresql/data
      - ./redmine.sql.gz:/docker-entrypoint-initdb.d/redmine.sql.gz:ro
    healthcheck:
      test: ["CMD", "pg_isready", "-h", "127.0.0.1", "-U", "postgres"]
      interval: 5s
      retries: 30
volumes: {db: {}}
