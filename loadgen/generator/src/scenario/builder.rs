//! A scenario built in code. It becomes the text of a file, so that both are checked and sent alike.

use super::ScenarioSource;
use crate::LoadError;
use serde_json::{Value, json};
use std::time::Duration;

/// Builds a scenario without a file. Paths, headers and bodies take the same `${…}` placeholders.
///
/// ```
/// use seedstorm_load::{Options, Request, ScenarioBuilder, Silent, Workload};
/// # let runtime = tokio::runtime::Runtime::new()?;
/// # let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0"))?;
/// # let url = format!("http://{}", listener.local_addr()?);
/// # let shop: axum::Router = axum::Router::new().fallback(|_: String| async { r#"{"id": 7}"# });
/// # runtime.spawn(async move { axum::serve(listener, shop).await });
///
/// let scenario = ScenarioBuilder::default()
///     .request(Request::new("/orders").body(r#"{"article": ${zipf:1000}}"#).extract("order", "/id"))
///     .request(Request::new("/orders/${order}").weight(9))
///     .build()?;
/// let mut options = Options::default();
/// options.targets = vec![url];
/// options.workload = Workload::Scenarios(vec![scenario]);
/// options.rps = 20.0;
/// options.step_seconds = 1.0;
/// options.settle_seconds = 0.0;
/// let report = seedstorm_load::run(&options, &Silent)?;
/// assert_eq!(report.steps[0].ok, 20);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct ScenarioBuilder(Value);

impl Default for ScenarioBuilder {
    fn default() -> Self {
        Self(json!({}))
    }
}

impl ScenarioBuilder {
    /// A header for every request that has none of this name.
    pub fn header(mut self, name: &str, value: &str) -> Self {
        self.0["headers"][name] = value.into();
        self
    }

    /// `${name}`, drawn once for each request that uses it.
    pub fn value(mut self, name: &str, template: &str) -> Self {
        self.0["values"][name] = template.into();
        self
    }

    /// Adds a request before the load.
    pub fn setup(self, request: Request) -> Self {
        self.push("setup", request)
    }

    /// Adds a request to the load.
    pub fn request(self, request: Request) -> Self {
        self.push("request", request)
    }

    /// Adds a flow to the load: `steps` that one user sends in order, with values and cookies of its own.
    pub fn flow(self, weight: u32, steps: impl IntoIterator<Item = Request>) -> Self {
        let steps: Vec<Value> = steps.into_iter().map(|step| step.0).collect();
        self.push("flow", Request(json!({ "weight": weight, "step": steps })))
    }

    /// Makes the columns of a CSV or JSON Lines file values.
    pub fn data(self, file: &str) -> Self {
        self.push("data", Request(json!({ "file": file })))
    }

    /// Adds a request that reads a number before and after the load; it needs a `count` and `writes`.
    pub fn verify(self, request: Request) -> Self {
        self.push("verify", request)
    }

    /// Adds a request after the load.
    pub fn teardown(self, request: Request) -> Self {
        self.push("teardown", request)
    }

    /// Checks the scenario.
    ///
    /// # Errors
    /// What would be wrong with a file that says the same, and the text of that file.
    pub fn build(self) -> Result<ScenarioSource, LoadError> {
        let text = toml::to_string(&self.0).map_err(|error| LoadError::Scenario(error.to_string()))?;
        let source = ScenarioSource::of_text(text);
        source.read()?;
        Ok(source)
    }

    fn push(mut self, stage: &str, request: Request) -> Self {
        match &mut self.0[stage] {
            Value::Array(requests) => requests.push(request.0),
            missing => *missing = Value::Array(vec![request.0]),
        }
        self
    }
}

/// A request of a [`ScenarioBuilder`].
#[derive(Clone, Debug)]
#[must_use]
pub struct Request(Value);

impl Request {
    /// A GET, or with a body a POST, that expects any 2xx.
    pub fn new(path: &str) -> Self {
        Self(json!({ "path": path }))
    }

