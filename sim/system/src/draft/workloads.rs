//! What a draft asks of a stack, and the next step that would ask more.
//!
//! Nobody has said what the stack promises, so it is only held to what is true of any service.

use super::compose::Source;
use super::known::{Role, Store};
use super::openapi::{Document, Requests};
use super::part::Part;
use super::stack::Stack;
use super::text::{all_escaped, comment, escaped, line};
use std::collections::BTreeSet;

/// Whatever the path is, these show that the server answers.
const ANSWERS: &str = "[200, 204, 301, 302, 303, 307, 308, 400, 401, 403, 404, 405]";
const AVAILABILITY: &str =
    "\n# It answers again after the faults. No data is checked.\n[[workload]]\nkind = \"availability\"\n";
const MOST_WORKLOADS: usize = 5;
const ETCD_REQUESTS: &str = r#"add = { path = "/v3/kv/put", body = '{"key": "${base64:value}"}' }
read = { path = "/v3/kv/range", body = '{"key": "MA==", "range_end": "Og=="}', result = "/kvs/*/key", decode = "base64" }
"#;

/// The tables that check something, and what would check more.
pub(super) struct Checks {
    pub(super) tables: String,
    pub(super) next_step: String,
    /// Lines of a system file.
    pub(super) example: String,
}

/// For a service of which nothing is known but its port.
pub(super) fn availability(machines: &str, port: u16, path: &str) -> String {
    format!(
        "{AVAILABILITY}protocol = \"http\"\n{}port = {port}\nread = {{ path = \"{path}\", status = {ANSWERS} }}\n",
        line("machines", machines)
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
        fronts.sort_by_key(|part| part.rank());
        if !fronts.is_empty() {
            return self.of_http(&fronts);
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
        let tool = machines.iter().find(|part| part.role == Some(Role::Tool) && part.http().is_some());
        if let Some(tool) = tool.filter(|_| tables.is_empty()) {
            return self.of_http(std::slice::from_ref(tool));
        }
        self.notes.extend(
            tables.is_empty().then(|| "nothing can be asked, so every run is inconclusive".to_owned()),
        );
        Checks::without_a_workload(tables, name)
    }

    /// The first gets a workload, and so does each that is known to speak HTTP.
    fn of_http(&mut self, fronts: &[&Part]) -> Checks {
        let (mut tables, mut used, mut writes) = (Vec::new(), BTreeSet::new(), None);
        let mut others = Vec::new();
        for (index, part) in fronts.iter().enumerate() {
            let own = part.service.build.as_ref().and_then(|build| Document::below(&build.context));
            let document = own.or_else(|| part.facts.document.clone());
            let document = document.or_else(|| Document::below(&self.directory).filter(|_| index == 0));
            let requests =
                document.filter(|it| used.insert(it.place.clone())).and_then(|it| self.requests(part, it));
            let is_wanted = (index == 0 || requests.is_some() || part.is_a_web_application())
                && tables.len() < MOST_WORKLOADS;
            let Some((port, path)) = part.http().filter(|_| is_wanted) else {
                others.push(&*part.name);
                continue;
            };
            if part.health_url().is_none() && requests.is_none() {
                self.notes.push(format!("{} is taken to speak HTTP on port {port}", part.name));
            }
            let mut table = availability(&part.name, port, &path);
            if let Some((place, requests)) = requests {
                writes = writes.or_else(|| Some((part, set_workload(part, port, &requests))));
                let steps =
                    String::from_iter(requests.steps.iter().map(|step| format!("  {},\n", inline(step))));
                table += &comment(&format!(
                    "From {place}. Those that are served before the faults must be after them."
                ));
                table += &format!("requests = [\n{steps}]\n");
            }
            tables.push(table);
        }
        if !others.is_empty() {
            self.notes.push(format!(
                "these get no requests, and have to start again and keep running: {}",
                others.join(", ")
            ));
        }
        let tables = tables.concat();
        let Some((part, example)) = writes else { return Checks::without_requests(tables, &fronts[0].name) };
        let next_step = format!(
            "hold {} to the writes that it acknowledges, with a `set` workload whose `read` lists them all",
            part.name
        );
        Checks { tables, next_step, example }
    }

    fn requests(
        &mut self,
        part: &Part,
        Document { place, requests }: Document,
    ) -> Option<(String, Requests)> {
        let requests =
            requests.map_err(|cause| self.notes.push(format!("{place} is not used: {cause}"))).ok()?;
        if let Some(first) = requests.left_out.first() {
            let count = requests.left_out.len();
            self.notes.push(format!("of the operations in {place}, {count} left out, such as {first}"));
        }
        if requests.needs_credentials {
            self.notes.push(format!("{} wants credentials, so give its workload `headers`", part.name));
        }
        Some((place, requests)).filter(|(_, requests)| !requests.steps.is_empty())
    }
}

/// With its keys in the order of a request.
fn inline(step: &toml::Table) -> String {
    let keys = ["method", "path", "headers", "body", "status", "extract"];
    let fields = keys.iter().filter_map(|key| Some(format!("{key} = {}", step.get(*key)?)));
    format!("{{ {} }}", Vec::from_iter(fields).join(", "))
}

/// For the first collection that can be written and read. The value takes the place of a field that varies,
/// or else of a string.
fn set_workload(part: &Part, port: u16, requests: &Requests) -> String {
    let text =
        |step: &'_ toml::Table, key: &str| step.get(key).and_then(toml::Value::as_str).map(str::to_owned);
    let is_read = |path: &str| {
        let mut reads = requests.steps.iter().filter(|step| !step.contains_key("method"));
        reads.any(|step| text(step, "path").is_some_and(|it| it.split('?').next() == Some(path)))
    };
    let mut writes = requests.steps.iter().filter_map(|step| text(step, "path").zip(text(step, "body")));
    let (path, body) = writes.find(|(path, _)| is_read(path)).unwrap_or(("/items".to_owned(), String::new()));
    let with_the_value = || {
        let of_a_string = || {
            body.split_once(": \"")
                .and_then(|(before, rest)| Some((&body[..before.len() + 3], &rest[rest.find('"')?..])))
        };
        let of_a_placeholder =
            body.split_once("${").and_then(|(before, rest)| Some((before, rest.split_once('}')?.1)));
        let (before, rest) = of_a_placeholder.or_else(of_a_string)?;
        let field = before.rsplit_once("\": ")?.0.rsplit('"').next()?;
        Some((format!("{before}${{value}}{rest}"), field))
    };
    let (body, field) = with_the_value().unwrap_or(("{\"value\": ${value}}".to_owned(), "value"));
    let [path, body, result] = [path, body, format!("/*/{field}")].map(toml::Value::from);
    format!(
        "[[workload]]\nkind = \"set\"\nprotocol = \"http\"\n{}port = {port}\n\
         add = {{ path = {path}, body = {body} }}\nread = {{ path = {path}, result = {result} }}\n",
        line("machines", &*part.name)
    )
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
        let requests = match self.store()? {
            _ if self.service.mounts.iter().any(|mount| matches!(mount.source, Source::Memory)) => {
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
