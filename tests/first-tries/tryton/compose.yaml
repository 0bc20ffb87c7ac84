x-tryton: &tryton
  image: images/tryton
  restart: unless-stopped
  environment:
    TRYTOND_DATABASE_URI: postgresql://tryton:tryton-db-pass@db:5432/
    TRYTOND_DATABASE_NAMES: tryton
  volumes:
    - files:/var/lib/trytond
  depends_on:
    db: {condition: service_healthy}
services:
  web:
    <<: *tryton
    command: gunicorn --preload --workers 3 --bind 0.0.0.0:8000 trytond.application:app
    ports: ["127.0.0.1:21410:8000"]
  worker:
    <<: *tryton
    command: trytond-worker -d tryton
  cron:
    <<: *tryton
    command: trytond-cron -d tryton
  db:
    image: images/postgres
    restart: unless-stopped
    command: postgres -c jit=off
    environment: {POSTGRES_USER: tryton, POSTGRES_PASSWORD: tryton-db-pass, POSTGRES_DB: tryton}
    volumes:
      - db:/var/lib/postgresql/data
      - ./tryton.sql.gz:/docker-entrypoint-initdb.d/tryton.sql.gz:ro
    healthcheck:
      test: ["CMD", "pg_isready", "-h", "127.0.0.1", "-U", "tryton"]
      interval: 5s
      retries: 60
volumes: {files: {}, db: {}}
