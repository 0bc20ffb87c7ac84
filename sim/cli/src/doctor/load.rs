//! Can this host generate load? Connections, processors, the pacer's priority and certificates.

use super::cgroup::{self, Quota};
use super::finding::Finding;
use super::program::printable;
use std::fs;

/// The most connections that `seedstorm load` opens to a target without `--users`.
const CONNECTIONS: u64 = 2_000;
/// The engine budgets two files for each connection, and keeps 256 for everything else.
const FILES_NEEDED: u64 = 2 * CONNECTIONS + 256;
/// A closed connection keeps its port for a minute, so leave room to replace each one once.
const PORTS_NEEDED: u64 = 2 * CONNECTIONS;

/// What was measured. `None` where this system does not tell.
pub(super) struct Facts {
    /// After raising the soft limit, as the engine does; `u64::MAX` for no limit.
    open_files: Option<u64>,
    /// The first and the last ephemeral port.
    ports: Option<(u16, u16)>,
    /// Those that the process may be scheduled on, whatever its quota.
    processors: Option<usize>,
    quota: Option<Quota>,
    real_time: Option<bool>,
    certificates: usize,
    /// Why some certificates could not be loaded.
    certificate_error: Option<String>,
}

impl Facts {
    pub(super) fn measure() -> Self {
        let ports = fs::read_to_string("/proc/sys/net/ipv4/ip_local_port_range");
        let certificates = rustls_native_certs::load_native_certs();
        Self {
            open_files: seedstorm_load::os::raise_open_files(),
            ports: ports.ok().as_deref().and_then(parse_port_range),
            processors: count_processors(),
            quota: cgroup::quota(|path| fs::read_to_string(path).ok()),
            real_time: try_real_time(),
            certificates: certificates.certs.len(),
            certificate_error: certificates.errors.first().map(|error| printable(&error.to_string())),
        }
    }

    pub(super) fn findings(&self) -> Vec<Finding> {
        vec![
            open_files(self.open_files),
            ports(self.ports),
            processors(self.processors),
            cpu_quota(self.quota, self.processors),
            pacer_priority(self.real_time),
            certificates(self.certificates, self.certificate_error.as_deref()),
        ]
    }
}

fn parse_port_range(text: &str) -> Option<(u16, u16)> {
    let mut ports = text.split_whitespace().map(|word| word.parse().ok());
    Some((ports.next()??, ports.next()??))
}

fn count_processors() -> Option<usize> {
    #[cfg(target_os = "linux")]
    if let Ok(allowed) = rustix::thread::sched_getaffinity(None) {
        return usize::try_from(allowed.count()).ok();
    }
    std::thread::available_parallelism().ok().map(usize::from)
}

/// Asks for the pacer's priority on a thread that ends at once. Limits, capabilities and cgroups all have a say, so
/// only trying tells.
#[cfg(unix)]
fn try_real_time() -> Option<bool> {
    use thread_priority::{RealtimeThreadSchedulePolicy, ThreadPriority, ThreadSchedulePolicy};
    let ask = || {
        let fifo = ThreadSchedulePolicy::Realtime(RealtimeThreadSchedulePolicy::Fifo);
        let thread = thread_priority::thread_native_id();
        thread_priority::set_thread_priority_and_policy(thread, ThreadPriority::Min, fifo).is_ok()
    };
    std::thread::Builder::new().spawn(ask).ok()?.join().ok()
}

#[cfg(not(unix))]
fn try_real_time() -> Option<bool> {
    None
}

fn open_files(limit: Option<u64>) -> Finding {
    const CHECK: &str = "open-files";
    match limit {
        None => Finding::skip(CHECK, "the limit cannot be read on this system"),
        Some(u64::MAX) => Finding::ok(CHECK, "no limit"),
        Some(limit @ FILES_NEEDED..) => Finding::ok(CHECK, format!("up to {limit}")),
        Some(limit) => Finding::warn(
            CHECK,
            format!("up to {limit}: too few for {CONNECTIONS} requests in flight"),
            format!(
                "raise the hard limit to {FILES_NEEDED} or more: `nofile` in /etc/security/limits.conf,\n\
                 `LimitNOFILE=` in a systemd unit, or `docker run --ulimit nofile=65536`"
            ),
        ),
    }
}

fn ports(range: Option<(u16, u16)>) -> Finding {
    const CHECK: &str = "ephemeral-ports";
    let Some((first, last)) = range else {
        return Finding::skip(CHECK, "cannot read /proc/sys/net/ipv4/ip_local_port_range");
    };
    let count = u64::from(last.saturating_sub(first)) + 1;
    let detail = format!("{count} ({first} to {last})");
    if count >= PORTS_NEEDED {
        return Finding::ok(CHECK, detail);
    }
    let detail = format!("{detail}: connecting fails once all are in use or in TIME_WAIT");
    Finding::warn(CHECK, detail, "sudo sysctl -w net.ipv4.ip_local_port_range='32768 60999'")
}

