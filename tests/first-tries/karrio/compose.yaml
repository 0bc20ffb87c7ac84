x-karrio: &karrio
  image: images/karrio
  environment:
    DEBUG_MODE: "False"
    DETACHED_WORKER: "True"
    ENABLE_ALL_PLUGINS_BY_DEFAULT: "True"
    SECRET_KEY: only-for-this-test-only-for-this-test
    DATABASE_ENGINE: postgresql
    DATABASE_HOST: db
    DATABASE_PORT: "5432"
    DATABASE_NAME: karrio
    DATABASE_USERNAME: karrio
    DATABASE_PASSWORD: karrio-db-pass
    REDIS_HOST: redis
    REDIS_PORT: "6379"
    EMAIL_HOST: localhost
    WORK_DIR: /karrio
    LOG_DIR: /karrio
    WORKER_DB_DIR: /karrio
    STATIC_ROOT_DIR: /karrio/static
services:
  migrate:
    <<: *karrio
    command: karrio migrate
    depends_on:
      db: {condition: service_healthy}
      redis: {condition: service_started}
  accounts:
    <<: *karrio
    command:
      - karrio
      - shell
      - --command
      - "for name in ('alice', 'bob'): User.objects.create_user(email=name + '@example.com', password='Parcel-post-4711')"
    depends_on:
      migrate: {condition: service_completed_successfully}
  api:
    <<: *karrio
    restart: unless-stopped
    command: gunicorn --workers 2 --timeout 120 --bind 0.0.0.0:5002 karrio.server.wsgi:application
    ports: ["127.0.0.1:21950:5002"]
    depends_on:
      accounts: {condition: service_completed_successfully}
  worker:
    <<: *karrio
    restart: unless-stopped
    command: karrio run_huey --workers 2
    depends_on:
      migrate: {condition: service_completed_successfully}
  db:
    image: images/postgres
    restart: unless-stopped
    environment: {POSTGRES_USER: karrio, POSTGRES_PASSWORD: karrio-db-pass, POSTGRES_DB: karrio}
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck:
      test: ["CMD", "pg_isready", "-h", "127.0.0.1", "-U", "karrio"]
      interval: 5s
      retries: 30
  redis:
    image: images/redis
    restart: unless-stopped
    volumes: ["redis:/data"]
  shop:
    image: images/karrio
    restart: unless-stopped
    command: python /srv/shop.py
    volumes: ["./shop.py:/srv/shop.py:ro"]
    expose: ["8080"]
    networks: {default: {aliases: [shop.test]}}
volumes: {db: {}, redis: {}}
