x-medusa: &medusa
  image: images/medusa
  volumes:
    - ./medusa-config.js:/srv/medusa-config.js:ro
    - static:/srv/static
x-environment: &environment
  DATABASE_URL: postgres://medusa:medusa-db-pass@db/medusa?sslmode=disable
  REDIS_URL: redis://redis:6379
  JWT_SECRET: only-for-this-test-jwt
  COOKIE_SECRET: only-for-this-test-cookie
services:
  prepare:
    <<: *medusa
    environment:
      <<: *environment
      MEDUSA_WORKER_MODE: server
    command: sh -c "medusa db:migrate && medusa user --email admin@example.com --password shop-keeper-pass"
    depends_on:
      db: {condition: service_healthy}
      redis: {condition: service_started}
  server:
    <<: *medusa
    restart: unless-stopped
    environment:
      <<: *environment
      MEDUSA_WORKER_MODE: server
    command: medusa start
    ports: ["127.0.0.1:21940:9000"]
    depends_on:
      prepare: {condition: service_completed_successfully}
  worker:
    <<: *medusa
    restart: unless-stopped
    environment:
      <<: *environment
      MEDUSA_WORKER_MODE: worker
    command: medusa start
    depends_on:
      prepare: {condition: service_completed_successfully}
  db:
    image: images/postgres
    restart: unless-stopped
    command: postgres -c jit=off # this image has no LLVM
    environment: {POSTGRES_USER: medusa, POSTGRES_PASSWORD: medusa-db-pass, POSTGRES_DB: medusa}
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck:
      test: ["CMD", "pg_isready", "-h", "127.0.0.1", "-U", "medusa"]
      interval: 5s
      retries: 30
  redis:
    image: images/redis
    restart: unless-stopped
    volumes: ["redis:/data"]
volumes: {db: {}, redis: {}, static: {}}
