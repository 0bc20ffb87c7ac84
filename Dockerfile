# One image for every system: `node`, the thin binaries and `loadgen`. Built in stages, so that the image holds
# no compiler. The stage `duckdb` adds the DuckDB engine of the analytics system.
#
#   docker build --target node -t seedstorm .
#   docker build --target duckdb -t seedstorm-duckdb .
#   docker build --target storm -t seedstorm-storm .      campaigns, see docs/campaigns.md
#
# Base images are pinned to a version: what is built tomorrow is built with the same compiler.
ARG RUST_IMAGE=rust:1.100.1-slim-bookworm
ARG DEBIAN_IMAGE=debian:12.12-slim

FROM $RUST_IMAGE AS source
RUN apt-get update && apt-get install --yes --no-install-recommends g++ && rm -rf /var/lib/apt/lists/*
WORKDIR /source
COPY . .

FROM source AS build
RUN cargo build --release --locked -p server -p loadgen

FROM build AS build-duckdb
# This compiles DuckDB itself: half an hour on two processors. `duckdb` links a libduckdb.so that both base images have.
ARG DUCKDB_FEATURE=duckdb-bundled
# With the same packages as above, cargo chooses the same features for most crates, and does not compile those again.
RUN cargo build --release --locked -p server -p loadgen --features $DUCKDB_FEATURE \
    --bin node --bin distributed_analytics_system --bin worker

FROM source AS build-storm
RUN cargo build --release --locked -p storm --features sim --bin storm

FROM $DEBIAN_IMAGE AS base
# The same number in every build, for volumes keep their owner. It is written as a number below, so that an orchestrator
# can see that it is not root.
RUN useradd --system --uid 10001 --home-dir /data --no-create-home --shell /usr/sbin/nologin seedstorm \
    && mkdir --parents /data /raft/data /secret && chown seedstorm /data /raft/data /secret
USER 10001
WORKDIR /data
ENV RUST_LOG=info
# The peer port 9090 is for the other nodes' network: `docker run --publish-all` shall not publish it.
EXPOSE 8080 3000

FROM base AS duckdb
COPY --from=build-duckdb /source/target/release/node /usr/local/bin/
COPY --from=build-duckdb /source/target/release/distributed_analytics_system /source/target/release/worker /usr/local/bin/
HEALTHCHECK --start-period=30s CMD ["node", "alive"]
ENTRYPOINT ["node"]

FROM base AS storm
# The sources are not here to tell it.
ARG COMMIT=unknown
ENV SEEDSTORM_COMMIT=$COMMIT
COPY --from=build-storm /source/target/release/storm /usr/local/bin/
ENTRYPOINT ["storm"]

FROM base AS node
COPY --from=build /source/target/release/node /source/target/release/loadgen /usr/local/bin/
COPY --from=build /source/target/release/metricstream_server /usr/local/bin/
COPY --from=build /source/target/release/distributed_analytics_system /source/target/release/worker /usr/local/bin/
HEALTHCHECK --start-period=30s CMD ["node", "alive"]
ENTRYPOINT ["node"]
