x-juntagrico: &juntagrico
  image: images/juntagrico
  environment:
    SECRET_KEY: only-for-this-test
    DATABASE_PASSWORD: juntagrico-db-pass
  volumes:
    - ./settings.py:/srv/settings.py:ro
    - ./urls.py:/srv/urls.py:ro
    - ./prepare.py:/srv/prepare.py:ro
services:
  prepare:
    <<: *juntagrico
    command: python prepare.py
    depends_on:
      db: {condition: service_healthy}
      mail: {condition: service_started}
  web:
    <<: *juntagrico
    restart: unless-stopped
    command: python -m gunicorn --workers 2 --bind 0.0.0.0:8000 "django.core.wsgi:get_wsgi_application()"
    ports: ["127.0.0.1:21870:8000"]
    depends_on:
      prepare: {condition: service_completed_successfully}
  db:
    image: images/postgres
    restart: unless-stopped
    environment: {POSTGRES_USER: juntagrico, POSTGRES_PASSWORD: juntagrico-db-pass, POSTGRES_DB: juntagrico}
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck:
      test: ["CMD", "pg_isready", "-h", "127.0.0.1", "-U", "juntagrico"]
      interval: 5s
      retries: 30
  mail:
    image: images/mailpit
    restart: unless-stopped
    environment: {MP_DISABLE_VERSION_CHECK: "true", MP_SMTP_DISABLE_RDNS: "true"}
volumes: {db: {}}
