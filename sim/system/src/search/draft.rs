//! The faults of a seed before they are a plan, and the two ways to combine them.

use reports::marks::Age;
use seedstorm::plan::model::Step;

/// Where a seed begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Beginning {
    /// With a boot of its own, which its seed and its world decide.
    OwnBoot,
    Shared(Age),
}

/// Which other faults a system can be expected to survive together with these, and would not drown them.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Company {
    #[default]
    Any,
    Afterwards,
    None,
}

#[derive(Clone, Default)]
pub(super) struct Draft {
    pub(super) steps: Vec<Step>,
    /// How long the load has to last at least. It goes on until the last fault has ended.
    pub(super) span_ms: u64,
    /// `None` if any will do.
    pub(super) beginning: Option<Beginning>,
    pub(super) company: Company,
    /// See [`super::draw::Draw::breadth`].
    pub(super) breadth: u64,
    /// The index of the workload whose flow it puts on trial.
    pub(super) on_trial: Option<usize>,
    /// Those of a first trial.
    pub(super) aims: Option<seedstorm_trials::Points>,
    /// In a short trial: the calm after which no more of its faults are waited for.
    pub(super) settled_ms: Option<u64>,
}

impl Draft {
    pub(super) fn of(steps: impl IntoIterator<Item = Step>) -> Self {
        let steps = Vec::from_iter(steps);
        Draft { span_ms: steps.iter().map(|it| it.at_ms).max().unwrap_or(0), steps, ..Draft::default() }
    }

    pub(super) fn lasting(self, span_ms: u64) -> Self {
        Draft { span_ms: self.span_ms.max(span_ms), ..self }
    }

    /// As a short trial. A companion would only keep it from ending.
    pub(super) fn until_settled(self, calm_ms: u64) -> Self {
        Draft { settled_ms: Some(calm_ms), company: Company::None, ..self }
    }

    /// With the faults of `other`, whose time begins at `at_ms`.
    pub(super) fn beside(mut self, at_ms: u64, other: Draft) -> Self {
        self.steps.extend(other.steps.into_iter().map(|it| Step { at_ms: it.at_ms + at_ms, ..it }));
        let (beginning, company) = (self.beginning.or(other.beginning), self.company.max(other.company));
        Draft { beginning, company, ..self }.lasting(at_ms + other.span_ms)
    }

    /// With the faults of `other` after its own, and a gap between them.
    pub(super) fn then(self, gap_ms: u64, other: Draft) -> Self {
        let at_ms = if self.steps.is_empty() { 0 } else { self.end_ms() + gap_ms };
        self.beside(at_ms, other)
    }

    pub(super) fn end_ms(&self) -> u64 {
        self.steps.iter().map(|it| it.at_ms + it.for_ms).fold(self.span_ms, u64::max)
    }

    /// A file may give faults less time than these would take. The last one still gets some, to wait for its moment.
    pub(super) fn within(mut self, limit_ms: u64) -> Self {
        self.steps.sort_by_key(|step| step.at_ms);
        let (last_ms, room_ms) = (self.steps.last().map_or(0, |it| it.at_ms), limit_ms * 4 / 5);
        if self.span_ms > limit_ms && last_ms > room_ms {
            self.steps.iter_mut().for_each(|step| step.at_ms = step.at_ms * room_ms / last_ms);
        }
        Draft { span_ms: self.span_ms.min(limit_ms).max(1), ..self }
    }
}