fn processors(count: Option<usize>) -> Finding {
    const CHECK: &str = "processors";
    match count {
        None => Finding::skip(CHECK, "they cannot be counted on this system"),
        Some(count @ 2..) => Finding::ok(CHECK, count.to_string()),
        Some(count) => Finding::warn(
            CHECK,
            format!("{count}: the pacer shares it with the threads that send requests"),
            "use two or more; `taskset` and `docker run --cpuset-cpus` restrict them",
        ),
    }
}

fn cpu_quota(quota: Option<Quota>, processors: Option<usize>) -> Finding {
    const CHECK: &str = "cpu-quota";
    match quota {
        None => Finding::skip(CHECK, "the cgroup of this process is not visible"),
        Some(Quota::Unlimited) => Finding::ok(CHECK, "none"),
        Some(Quota::Cpus(cpus)) if processors.is_some_and(|count| cpus >= count as f64) => {
            Finding::ok(CHECK, format!("{cpus:.2} CPUs, which covers every processor"))
        }
        Some(Quota::Cpus(cpus)) => Finding::warn(
            CHECK,
            format!("{cpus:.2} CPUs: a throttled generator sends late, and its results are INVALID"),
            "remove the limit: `limits.cpu` in Kubernetes, `docker run --cpus`,\n\
             or `CPUQuota=` in a systemd unit",
        ),
    }
}

fn pacer_priority(real_time: Option<bool>) -> Finding {
    const CHECK: &str = "pacer-priority";
    match real_time {
        None => Finding::skip(CHECK, "real-time priority cannot be requested on this system"),
        Some(true) => Finding::ok(CHECK, "real-time (SCHED_FIFO) is allowed"),
        Some(false) => Finding::warn(
            CHECK,
            "real-time is refused: requests go out late when all processors are busy",
            "set `rtprio` to 1 or more in /etc/security/limits.conf, `LimitRTPRIO=1`\n\
             in a systemd unit, or use `docker run --cap-add SYS_NICE`",
        ),
    }
}

fn certificates(count: usize, error: Option<&str>) -> Finding {
    const CHECK: &str = "ca-certificates";
    const FIX: &str = "install the package ca-certificates, or point SSL_CERT_FILE at a PEM file;\n\
                       SSL_CERT_FILE and SSL_CERT_DIR replace the system's certificates";
    let reason = error.map(|error| format!(" ({error})")).unwrap_or_default();
    match (count, error) {
        (0, _) => Finding::warn(CHECK, format!("none found{reason}: https needs --insecure"), FIX),
        (_, Some(_)) => Finding::warn(CHECK, format!("{count} loaded, but not all{reason}"), FIX),
        (_, None) => Finding::ok(CHECK, format!("{count} loaded for https")),
    }
}

#[cfg(test)]
mod tests {
    use super::super::finding::Status;
    use super::*;

    #[test]
    fn open_files_must_cover_the_default_connections() {
        open_files(Some(4_255)).assert(Status::Warn, "hard limit to 4256");
        open_files(Some(4_256)).assert(Status::Ok, "4256");
        open_files(Some(u64::MAX)).assert(Status::Ok, "no limit");
        open_files(None).assert(Status::Skip, "cannot be read");
    }

    #[test]
    fn a_port_range_includes_both_ends() {
        ports(parse_port_range("32768\t60999\n")).assert(Status::Ok, "28232 (32768 to 60999)");
        ports(Some((1_001, 5_000))).assert(Status::Ok, "4000");
        ports(Some((1_002, 5_000))).assert(Status::Warn, "sysctl");
        ports(parse_port_range("32768")).assert(Status::Skip, "cannot read");
    }

    #[test]
    fn one_processor_is_a_limit() {
        processors(Some(1)).assert(Status::Warn, "two or more");
        processors(Some(2)).assert(Status::Ok, "2");
        processors(None).assert(Status::Skip, "cannot be counted");
    }

    #[test]
    fn a_quota_matters_when_it_is_less_than_the_processors() {
        cpu_quota(Some(Quota::Cpus(4.0)), Some(64)).assert(Status::Warn, "4.00 CPUs");
        cpu_quota(Some(Quota::Cpus(4.0)), None).assert(Status::Warn, "limits.cpu");
        cpu_quota(Some(Quota::Cpus(4.0)), Some(4)).assert(Status::Ok, "every processor");
        cpu_quota(Some(Quota::Unlimited), Some(4)).assert(Status::Ok, "none");
        cpu_quota(None, Some(4)).assert(Status::Skip, "not visible");
    }

    #[test]
    fn a_refused_priority_is_a_limit() {
        pacer_priority(Some(true)).assert(Status::Ok, "allowed");
        pacer_priority(Some(false)).assert(Status::Warn, "rtprio");
        pacer_priority(None).assert(Status::Skip, "cannot be requested");
    }

    #[test]
    fn missing_certificates_limit_only_https() {
        certificates(140, None).assert(Status::Ok, "140");
        certificates(0, None).assert(Status::Warn, "none found: https");
        certificates(0, Some("no a.pem")).assert(Status::Warn, "none found (no a.pem)");
        certificates(3, Some("no a.pem")).assert(Status::Warn, "3 loaded, but not all (no a.pem)");
    }
}
