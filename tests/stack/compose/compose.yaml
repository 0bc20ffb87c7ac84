name: notes

x-app: &app
  image: ${REGISTRY:-127.0.0.1:5000}/team/notes:${TAG:-1}
  env_file: app.env
  environment:
    DATABASE_URL: postgres://${POSTGRES_USER}:${POSTGRES_PASSWORD:?see .env}@db:5432/${POSTGRES_DB}?sslmode=disable
    PLANTED_BUG: ${PLANTED_BUG:-off}

services:
  web:
    <<: *app
    restart: unless-stopped
    ports:
      - "${WEB_PORT:-8000}:8080"
    depends_on: &prepared
      migrate:
        condition: service_completed_successfully
      redis:
        condition: service_healthy
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://localhost:8080/healthz"]
      interval: 10s
      timeout: 3s
      retries: 3

  worker:
    <<: *app
    command: worker
    restart: unless-stopped
    depends_on: *prepared

  migrate:
    <<: *app
    command: ["migrate"]
    restart: "no"
    depends_on:
      db:
        condition: service_healthy

  db:
    image: ${REGISTRY:-127.0.0.1:5000}/library/postgres:15
    command: postgres -c shared_buffers=16MB
    restart: unless-stopped
    environment:
      - POSTGRES_USER
      - POSTGRES_PASSWORD
      - POSTGRES_DB
    volumes:
      - db-data:/var/lib/postgresql/data
      - ./initdb:/docker-entrypoint-initdb.d:ro
    healthcheck:
      test: ["CMD-SHELL", "pg_isready -U $$POSTGRES_USER -d $$POSTGRES_DB"]
      interval: 10s
      timeout: 5s
      retries: 5

  redis:
    image: ${REGISTRY:-127.0.0.1:5000}/library/redis:7
    command: redis-server --appendonly yes
    restart: unless-stopped
    volumes:
      - redis-data:/data
    healthcheck:
      test: ["CMD", "redis-cli", "ping"]
      interval: 10s

volumes:
  db-data:
  redis-data:
