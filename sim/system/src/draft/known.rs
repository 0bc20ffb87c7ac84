//! Well-known images, which are not the application.

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Store(Store),
    /// It passes HTTP on to the application.
    Proxy,
    /// People look at it.
    Tool,
    /// It stands in for a provider of mail.
    MailCatcher,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Store {
    Postgres,
    Redis,
    Etcd,
    Nats,
    /// Its entry script first runs a server that only it can reach, and that passes a health check too.
    StartsTwice,
    Other,
}

/// A database, a cache or a broker.
pub(super) struct Server {
    pub(super) store: Store,
    /// The last parts of the names of its images.
    images: &'static str,
    /// Words of which its command has one. An image may also run the client.
    programs: &'static str,
    pub(super) port: u16,
    /// Where its images keep their data.
    pub(super) data: &'static str,
}

const fn server(
    store: Store,
    images: &'static str,
    programs: &'static str,
    port: u16,
    data: &'static str,
) -> Server {
    Server { store, images, programs, port, data }
}

const SERVERS: &[Server] = &[
    server(
        Store::Postgres,
        "postgres postgresql postgis timescaledb pgvector",
        "postgres",
        5432,
        "/var/lib/postgresql",
    ),
    server(Store::Redis, "redis valkey redis-stack-server", "redis-server valkey-server", 6379, "/data"),
    server(Store::Etcd, "etcd", "etcd", 2379, "/etcd-data"),
    server(Store::Nats, "nats", "nats-server", 4222, "/data"),
    server(
        Store::StartsTwice,
        "mysql mysql-server mariadb percona",
        "mysqld mariadbd",
        3306,
        "/var/lib/mysql",
    ),
    server(Store::StartsTwice, "mongo mongodb", "mongod", 27017, "/data/db"),
    server(Store::Other, "memcached", "memcached", 11211, "/data"),
    server(Store::Other, "rabbitmq", "rabbitmq-server", 5672, "/var/lib/rabbitmq"),
    server(Store::Other, "kafka cp-kafka redpanda", "redpanda", 9092, "/var/lib/kafka"),
    server(Store::Other, "zookeeper cp-zookeeper", "zkServer.sh", 2181, "/data"),
    server(Store::Other, "elasticsearch opensearch", "elasticsearch", 9200, "/usr/share/elasticsearch/data"),
    server(Store::Other, "clickhouse clickhouse-server", "clickhouse-server", 8123, "/var/lib/clickhouse"),
    server(Store::Other, "cassandra scylla", "cassandra", 9042, "/var/lib/cassandra"),
    server(Store::Other, "influxdb", "influxd", 8086, "/var/lib/influxdb2"),
    server(Store::Other, "minio", "minio server", 9000, "/data"),
];
const PROXIES: &str = "nginx nginx-unprivileged openresty httpd caddy traefik haproxy envoy varnish";
const MAIL_CATCHERS: &str = "mailhog mailpit mailcatcher maildev smtp4dev inbucket mailcrab";
const TOOLS: &str = "adminer phpmyadmin pgadmin4 pgweb mongo-express redisinsight redis-commander kafka-ui kibana \
    grafana prometheus alertmanager loki jaeger all-in-one zipkin flower \
    portainer-ce pgbouncer swagger-ui logstash";

fn has(list: &str, word: &str) -> bool {
    list.split(' ').any(|known| known == word)
}

/// Without registry, owner and tag.
pub(super) fn short_name(image: &str) -> &str {
    let name = image.split('@').next().unwrap_or_default().rsplit('/').next().unwrap_or_default();
    name.split(':').next().unwrap_or_default()
}

/// `words` are those that the Compose file gives it.
pub(super) fn server_of(image: &str, words: &[String]) -> Option<&'static Server> {
    let first = words.first().map_or("-", |word| word.rsplit('/').next().unwrap_or_default());
    let are_arguments = first.starts_with('-') || first.ends_with(".conf");
    let runs = |server: &Server| {
        // In a script, the name of the program may as well be that of a user or a host.
        let lines = words.iter().flat_map(|word| word.split([';', '&', '\n']));
        let programs =
            lines.filter_map(|line| line.split_whitespace().find(|it| *it != "exec" && !it.ends_with(".sh")));
        let is_wrapped = first.ends_with("sh");
        programs.take(if is_wrapped { usize::MAX } else { 1 }).any(|it| has(server.programs, short_name(it)))
    };
    let by_image = SERVERS.iter().find(|it| has(it.images, short_name(image)) && (are_arguments || runs(it)));
    by_image.or_else(|| SERVERS.iter().find(|it| it.programs.split(' ').next() == Some(first)))
}

pub(super) fn role_of(image: &str, server: Option<&Server>) -> Option<Role> {
    match short_name(image) {
        _ if server.is_some() => server.map(|server| Role::Store(server.store)),
        name if has(PROXIES, name) => Some(Role::Proxy),
        name if has(MAIL_CATCHERS, name) => Some(Role::MailCatcher),
        name if has(TOOLS, name) || name.ends_with("exporter") => Some(Role::Tool),
        _ => None,
    }
}
