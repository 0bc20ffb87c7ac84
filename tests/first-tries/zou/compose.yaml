x-zou: &zou
  image: images/zou
  environment:
    DB_HOST: db
    DB_PASSWORD: zou-db-pass
    KV_HOST: redis
    SECRET_KEY: only-for-this-test-and-long-enough-to-sign
    ENABLE_JOB_QUEUE: "True"
    PREVIEW_FOLDER: /srv/previews
    TMP_DIR: /srv/tmp
    MAIL_SERVER: mail
    MAIL_PORT: "1025"
    MAIL_DEFAULT_SENDER: kitsu@example.com
    MAIL_CHECK_DELIVERABILITY: "False"
    IS_SELF_HOSTED: "False" # no telemetry
    ADMIN_PASSWORD: first-admin-pass
  volumes: ["previews:/srv/previews", "uploads:/srv/tmp"]
x-daemon: &daemon
  <<: *zou
  restart: unless-stopped
  depends_on:
    prepare: {condition: service_completed_successfully}
services:
  prepare:
    <<: *zou
    command: sh -c 'zou init-db && zou init-data && zou create-admin --password "$$ADMIN_PASSWORD" admin@example.com'
    depends_on:
      db: {condition: service_healthy}
      redis: {condition: service_healthy}
      mail: {condition: service_started}
  api:
    <<: *daemon
    command: gunicorn --workers 3 --worker-class gevent --bind 0.0.0.0:5000 zou.app:app
    expose: ["5000"]
  events:
    <<: *daemon
    command: >-
      gunicorn --workers 1 --worker-class geventwebsocket.gunicorn.workers.GeventWebSocketWorker
      --bind 0.0.0.0:5001 zou.event_stream:app
    expose: ["5001"]
  jobs:
    <<: *daemon
    command: rq worker -c zou.job_settings
  web:
    image: images/nginx
    restart: unless-stopped
    volumes: ["./nginx.conf:/etc/nginx/nginx.conf:ro"]
    ports: ["127.0.0.1:21940:80"]
    depends_on: [api, events]
  db:
    image: images/postgres
    restart: unless-stopped
    environment: {POSTGRES_PASSWORD: zou-db-pass, POSTGRES_DB: zoudb}
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck:
      test: ["CMD", "pg_isready", "-h", "127.0.0.1", "-U", "postgres"]
      interval: 5s
      retries: 30
  redis:
    image: images/redis
    restart: unless-stopped
    volumes: ["redis:/data"]
    healthcheck:
      test: ["CMD", "redis-cli", "ping"]
      interval: 5s
      retries: 30
  mail:
    image: images/mailpit
    restart: unless-stopped
    environment: {MP_DISABLE_VERSION_CHECK: "true", MP_SMTP_DISABLE_RDNS: "true"}
volumes: {db: {}, redis: {}, previews: {}, uploads: {}}
