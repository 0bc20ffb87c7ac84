//! The keys of a workload that name files: its certificates, its gRPC descriptors and its load scenario.

use crate::Workload;
use crate::flows::MissingLinks;
use crate::listed::Listed;
use crate::protocol::{Engine, basic_login, in_keys};
use crate::spec::{CertificatesSpec, Kind, Mistake, Protocol, Text, TlsSpec, WorkloadSpec};
use http::{HeaderMap, HeaderName, HeaderValue};
use seedstorm_load::connection::{Client, ClientOptions, Wire};
use seedstorm_load::{LoadError, Script};
use std::path::{Path, PathBuf};

fn beside(directory: &Path, name: &str) -> PathBuf {
    directory.join(name.strip_prefix("${dir}/").unwrap_or(name))
}

/// `None` without TLS.
fn certificates(spec: &WorkloadSpec) -> Result<Option<CertificatesSpec>, Mistake> {
    let table = match &spec.tls {
        None | Some(TlsSpec::Switch(false)) => return Ok(None),
        Some(TlsSpec::Switch(true)) => CertificatesSpec { insecure: true, ..CertificatesSpec::default() },
        Some(TlsSpec::Table(table)) => table.clone(),
    };
    let is_name = |name: &String| {
        !name.is_empty() && name.bytes().all(|it| it.is_ascii_alphanumeric() || b".-_".contains(&it))
    };
    if table.insecure == table.cacert.is_some() {
        Err(Mistake::at("tls", "`tls` needs either `cacert`, or `insecure = true` to accept any certificate"))
    } else if !table.server_name.iter().all(is_name) {
        Err(Mistake::at("server_name", "expected a host name such as \"localhost\"").within("tls"))
    } else {
        Ok(Some(table))
    }
}

impl Workload {
    /// The files that it has read, on which its runs depend.
    pub fn files(&self) -> &[PathBuf] {
        &self.files
    }

    /// The same workload with the login and the `values` of `spec`, which is otherwise its own. It reads no file.
    ///
    /// # Errors
    /// As [`Workload::new`].
    pub fn with_values_of(&self, spec: &WorkloadSpec) -> Result<Self, Mistake> {
        let mut workload = Self::without_files(spec, self.place)?;
        workload.settings.engine = self.settings.engine.clone();
        let (script, host_header) = (self.script.clone(), self.host_header.clone());
        Ok(Workload {
            script,
            host_header,
            listed: self.listed.clone(),
            flow: self.flow.clone(),
            files: self.files.clone(),
            ..workload
        })
    }

    /// After its requests are compiled.
    pub(crate) fn read_files(&mut self, spec: &WorkloadSpec, directory: &Path) -> Result<(), Mistake> {
        let (tls, protocol) = (certificates(spec)?, self.settings.protocol);
        if spec.protoset.is_some() && protocol != Protocol::Grpc {
            return Err(Mistake::at("protoset", "`protoset` is for protocol = \"grpc\""));
        }
        if tls.is_none() && protocol != Protocol::Grpc && spec.scenario.is_none() && self.kind != Kind::Flows
        {
            return Ok(());
        }
        let listener =
            self.requests.iter().find(|(_, steps)| steps.iter().any(|it| it.spec.listen.is_some()));
        if let Some((key, _)) = listener.filter(|_| tls.is_some() && protocol == Protocol::Http) {
            return Err(Mistake::at(key, "`listen` does not work over HTTP with `tls`"));
        }
        let is_encrypted = tls.is_some();
        let table = tls.unwrap_or(CertificatesSpec { insecure: true, ..CertificatesSpec::default() });
        let paths = [&table.cacert, &table.cert, &table.key, &spec.protoset]
            .map(|name| name.as_ref().map(|name| beside(directory, name)));
        self.files.extend(paths.iter().flatten().cloned());
        let mut options = ClientOptions::default();
        [options.cacert, options.cert, options.key, options.protoset] = paths;
        let client = Client::reproducible(Wire { insecure: table.insecure, ..Wire::default() }, &options);
        let client = client.map_err(|error| match error {
            LoadError::Option { option: "--protoset", reason } => {
                Mistake::at("protoset", reason.replace(", or name its root with --import-path DIR", ""))
            }
            LoadError::Option { option, reason } => {
                Mistake::at(option.trim_start_matches('-'), in_keys(&reason)).within("tls")
            }
            other => Mistake::at("tls", other),
        })?;
        let imported = client.proto_files().iter().filter(|path| Some(*path) != options.protoset.as_ref());
        self.files.extend(imported.cloned());
        self.settings.engine = Some(Engine { client, is_encrypted, server_name: table.server_name }.into());
        spec.scenario
            .as_ref()
            .map_or(Ok(()), |name| self.read_scenario(spec, beside(directory, name), &MissingLinks::new()))
    }

