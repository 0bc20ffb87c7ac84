//! The key `requests`: any number of requests, of which only service is asked.

use crate::Workload;
use crate::spec::{Mistake, StepSpec, WorkloadSpec};

const MOST_REQUESTS: usize = 200;

#[derive(Clone)]
pub(crate) struct Listed {
    /// Among the workload's requests.
    pub(crate) key: String,
    /// Its function in the history.
    pub(crate) title: String,
    /// Its number in the workload's scenario, if it comes from there.
    pub(crate) part: Option<usize>,
}

impl Workload {
    /// How many requests, flows or steps it goes through in their order.
    #[doc(hidden)]
    pub fn listed_count(&self) -> usize {
        self.listed.len()
    }

    /// A `read` beside the list is one more of it.
    pub(crate) fn compile_the_list(&mut self, spec: &WorkloadSpec) -> Result<(), Mistake> {
        let Some(list) = &spec.requests else { return Ok(()) };
        if !(1..=MOST_REQUESTS).contains(&list.len()) {
            return Err(Mistake::at("requests", format!("`requests` has 1 to {MOST_REQUESTS} requests")));
        }
        self.listed.extend(self.has("read").then(|| Listed {
            key: "read".into(),
            title: "read".into(),
            part: None,
        }));
        for (index, request) in list.iter().enumerate() {
            let steps =
                self.steps_of(spec, request, &["value"]).map_err(|it| it.within(index).within("requests"))?;
            let key = format!("request {}", index + 1);
            let title = match title(&steps[0].spec) {
                Some(title) if self.listed.iter().any(|it| it.title == title) => format!("{title} ({key})"),
                title => title.unwrap_or_else(|| key.clone()),
            };
            self.requests.insert(key.clone(), steps);
            self.listed.push(Listed { key, title, part: None });
        }
        Ok(())
    }
}

/// A query may hold a token, and so may the words of other protocols.
fn title(step: &StepSpec) -> Option<String> {
    let path = step.path.as_ref()?.split('?').next()?.replace(char::is_control, " ");
    let method = step.method.as_deref().unwrap_or(if step.body.is_some() { "POST" } else { "GET" });
    Some(format!("{} {path}", method.to_uppercase()))
}
