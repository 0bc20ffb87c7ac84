x-web: &web
  image: images/mailman
  environment:
    SECRET_KEY: only-for-this-test
    DATABASE_PASSWORD: mailman-db-pass
  volumes:
    - ./settings.py:/srv/settings.py:ro
    - ./urls.py:/srv/urls.py:ro
    - ./prepare.py:/srv/prepare.py:ro
services:
  core:
    image: images/mailman
    restart: unless-stopped
    command: master --force
    environment: {MAILMAN_CONFIG_FILE: /srv/mailman.cfg}
    volumes: ["./mailman.cfg:/srv/mailman.cfg:ro", "core:/var/lib/mailman"]
    healthcheck:
      test: ["CMD", "bash", "-c", "echo -n >/dev/tcp/127.0.0.1/8001"]
      interval: 5s
      retries: 30
    depends_on:
      db: {condition: service_healthy}
      mail: {condition: service_started}
  prepare:
    <<: *web
    command: python prepare.py
    depends_on:
      core: {condition: service_healthy}
  web:
    <<: *web
    restart: unless-stopped
    command: python -m gunicorn --workers 2 --bind 0.0.0.0:8000 "django.core.wsgi:get_wsgi_application()"
    ports: ["127.0.0.1:21930:8000"]
    depends_on:
      prepare: {condition: service_completed_successfully}
  db:
    image: images/postgres
    restart: unless-stopped
    environment: {POSTGRES_USER: mailman, POSTGRES_PASSWORD: mailman-db-pass, POSTGRES_DB: mailman}
    volumes: ["db:/var/lib/postgresql/data", "./databases.sql:/docker-entrypoint-initdb.d/databases.sql:ro"]
    healthcheck:
      test: ["CMD", "pg_isready", "-h", "127.0.0.1", "-U", "mailman"]
      interval: 5s
      retries: 30
  mail:
    image: images/mailpit
    restart: unless-stopped
    environment: {MP_DISABLE_VERSION_CHECK: "true", MP_SMTP_DISABLE_RDNS: "true"}
    ports: ["127.0.0.1:21931:8025"]
volumes: {db: {}, core: {}}
