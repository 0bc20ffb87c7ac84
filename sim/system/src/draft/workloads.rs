//! What a draft asks of a stack, and the next step that would ask more.
//!
//! Nobody has said what the stack promises, so it is only held to what is true of any service.

use super::Checks;
use super::flows::Flow;
use super::known::{Role, Store};
use super::part::Part;
use super::stack::Stack;
use super::text::{all_escaped, any_answer, escaped, line};

const AVAILABILITY: &str =
    "\n# It answers again after the faults. No data is checked.\n[[workload]]\nkind = \"availability\"\n";
const MOST_WORKLOADS: usize = 5;
const ETCD_REQUESTS: &str = r#"add = { path = "/v3/kv/put", body = '{"key": "${base64:value}"}' }
read = { path = "/v3/kv/range", body = '{"key": "MA==", "range_end": "Og=="}', result = "/kvs/*/key", decode = "base64" }
"#;

/// For a service of which nothing is known but its port.
pub(super) fn availability(machines: &str, port: u16, path: &str) -> String {
    format!(
        "{AVAILABILITY}protocol = \"http\"\n{}port = {port}\n{}",
        line("machines", machines),
        any_answer(path)
    )
}

impl Checks {
    pub(super) fn without_requests(tables: String, name: &str) -> Self {
        Checks {
            tables,
            next_step: format!("give the workload of {name} the `requests` that its users send"),
            example: "requests = [{ path = \"/items\", body = '{\"value\": ${value}}' }, \"GET /items\"]\n"
                .to_owned(),
        }
    }

    fn without_a_workload(tables: String, name: &str) -> Self {
        Checks {
            tables,
            next_step: format!("give {name} work, with a program of yours that uses it and exits with 0"),
            example: "[[workload]]\nkind = \"driver\"\ncommand = [\"python3\", \"use_it.py\"]\n".to_owned(),
        }
    }
}

impl Stack {
    pub(super) fn checks(&mut self, parts: &[Part]) -> Checks {
        let machines = Vec::from_iter(parts.iter().filter(|part| !part.is_job));
        let mut fronts = machines.clone();
        fronts.retain(|part| matches!(part.role, None | Some(Role::Proxy)) && part.http().is_some());
        let has_a_proxy = machines.iter().any(|part| part.role == Some(Role::Proxy));
        fronts.sort_by_key(|part| part.rank(has_a_proxy));
        if let Some(flow) = self.flow(&fronts, parts) {
            return self.of_http(&flow, &fronts, parts);
        }
        let applications = Vec::from_iter(machines.iter().copied().filter(|part| part.is_application()));
        let name = applications.iter().chain(&machines).next().map_or("it", |part| &part.name);
        if let Some(tables) =
            machines.iter().find_map(|part| part.keeps_writes()).filter(|_| applications.is_empty())
        {
            let next_step =
                "add your application to the Compose file, and run `seedstorm init --force`".to_owned();
            return Checks { tables, next_step, example: String::new() };
        }
        let healthy =
            |all: &[&Part]| String::from_iter(all.iter().filter_map(|part| part.is_healthy_again()));
        let mut tables = healthy(&applications);
        if tables.is_empty() {
            self.notes.extend((!applications.is_empty()).then(|| {
                format!("{name} has no HTTP port and no health check, so it only has to start again and keep running")
            }));
            tables = machines.iter().find_map(|part| part.answers()).unwrap_or_else(|| healthy(&machines));
        }
        let mut tools = machines
            .iter()
            .filter(|part| matches!(part.role, Some(Role::Tool | Role::MailCatcher)) && tables.is_empty());
        if let Some((tool, (port, path))) = tools.find_map(|part| Some((part, part.http()?))) {
            self.note_the_guess(tool, port);
            return Checks::without_requests(availability(&tool.name, port, &path), &tool.name);
        }
        self.notes.extend(
            tables.is_empty().then(|| "nothing can be asked, so every run is inconclusive".to_owned()),
        );
        Checks::without_a_workload(tables, name)
    }

