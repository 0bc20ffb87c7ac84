//! The further public items of `seedstorm_reports`.

mod _model {
    use ::seedstorm_reports::model::{LatencySummary, RequestFigures};

    fields!(RequestFigures: first_event: Option<LatencySummary>, event_gap: Option<LatencySummary>);
}
