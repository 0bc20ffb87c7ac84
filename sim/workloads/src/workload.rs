//! The table `[workload]`, validated and with its defaults filled in.

use crate::defaults;
use crate::listed::Listed;
use crate::protocol::Settings;
use crate::request::{Scope, Step, steps};
use crate::spec::{Kind, Mistake, Protocol, RequestSpec, TlsSpec, WorkloadSpec, unknown};
use check::workload::{Checker, Model};
use seedstorm_load::Script;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Placeholders that every request has, and those that depend on it.
const CONSTANTS: [&str; 5] = ["client", "keys", "replicas", "reply", "ttl"];
const ARGUMENTS: [&str; 7] = ["key", "value", "old", "from", "to", "amount", "txn"];

/// A workload that is ready to run. With the user's own client it has no requests.
pub struct Workload {
    /// What it does.
    pub kind: Kind,
    /// How its history is checked; `None` if only its success counts.
    pub checker: Option<Checker>,
    /// How many clients run at once.
    pub clients: u8,
    /// Operations a second at most, of all of them together.
    pub rate: u32,
    /// How soon it must be served again.
    pub max_outage: Option<Duration>,
    /// How long an operation may take.
    pub max_latency: Option<Duration>,
    /// Among the workloads of its file, from 0.
    pub(crate) place: u8,
    pub(crate) is_rate_chosen: bool,
    pub(crate) keys: u64,
    pub(crate) settings: Settings,
    pub(crate) requests: BTreeMap<String, Vec<Step>>,
    /// The `requests` of an availability workload.
    pub(crate) listed: Vec<Listed>,
    /// The placeholders, with the values that they begin with.
    pub(crate) values: BTreeMap<String, String>,
    /// Its load scenario, and what the requests of that call every machine.
    pub(crate) script: Option<Script>,
    pub(crate) host_header: Option<String>,
    pub(crate) ports: Vec<crate::flows::Port>,
    /// Those of a flows workload. Each is one of `listed`.
    pub(crate) flow: Vec<seedstorm_load::walk::Step>,
    pub(crate) files: Vec<PathBuf>,
}