    /// Beside the flow, each service that is known to speak HTTP has to answer.
    fn of_http(&mut self, flow: &Flow<'_>, fronts: &[&Part], parts: &[Part]) -> Checks {
        if flow.is_a_guess() {
            self.note_the_guess(flow.target.part, flow.target.port);
        }
        let (mut tables, mut others) = (Vec::new(), Vec::new());
        for part in fronts.iter().filter(|part| part.name != flow.target.part.name) {
            let is_wanted = part.is_a_web_application() && tables.len() + 1 < MOST_WORKLOADS;
            if let Some((port, path)) = part.http().filter(|_| is_wanted) {
                self.note_the_guess(part, port);
                tables.push(availability(&part.name, port, &path));
            } else {
                others.push(&*part.name);
            }
        }
        if !others.is_empty() {
            self.notes.push(format!(
                "these get no requests, and have to start again and keep running: {}",
                others.join(", ")
            ));
        }
        self.of_flow(tables.concat(), flow, parts)
    }

    fn note_the_guess(&mut self, part: &Part, port: u16) {
        if part.health_url().is_none() {
            self.notes.push(format!("{} is taken to speak HTTP on port {port}", part.name));
        }
    }
}

impl Part {
    /// How a built-in client reaches a store. `None` if its password may be in a file.
    fn login(&self) -> Option<String> {
        let (env, words) = (&self.service.env, self.service.words().join(" "));
        let given = |key, value: Option<&String>| value.map(|it| line(key, escaped(it))).unwrap_or_default();
        let (protocol, more) = match self.store()? {
            _ if env.keys().any(|name| name.ends_with("_FILE")) || words.contains(".conf") => return None,
            Store::Postgres => {
                let user = env.get("POSTGRES_USER").cloned().unwrap_or("postgres".to_owned());
                let database = env.get("POSTGRES_DB").unwrap_or(&user);
                let password = given("password", env.get("POSTGRES_PASSWORD"));
                ("postgres", given("user", Some(&user)) + &password + &given("database", Some(database)))
            }
            Store::Redis => {
                let named = |word: String| env.get(word.strip_prefix('$')?.trim_matches(['{', '}'])).cloned();
                let password = self.flag("--requirepass").map(|word| named(word.clone()).unwrap_or(word));
                ("resp", given("password", password.as_ref()))
            }
            Store::Nats => ("nats", String::new()),
            Store::Etcd => ("http", String::new()),
            Store::StartsTwice | Store::Other => return None,
        };
        let first = if self.service.replicas > 1 { format!("{}-1", self.name) } else { self.name.clone() };
        Some(format!("protocol = \"{protocol}\"\n{}port = {}\n{more}", line("machines", first), self.port()?))
    }

    /// Only for a store that is set to keep every write that it acknowledges.
    fn keeps_writes(&self) -> Option<String> {
        let is = |flag, value: &str| self.flag(flag).as_deref() == Some(value);
        let words = self.service.words().join(" ");
        let settings =
            Vec::from_iter(self.service.env.values().map(String::as_str).chain([&*words])).join(" ");
        let is_scratch = |place: &str| {
            ["/tmp", "/run", "/var/run", "/dev/shm"].iter().any(|it| place.starts_with(it))
                && !settings.contains(place)
        };
        let requests = match self.store()? {
            _ if self.service.mounts.iter().any(|it| it.source.is_in_memory() && !is_scratch(&it.target)) => {
                return None;
            }
            Store::Postgres if !["sync", "full_page_writes", "-F"].iter().any(|it| words.contains(it)) => "",
            Store::Redis if is("--appendonly", "yes") && is("--appendfsync", "always") => "",
            Store::Etcd if !words.contains("no-fsync") => ETCD_REQUESTS,
            _ => return None,
        };
        let head = "\n# No acknowledged write may be lost.\n[[workload]]\nkind = \"set\"\n";
        Some(format!("{head}{}{requests}", self.login()?))
    }

    fn answers(&self) -> Option<String> {
        let request = match self.store()? {
            Store::Etcd => "read = \"GET /health\"\n",
            Store::Nats
                if self.service.words().iter().any(|it| it == "-js" || it.ends_with("-jetstream")) =>
            {
                "read = \"$JS.API.INFO\"\n"
            }
            Store::Nats => "read = { subject = \"news\", listen = \"100ms\" }\n",
            _ => "",
        };
        Some(format!("{AVAILABILITY}{}{request}", self.login()?))
    }

    /// With 75, a check that fails is asked again for as long as the system has to recover.
    fn is_healthy_again(&self) -> Option<String> {
        let wrapper = ["/bin/sh", "-c", "\"$@\" || exit 75", "health-check"].map(str::to_owned);
        let name = line("name", format!("{} is healthy again", self.name));
        let command = line("command", [&wrapper[..], &all_escaped(self.health()?)].concat());
        Some(format!("\n[[invariant]]\n{name}{}{command}", line("machine", &*self.name)))
    }
}
