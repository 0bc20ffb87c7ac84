//! The further public items of `seedstorm_system`.

mod _root {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_system::{FailedStart, FileError, HostVariable, System, SystemScenario};

    fields!(FailedStart: machine: String, at: Duration, disk: kernel::disk::Snapshot, script: String);
    implements!(FailedStart: Send, Sync);
    call!(SystemScenario::failed_start(&SystemScenario, seedstorm_plan::Plan,
        &seedstorm_reports::model::ViolationReport, &Path) -> Result<Option<FailedStart>,
        seedstorm_plan::PlanError>);
    call!(SystemScenario::rooms(&SystemScenario, &seedstorm_plan::Plan) -> Vec<String>);
    call!(SystemScenario::only_machine(&SystemScenario) -> Option<&str>);
    call!(SystemScenario::fill(&SystemScenario, &str, &str) -> Result<String,
        seedstorm_system::branch::BranchError>);
    call!(
        SystemScenario::branch(
            &SystemScenario,
            seedstorm_plan::Plan,
            kernel::stops::Until,
            Arc<std::sync::atomic::AtomicBool>,
        ) -> Result<
            seedstorm_system::branch::Branch,
            seedstorm_system::branch::BranchError,
        >
    );
    call!(SystemScenario::system_files(&SystemScenario) -> _);
    call!(SystemScenario::given_paths(&SystemScenario) -> _);
    call!(SystemScenario::directory(&SystemScenario) -> &Path);
    call!(SystemScenario::hide(&SystemScenario, &str) -> String);
    call!(SystemScenario::mask(&SystemScenario, &[u8]) -> Option<Vec<u8>>);
    call!(SystemScenario::programs(&SystemScenario, &[&str]) -> Vec<(&str, &str)>);
    call!(
        SystemScenario::read(
            &Path,
            Option<&seedstorm::campaign::record::Surroundings>,
        ) -> Result<SystemScenario, FileError>
    );
    call!(SystemScenario::surroundings(&SystemScenario) -> seedstorm::campaign::record::Surroundings);
    call!(SystemScenario::tagged_images(&SystemScenario) -> _);
    call!(SystemScenario::overruled(&SystemScenario) -> Vec<&str>);
    fields!(HostVariable: name: String, value: Option<String>, is_secret: bool);
    implements!(HostVariable: Clone, Eq, PartialEq, Send, Sync);
    call!(System::read_with(&Path, &BTreeMap<String, Option<String>>) -> Result<System, FileError>);
    call!(System::variables(&System) -> &[HostVariable]);
    call!(System::read_in(&Path, &seedstorm::campaign::record::Surroundings) -> Result<System, FileError>);
}

mod _draft {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_system::draft::{Draft, Images, Options};

    variants!(Images: Unseen, Local, Pulled, Replaced);
    implements!(Images: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync);
    fields!(Options: files: Vec<PathBuf>, profiles: Vec<String>, env_files: Vec<PathBuf>,
        project_name: Option<String>, shell: BTreeMap<String, String>, images: Images);
    call!(Options::of_this_process() -> Options);
    implements!(Options: Clone, Default, Send, Sync);
    fields!(Draft: first_step: Option<String>, next_step: Option<String>);
    call!(Draft::of_project(&Path, &Options) -> Result<Draft, seedstorm_system::FileError>);
}

mod _real {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_system::real::RealError;

    variants!(RealError: Image { path: PathBuf, cause: String }, External { kind: &'static str,
        machine: String }, NotInTheFile { kind: &'static str, cause: String });
}

mod _branch {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_system::branch::{Branch, BranchError, Done, Errand, Sight, Streams};

    literal!(Errand: machine: String, words: Vec<String>, limit: Duration, streams: Streams);
    implements!(Errand: Clone, Send, Sync);
    variants!(Streams: All, Output, None);
    implements!(Streams: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    variants!(Done: Ended { 0: seedstorm::guest::Output, 1: Vec<u8> }, OutOfTime, Interrupted);
    implements!(Done: Clone, Debug, Send, Sync);
    variants!(BranchError: AfterTheEnd { seconds: f64, events: u64 }, UnknownMachine { name: String,
        known: Vec<String> }, Placeholder { 0: String }, NoProgram { machine: String, program: String,
        has_image: bool }, Refused { machine: String, cause: String }, Over { 0: String }, Plan {
        0: seedstorm_plan::PlanError });
    implements!(BranchError: Debug, Display, From<seedstorm_plan::PlanError>, Send, Sync, std::error::Error);
    fields!(Sight: now: Duration, machines: Vec<kernel::status::Status>);
    implements!(Sight: Clone, Debug, Default, Send, Sync);
    call!(Branch::sight(&Branch) -> &Sight);
    call!(Branch::enter(&mut Branch, &str) -> Result<Option<String>, BranchError>);
    call!(Branch::run(&mut Branch, Errand) -> Result<Done, BranchError>);
    implements!(Branch: Send);
}