/// A request's key, the placeholders that it must use, and those that it may. One with `?` before it is optional.
type Signature = (&'static str, &'static [&'static str], &'static [&'static str]);

impl Kind {
    fn model(self) -> Option<Model> {
        Some(match self {
            Kind::Register => Model::CasRegister,
            Kind::Set => Model::Set,
            Kind::Counter => Model::Counter,
            Kind::Queue => Model::TotalQueue,
            Kind::Mutex => Model::Mutex,
            Kind::Bank => Model::Bank,
            Kind::ListAppend => Model::ListAppend,
            Kind::RwRegister => Model::RwRegister,
            Kind::Watch => Model::Watch,
            Kind::Lease => Model::Lease,
            Kind::Availability | Kind::Flows | Kind::Driver => return None,
        })
    }

    fn signatures(self, has_txn: bool) -> Vec<Signature> {
        const VALUE: &[&str] = &["value"];
        const KEY: &[&str] = &["key"];
        const READ: Signature = ("read", &[], &[]);
        let in_steps = |write| -> Vec<Signature> {
            vec![
                (write, &["key", "value"], &[]),
                ("read", KEY, &[]),
                ("?begin", &[], &[]),
                ("?commit", &[], &[]),
            ]
        };
        let own: Vec<Signature> = match self {
            Kind::Register => {
                vec![("write", VALUE, KEY), ("read", &[], KEY), ("?cas", &["old", "value"], KEY)]
            }
            Kind::Set => vec![("add", VALUE, &[]), READ],
            Kind::Counter => vec![("add", &[], VALUE), READ],
            Kind::Queue => vec![("enqueue", VALUE, &[]), ("dequeue", &[], &[])],
            Kind::Mutex => vec![("acquire", &[], VALUE), ("release", &[], VALUE)],
            Kind::Bank => vec![("transfer", &["from", "to"], &["amount", "value"]), READ],
            Kind::ListAppend | Kind::RwRegister if has_txn => vec![("txn", &["txn"], &[])],
            Kind::ListAppend => in_steps("append"),
            Kind::RwRegister => in_steps("write"),
            Kind::Watch => vec![("write", VALUE, &[]), ("watch", &[], &[])],
            Kind::Lease => vec![("grant", &[], VALUE), ("renew", &[], VALUE), ("?read", &[], VALUE)],
            Kind::Availability | Kind::Flows => vec![("?read", &[], &[])],
            Kind::Driver => Vec::new(),
        };
        [own, vec![("?setup", &[], &[]), ("?background", &[], &[])]].concat()
    }
}

// Programs count on these, which the trait objects inside would take away. A workload never changes once it is made.
impl std::panic::UnwindSafe for Workload {}
impl std::panic::RefUnwindSafe for Workload {}

impl Workload {
    /// Validates a table.
    ///
    /// # Errors
    /// The first mistake in it.
    pub fn new(spec: &WorkloadSpec) -> Result<Self, Mistake> {
        Self::at_place(spec, 0, Path::new(""))
    }

    /// The same for one of up to 26 that run at once, counted from 0. Their default requests have data of their own.
    /// The files that it names are relative to `directory`.
    ///
    /// # Errors
    /// The first mistake in it.
    pub fn at_place(spec: &WorkloadSpec, place: u8, directory: &Path) -> Result<Self, Mistake> {
        let mut workload = Self::without_files(spec, place)?;
        workload.read_files(spec, directory)?;
        Ok(workload)
    }

    pub(crate) fn without_files(spec: &WorkloadSpec, place: u8) -> Result<Self, Mistake> {
        refuse_misfits(spec)?;
        let clients =
            spec.clients.unwrap_or(if spec.command.is_some() || spec.kind == Kind::Flows { 1 } else { 5 });
        let mut workload = Workload {
            kind: spec.kind,
            checker: spec.kind.model().map(|model| checker(model, spec)).transpose()?,
            clients,
            rate: Mistake::unless_in("rate", spec.rate.unwrap_or(50), 1..=10_000)?,
            max_outage: spec.max_outage.map(|time| time.0),
            max_latency: spec.max_latency.map(|time| time.0),
            place,
            is_rate_chosen: spec.rate.is_some(),
            keys: Mistake::unless_in(
                "keys",
                spec.keys.map_or(5, u64::from),
                1 + u64::from(spec.kind == Kind::Bank)..=1000,
            )?,
            settings: Settings {
                protocol: spec.protocol.unwrap_or(Protocol::Http),
                port: Mistake::unless_in("port", spec.port.unwrap_or(usual_port(spec)), 1..=u16::MAX)?,
                timeout: spec.timeout.map_or(Duration::from_secs(2), |time| time.0),
                user: spec.user.clone(),
                password: spec.password.clone().map(|password| password.0),
                database: spec.database.clone(),
                engine: None,
            },
            requests: BTreeMap::new(),
            listed: Vec::new(),
            values: BTreeMap::new(),
            script: None,
            host_header: None,
            ports: crate::flows::ports(spec)?,
            flow: Vec::new(),
            files: Vec::new(),
        };
        match (&spec.command, spec.protocol) {
            _ if spec.kind == Kind::Flows => workload.compile(spec),
            (None, None) => Err(Mistake::at(
                "protocol",
                "a workload needs a `protocol`, or a `command` with your own client",
            )),
            (None, Some(_)) => workload.compile(spec),
            (Some(_), _) => refuse_built_in_keys(spec),
        }?;
        Mistake::unless_in("clients", clients, workload.fewest_clients()..=100)?;
        Ok(workload)
    }

    /// The port of the built-in clients; `None` with the user's own.
    pub fn port(&self) -> Option<u16> {
        (!self.requests.is_empty() || self.script.is_some()).then_some(self.settings.port)
    }

    /// How long the built-in clients wait for a connection, and for each reply.
    pub fn timeout(&self) -> Duration {
        self.settings.timeout
    }

    /// How long one of its operations may pause between its steps.
    #[doc(hidden)]
    pub fn pauses(&self) -> Duration {
        if self.script.is_some() { seedstorm_load::Script::THINK_MAX } else { Duration::ZERO }
    }

    /// A watch needs somebody else to write.
    pub fn fewest_clients(&self) -> u8 {
        1 + u8::from(self.has("watch"))
    }

    /// The requests that are written, and the defaults if no operation is.
    fn written_or_default(
        &self,
        spec: &WorkloadSpec,
        keys: &[&'static str],
    ) -> BTreeMap<&'static str, RequestSpec> {
        let mut requests = spec.requests();
        let promise =
            self.checker.as_ref().map_or(Model::Set.consistencies()[0], |checker| checker.consistency);
        let mut defaults = defaults::requests(self.settings.protocol, self.kind, promise, self.place);
        if spec.has_a_list()
            || requests.keys().any(|key| !["setup", "background", "begin", "commit"].contains(key))
        {
            defaults.retain(|key, _| key == "begin" || key == "commit");
        }
        for (key, default) in keys.iter().filter_map(|key| Some((*key, defaults.remove(*key)?))) {
            let own = requests.remove(key);
            let both = |own| if key == "setup" { RequestSpec::List(vec![default.clone(), own]) } else { own };
            requests.insert(key, own.map(both).unwrap_or(default));
        }
        requests
    }

    fn compile(&mut self, spec: &WorkloadSpec) -> Result<(), Mistake> {
        let signatures = self.kind.signatures(spec.txn.is_some());
        let keys: Vec<&str> = signatures.iter().map(|(key, ..)| key.trim_start_matches('?')).collect();
        let requests = self.written_or_default(spec, &keys);
        if let Some(key) = requests.keys().find(|key| !keys.contains(key)) {
            return Err(Mistake::at(
                key,
                format!("this kind of workload has no `{key}`; it takes {}", keys.join(", ")),
            ));
        }
        self.name_values(spec, requests.values().chain(spec.requests.iter().flatten()))?;
        for (&(marked, needed, optional), key) in signatures.iter().zip(keys) {
            let Some(request) = requests.get(key) else {
                let is_paired = ["begin", "commit"].iter().any(|it| requests.contains_key(it))
                    && ["begin", "commit"].contains(&key);
                let is_the_only_one = self.kind == Kind::Availability && key == "read" && !spec.has_a_list();
                if marked == key || is_paired || is_the_only_one {
                    return Err(Mistake::at(key, format!("this workload needs a request `{key}`")));
                }
                continue;
            };
            let steps = self.steps_of(spec, request, &[needed, optional].concat());
            self.requests.insert(key.to_owned(), steps.map_err(|mistake| mistake.within(key))?);
            if let Some(name) = needed.iter().find(|name| !self.uses(key, name)) {
                return Err(Mistake::at(
                    key,
                    format!("`{key}` must use ${{{name}}}, or its history cannot be checked"),
                ));
            }
        }
        if self.kind == Kind::Mutex && spec.ttl.is_some() && !self.uses("release", "value") {
            return Err(Mistake::at(
                "release",
                "a lock that expires needs a `release` that names its owner, ${value}",
            ));
        }
        if self.kind == Kind::Register {
            let is_keyed = self.uses("write", "key");
            if let Some(key) =
                ["read", "cas"].iter().find(|key| self.has(key) && self.uses(key, "key") != is_keyed)
            {
                return Err(Mistake::at(
                    key,
                    format!("either both `write` and `{key}` use ${{key}}, or neither does"),
                ));
            }
            self.keys = if is_keyed { self.keys } else { 1 };
        }
        self.compile_the_list(spec)
    }

    /// Of the placeholders that depend on the request, it has `arguments`.
    pub(crate) fn steps_of(
        &self,
        spec: &WorkloadSpec,
        request: &RequestSpec,
        arguments: &[&str],
    ) -> Result<Vec<Step>, Mistake> {
        let has = |name: &&str| !ARGUMENTS.contains(name) || arguments.contains(name);
        let names =
            self.values.keys().map(|name| Some(name.as_str()).filter(has).unwrap_or_default().to_owned());
        Scope { protocol: self.settings.protocol, headers: &spec.headers, names: names.collect() }
            .compile(request)
    }

    fn name_values<'a>(
        &mut self,
        spec: &WorkloadSpec,
        requests: impl Iterator<Item = &'a RequestSpec>,
    ) -> Result<(), Mistake> {
        let extracted = requests
            .flat_map(|it| steps(it, self.settings.protocol))
            .flat_map(|step| step.extract.into_keys());
        self.values = extracted.map(|name| (name, String::new())).collect();
        self.values.extend(spec.values.iter().map(|(name, value)| (name.clone(), value.0.clone())));
        let ttl = self.checker.as_ref().and_then(|checker| checker.ttl).map(|ns| ns.div_ceil(1_000_000_000));
        for name in CONSTANTS.into_iter().chain(ARGUMENTS).filter(|name| *name != "ttl" || ttl.is_some()) {
            if self.values.insert(name.to_owned(), String::new()).is_some() {
                return Err(Mistake::at(
                    "values",
                    format!("${{{name}}} is built in; give your value another name"),
                ));
            }
        }
        let numbers = ttl.map(|seconds| ("ttl", seconds)).into_iter().chain([("keys", self.keys)]);
        self.values.extend(numbers.map(|(name, number)| (name.to_owned(), number.to_string())));
        Ok(())
    }

    /// False if its [rate](Workload::rate) is only the default.
    pub fn is_rate_chosen(&self) -> bool {
        self.is_rate_chosen
    }

    /// True if its `setup` keeps a value, such as a token, for all later requests. That of a scenario keeps cookies.
    pub fn extracts_in_its_setup(&self) -> bool {
        self.steps("setup").iter().any(|step| !step.spec.extract.is_empty() || step.spec.form.is_some())
            || self.script.as_ref().is_some_and(Script::has_setup)
            || self.kind == Kind::Flows
    }

    /// Any other client is that of an API, which a session could subject to checks that are meant for browsers.
    pub(crate) fn keeps_cookies(&self) -> bool {
        self.requests.values().flatten().any(|step| step.spec.form.is_some() || !step.extractors.is_empty())
    }

    pub(crate) fn has(&self, request: &str) -> bool {
        self.requests.contains_key(request)
    }

    pub(crate) fn steps(&self, request: &str) -> &[Step] {
        self.requests.get(request).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn uses(&self, request: &str, name: &str) -> bool {
        let place = self.values.keys().position(|known| known == name);
        self.steps(request).iter().flat_map(Step::uses).any(|used| Some(used) == place)
    }
}

fn refuse_built_in_keys(spec: &WorkloadSpec) -> Result<(), Mistake> {
    let built_in = [
        ("protocol", spec.protocol.is_some()),
        ("rate", spec.rate.is_some()),
        ("arrivals", spec.arrivals.is_some()),
        ("requests", spec.requests.is_some()),
        ("tls", spec.tls.is_some()),
        ("protoset", spec.protoset.is_some()),
        ("scenario", spec.scenario.is_some()),
    ];
    let mut extra = built_in.into_iter().filter(|it| it.1).map(|it| it.0).chain(spec.requests().into_keys());
    let cause = |key| format!("`{key}` is for the built-in clients, and this workload has a `command`");
    extra.next().map_or(Ok(()), |key| Err(Mistake::at(key, cause(key))))
}

/// Keys that only some kinds can keep their word on.
fn refuse_misfits(spec: &WorkloadSpec) -> Result<(), Mistake> {
    let bounds = [("max_outage", spec.max_outage), ("max_latency", spec.max_latency)];
    let bound = bounds.into_iter().find_map(|(key, time)| time.map(|_| key));
    match (spec.kind, bound) {
        _ if !spec.mounts.is_empty() && spec.command.is_none() => {
            Err(Mistake::at("mounts", "`mounts` is for a workload with a `command`"))
        }
        (Kind::Flows, _) => crate::flows::refuse_misfits(spec),
        _ if !spec.ignore.is_empty() => Err(Mistake::at("ignore", "`ignore` is for kind = \"flows\"")),
        _ if !spec.leave_out.is_empty() => {
            Err(Mistake::at("leave_out", "`leave_out` is for kind = \"flows\""))
        }
        _ if !spec.ports.is_empty() => Err(Mistake::at("ports", "`ports` is for kind = \"flows\"")),
        _ if !spec.promises.is_empty() => Err(Mistake::at("promises", "`promises` is for kind = \"flows\"")),
        _ if spec.max_statement_growth.is_some() => {
            Err(Mistake::at("max_statement_growth", "`max_statement_growth` is for kind = \"flows\""))
        }
        _ if !spec.callbacks.is_empty() => {
            Err(Mistake::at("callbacks", "`callbacks` is for kind = \"flows\""))
        }
        (Kind::Driver, _) if spec.command.is_none() => {
            Err(Mistake::at("kind", "a driver needs a `command`, such as [\"pytest\", \"tests\"]"))
        }
        (Kind::Driver, Some(key)) => Err(Mistake::at(
            key,
            format!(
                "a driver shows no operations to measure; give `{key}` to an availability workload beside it"
            ),
        )),
        (kind, _) if kind != Kind::Availability && spec.has_a_list() => {
            let key = if spec.requests.is_some() { "requests" } else { "scenario" };
            Err(Mistake::at(
                key,
                format!("`{key}` is for kind = \"availability\"; write a second [[workload]] for them"),
            ))
        }
        _ => Ok(()),
    }
}

fn usual_port(spec: &WorkloadSpec) -> u16 {
    match spec.protocol {
        Some(Protocol::Resp) => 6379,
        Some(Protocol::Postgres) => 5432,
        Some(Protocol::Nats) => 4222,
        Some(Protocol::Grpc) => 50051,
        Some(Protocol::Http) | None if matches!(spec.tls, None | Some(TlsSpec::Switch(false))) => 80,
        Some(Protocol::Http) | None => 443,
    }
}

fn checker(model: Model, spec: &WorkloadSpec) -> Result<Checker, Mistake> {
    let (mut checker, known) = (Checker::new(model), model.consistencies());
    if let Some(name) = &spec.consistency {
        let refuse =
            || Mistake::at("consistency", unknown("consistency", name, known.iter().map(|it| it.name())));
        checker.consistency = *known.iter().find(|it| it.name() == name).ok_or_else(refuse)?;
    }
    let ttl = spec.ttl.map(|time| time.0).or((model == Model::Lease).then_some(Duration::from_secs(3)));
    checker.ttl = ttl.map(|ttl| ttl.as_nanos() as u64);
    checker.may_be_paged = model == Model::Set
        && spec.command.is_none()
        && matches!(spec.protocol, Some(Protocol::Http | Protocol::Grpc));
    checker.negative_balances = spec.overdraft.unwrap_or(true);
    (checker.has_every_write, checker.idle_releases) = (true, true);
    Ok(checker)
}