    /// Its requests and flows join the workload's `requests`.
    pub(crate) fn read_scenario(
        &mut self,
        spec: &WorkloadSpec,
        path: PathBuf,
        links: &MissingLinks,
    ) -> Result<(), Mistake> {
        let refuse = |cause: &str| Err(Mistake::at("scenario", cause));
        if ![Protocol::Http, Protocol::Grpc].contains(&self.settings.protocol) {
            return refuse("a scenario needs protocol = \"http\" or \"grpc\"");
        }
        let ports = Vec::from_iter(self.ports.iter().map(|it| it.published));
        let script = Script::read_for(&path, (&ports, links), &spec.variables(), &self.plain_headers(spec)?)
            .map_err(|it| Mistake::at("scenario", it))?;
        if let Some(name) = script.unset_variables().first() {
            return refuse(&format!("the scenario uses {name}; add env.{name} = \"${{env:{name}}}\" here"));
        } else if script.uses_token() && spec.password.is_none() {
            return refuse("the scenario uses ${token}; give its value as `password` here");
        }
        self.files.extend(script.files().iter().cloned().chain([path]));
        self.take_script(spec, script)
    }

    pub(crate) fn take_script(&mut self, spec: &WorkloadSpec, script: Script) -> Result<(), Mistake> {
        let titles = if self.kind == Kind::Flows { self.take_steps(&script)? } else { script.parts() };
        if self.listed.is_empty() && self.has("read") && self.kind != Kind::Flows {
            self.listed.push(Listed { key: "read".into(), title: "read".into(), part: None });
        }
        let parts = titles.into_iter().enumerate();
        self.listed.extend(parts.map(|(part, title)| Listed { key: String::new(), title, part: Some(part) }));
        let headers = self.plain_headers(spec)?;
        self.host_header = headers.get("host").and_then(|it| it.to_str().ok()).map(str::to_owned);
        self.script = Some(script);
        Ok(())
    }

    /// As `-H` gives them to a load test.
    pub(crate) fn plain_headers(&self, spec: &WorkloadSpec) -> Result<HeaderMap, Mistake> {
        // U+0000 marks a text that is filled in during a run.
        if spec.user.is_some() && spec.user.iter().chain(&self.settings.password).any(|it| it.contains('\0'))
        {
            return Err(Mistake::at(
                "user",
                "beside a `scenario`, `user` and its `password` must be plain text",
            ));
        }
        let login = basic_login(&self.settings).map(|login| ("authorization".to_owned(), Text(login)));
        let header = |(name, Text(value)): (String, Text)| {
            let parsed = name.parse::<HeaderName>().ok().zip(HeaderValue::from_bytes(value.as_bytes()).ok());
            parsed.filter(|_| !value.contains("${")).ok_or_else(|| {
                Mistake::at("headers", format!("beside a `scenario`, the header {name:?} must be plain text"))
            })
        };
        login.into_iter().chain(spec.headers.clone()).map(header).collect()
    }
}
