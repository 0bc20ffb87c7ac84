# The system of seedstorm.toml on real processes, for the script that `seedstorm export case.toml` writes.
# Run `docker load --input images/NAME.tar` for each image first.
x-pretalx: &pretalx
  image: images/pretalx
  restart: unless-stopped
  volumes:
    - data:/data
    - ./pretalx.cfg:/etc/pretalx/pretalx.cfg:ro
  depends_on:
    db: {condition: service_healthy}
    redis: {condition: service_started}
    mail: {condition: service_started}
services:
  proxy:
    image: images/nginx
    restart: unless-stopped
    ports: ["127.0.0.1:21200:80"]
    volumes:
      - data:/data:ro
      - ./nginx.conf:/etc/nginx/nginx.conf:ro
    depends_on: [web]
  web:
    <<: *pretalx
    command: >-
      gunicorn pretalx.wsgi --name pretalx --workers 2 --max-requests 1200 --max-requests-jitter 50
      --log-level=info --bind=0.0.0.0:8345
    expose: ["8345"]
  worker:
    <<: *pretalx
    command: celery -A pretalx.celery_app worker -l info --concurrency 1
  cron:
    <<: *pretalx
    command: ["sh", "-c", "while sleep 600; do python -m pretalx runperiodic; done"]
  db:
    image: images/postgres
    restart: unless-stopped
    command: postgres -c jit=off
    environment: {POSTGRES_USER: pretalx, POSTGRES_PASSWORD: simulated-secret, POSTGRES_DB: pretalx}
    volumes:
      - db:/var/lib/postgresql/data
      - ./pretalx.sql.gz:/docker-entrypoint-initdb.d/pretalx.sql.gz:ro
    healthcheck:
      test: ["CMD", "pg_isready", "-h", "127.0.0.1", "-U", "pretalx"]
      interval: 5s
      retries: 30
  redis:
    image: images/redis
    restart: unless-stopped
    volumes: ["redis:/data"]
  mail:
    image: images/mailpit
    restart: unless-stopped
    environment: {MP_DISABLE_VERSION_CHECK: "true", MP_SMTP_DISABLE_RDNS: "true"}
volumes: {data: {}, db: {}, redis: {}}
