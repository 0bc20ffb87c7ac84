services:
  web:
    image: images/znuny
    restart: always
    ports: ["127.0.0.1:21680:80"]
    volumes: ["cache:/var/lib/otrs/tmp"]
    depends_on:
      db: {condition: service_healthy}
  daemon:
    image: images/znuny
    restart: always
    user: otrs
    command: ["znuny-daemon"]
    stop_grace_period: 40s
    volumes: ["cache:/var/lib/otrs/tmp"]
    depends_on:
      db: {condition: service_healthy}
      web: {condition: service_started}
      mail: {condition: service_started}
  db:
    image: images/postgres
    restart: always
    command: ["postgres", "-c", "jit=off"]
    environment: {POSTGRES_USER: znuny, POSTGRES_PASSWORD: znuny-db-pass, POSTGRES_DB: znuny}
    volumes:
      - db:/var/lib/postgresql/data
      - ./images/znuny.sql.gz:/docker-entrypoint-initdb.d/znuny.sql.gz:ro
    healthcheck:
      test: ["CMD", "pg_isready", "-h", "127.0.0.1", "-U", "znuny"]
      interval: 5s
      start_period: 120s
  mail:
    image: images/mailpit
    restart: always
    environment: {MP_DISABLE_VERSION_CHECK: "true", MP_SMTP_DISABLE_RDNS: "true"}
volumes: {cache: {}, db: {}}
