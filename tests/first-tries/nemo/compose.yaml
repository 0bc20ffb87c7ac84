x-nemo: &nemo
  image: images/nemo
  environment:
    SECRET_KEY: only-for-this-test
    DATABASE_PASSWORD: nemo-db-pass
  volumes:
    - ./settings.py:/srv/settings.py:ro
    - ./prepare.py:/srv/prepare.py:ro
    - media:/media
services:
  prepare:
    <<: *nemo
    command: python prepare.py
    depends_on:
      db: {condition: service_healthy}
  web:
    <<: *nemo
    restart: unless-stopped
    command: python -m gunicorn --workers 3 --bind 0.0.0.0:8000 NEMO.wsgi:application
    ports: ["127.0.0.1:21930:8000"]
    depends_on:
      prepare: {condition: service_completed_successfully}
      ldap: {condition: service_started}
      mail: {condition: service_started}
  timer:
    <<: *nemo
    restart: unless-stopped
    command: sh -c "while sleep 60; do python -m django check_and_update_wait_list; done"
    depends_on:
      prepare: {condition: service_completed_successfully}
  db:
    image: images/postgres
    restart: unless-stopped
    environment: {POSTGRES_USER: nemo, POSTGRES_PASSWORD: nemo-db-pass, POSTGRES_DB: nemo}
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck:
      test: ["CMD", "pg_isready", "-h", "127.0.0.1", "-U", "nemo"]
      interval: 5s
      retries: 30
  ldap:
    image: images/slapd
    restart: unless-stopped
    command: sh -c "rm -rf /data/* && slapadd -f /etc/slapd.conf -l /etc/people.ldif && exec slapd -d 0 -f /etc/slapd.conf -h ldap://:1389"
    volumes: ["./slapd.conf:/etc/slapd.conf:ro", "./people.ldif:/etc/people.ldif:ro"]
  mail:
    image: images/mailpit
    restart: unless-stopped
    environment: {MP_DISABLE_VERSION_CHECK: "true", MP_SMTP_DISABLE_RDNS: "true"}
volumes: {db: {}, media: {}}