    /// Another method.
    pub fn method(mut self, method: &str) -> Self {
        self.0["method"] = method.into();
        self
    }

    /// Adds a header.
    pub fn header(mut self, name: &str, value: &str) -> Self {
        self.0["headers"][name] = value.into();
        self
    }

    /// Its body: JSON, unless a `content-type` says otherwise.
    pub fn body(mut self, body: &str) -> Self {
        self.0["body"] = body.into();
        self
    }

    /// A field of its body, which is then a form.
    pub fn form(mut self, name: &str, value: &str) -> Self {
        self.0["form"][name] = value.into();
        self
    }

    /// Whether it follows redirects. By default only a step of a flow does.
    pub fn follow_redirects(mut self, follows: bool) -> Self {
        self.0["follow_redirects"] = follows.into();
        self
    }

    /// Makes one of a flow's first steps a login, which each user sends once.
    pub fn once(mut self) -> Self {
        self.0["once"] = true.into();
        self
    }

    /// Limits for the requests of its name, such as `p95<200ms`.
    pub fn slo(mut self, limits: &str) -> Self {
        self.0["slo"] = limits.into();
        self
    }

    /// How often it is sent, relative to the other requests of the load.
    pub fn weight(mut self, weight: u32) -> Self {
        self.0["weight"] = weight.into();
        self
    }

    /// How often it is sent in setup or teardown.
    pub fn repeat(mut self, times: u32) -> Self {
        self.0["repeat"] = times.into();
        self
    }

    /// How old the extracted values must be that it uses; in setup and teardown, a pause before it; in a flow, one
    /// after it.
    pub fn think(mut self, time: Duration) -> Self {
        self.0["think"] = humantime::format_duration(time).to_string().into();
        self
    }

    /// Expects one of these statuses.
    pub fn status(mut self, statuses: &[u16]) -> Self {
        self.0["status"] = statuses.into();
        self
    }

    /// Expects this text in the response's body.
    pub fn contains(mut self, text: &str) -> Self {
        self.0["contains"] = text.into();
        self
    }

    /// Expects this value, which cannot be null, at a JSON pointer of the response.
    pub fn json(mut self, pointer: &str, value: impl Into<Value>) -> Self {
        self.0["json"][pointer] = value.into();
        self
    }

    /// Statuses, such as `"429"`, or parts of a response, which mean that it certainly had no effect.
    pub fn fail(mut self, patterns: &[&str]) -> Self {
        self.0["fail"] = patterns.into();
        self
    }

    /// Statuses, or parts of a response, which mean that it may have had an effect or not.
    pub fn unknown(mut self, patterns: &[&str]) -> Self {
        self.0["unknown"] = patterns.into();
        self
    }

    /// Keeps what the response has at a JSON pointer as `${name}`.
    pub fn extract(mut self, name: &str, pointer: &str) -> Self {
        self.0["extract"][name] = pointer.into();
        self
    }

    /// Keeps the value of a header as `${name}`.
    pub fn extract_header(mut self, name: &str, header: &str) -> Self {
        self.0["extract"][name] = json!({ "header": header });
        self
    }

    /// Keeps what the first group of a regular expression matches in the body as `${name}`.
    pub fn extract_pattern(mut self, name: &str, pattern: &str) -> Self {
        self.0["extract"][name] = json!({ "pattern": pattern });
        self
    }

    /// What reports, limits and [`Request::writes`] call this request of the load.
    pub fn name(mut self, name: &str) -> Self {
        self.0["name"] = name.into();
        self
    }

    /// To verify: the JSON pointer to the number that writes make grow.
    pub fn count(mut self, pointer: &str) -> Self {
        self.0["count"] = pointer.into();
        self
    }

    /// To verify: that number, where the response has none.
    pub fn missing(mut self, number: u32) -> Self {
        self.0["missing"] = number.into();
        self
    }

    /// To verify: what each request of this name adds to it.
    pub fn writes(mut self, name: &str, adds: u32) -> Self {
        self.0["writes"][name] = adds.into();
        self
    }
}
