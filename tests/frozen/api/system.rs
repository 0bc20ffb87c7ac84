//! The public items of `seedstorm_system`.

mod _root {
    use ::seedstorm_system::{FILE_NAME, FileError, System, SystemScenario, draft as _, real as _, schema};

    const _: &str = FILE_NAME;

    fn _file_error_fields(it: FileError) {
        let _: std::path::PathBuf = it.path;
        let _: Option<usize> = it.line;
        let _: String = it.cause;
    }
    implements!(FileError: Clone, Debug, Display, Eq, PartialEq, Send, Sync, std::error::Error);

    implements!(SystemScenario: Clone, Send, Sync, seedstorm::Scenario);
    fn _system_scenario_new(system: System) -> SystemScenario {
        SystemScenario::new(system)
    }

    fn _schema() -> String {
        schema()
    }

    implements!(System: Send, Sync);
    fn _system_read(path: &std::path::Path) -> Result<System, FileError> {
        System::read(path)
    }
    fn _system_parse(path: &std::path::Path, text: &str) -> Result<System, FileError> {
        System::parse(path, text)
    }
}

mod _draft {
    use ::seedstorm_system::draft::{Draft, SCHEMA_NAME};

    const _: &str = SCHEMA_NAME;

    fn _draft_fields(it: Draft) {
        let _: String = it.text;
        let _: String = it.origin;
        let _: Vec<String> = it.notes;
    }
    implements!(Draft: Send, Sync);
    fn _draft_example() -> Draft {
        Draft::example()
    }
    fn _draft_of_directory(directory: &std::path::Path) -> Result<Draft, seedstorm_system::FileError> {
        Draft::of_directory(directory)
    }
    fn _draft_of_file(path: &std::path::Path) -> Result<Draft, seedstorm_system::FileError> {
        Draft::of_file(path)
    }
    fn _draft_of_compose(path: &std::path::Path, text: &str) -> Result<Draft, seedstorm_system::FileError> {
        Draft::of_compose(path, text)
    }
}

mod _real {
    use ::seedstorm_system::real::{RealError, RealLoad, enter_namespaces, serve_as_helper, try_host};

    fn _real_error_match(it: RealError) {
        match it {
            RealError::Namespaces(a) => drop::<std::io::Error>(a),
            RealError::Network(a) => drop::<std::io::Error>(a),
            RealError::Machine { name, source } => drop::<(String, std::io::Error)>((name, source)),
            RealError::Scratch(a) => drop::<std::io::Error>(a),
            RealError::Save { path, source } => drop::<(std::path::PathBuf, std::io::Error)>((path, source)),
            RealError::Shim(a) => drop::<std::io::Error>(a),
            RealError::OnlySimulated { what, instead } => drop::<(String, &'static str)>((what, instead)),
            RealError::BypassesLibc { kind, machine, program, reason } => {
                drop::<(&'static str, String, String, &'static str)>((kind, machine, program, reason))
            }
            RealError::Plan(a) => drop::<seedstorm_plan::PlanError>(a),
            RealError::OtherSystem { case, file } => drop::<(String, String)>((case, file)),
            RealError::TooLong { most } => drop::<usize>(most),
            RealError::NoWorkload | RealError::NoLeaderProbe | RealError::OwnPace | RealError::Sharded => {}
            _ => {}
        }
    }
    implements!(RealError: Debug, Display, From<seedstorm_plan::PlanError>, Send, Sync, std::error::Error);

    fn _serve_as_helper() -> Option<std::process::ExitCode> {
        serve_as_helper()
    }

    fn _enter_namespaces() -> Result<(), RealError> {
        enter_namespaces()
    }

    fn _try_host() -> Result<(), RealError> {
        try_host()
    }

    implements!(RealLoad: Send, Sync);
    fn _real_load_new(
        system: seedstorm_system::System,
        faults: Vec<seedstorm_plan::Fault>,
    ) -> Result<RealLoad, RealError> {
        RealLoad::new(system, faults)
    }
    fn _real_load_of_case(
        system: seedstorm_system::System,
        plan: &seedstorm_plan::Plan,
    ) -> Result<RealLoad, RealError> {
        RealLoad::of_case(system, plan)
    }
    fn _real_load_postpone_faults(it: &mut RealLoad, by: std::time::Duration) {
        RealLoad::postpone_faults(it, by)
    }
    fn _real_load_end_of_faults(it: &RealLoad) -> Option<std::time::Duration> {
        RealLoad::end_of_faults(it)
    }
    fn _real_load_checkers(it: &RealLoad) -> Vec<String> {
        RealLoad::checkers(it)
    }
    fn _real_load_save_in(it: &mut RealLoad, directory: std::path::PathBuf) {
        RealLoad::save_in(it, directory)
    }
    fn _real_load_pace(
        it: &RealLoad,
        options: &mut seedstorm_load::Options,
        has_rate: bool,
    ) -> Result<(), RealError> {
        RealLoad::pace(it, options, has_rate)
    }
    fn _real_load_run(
        it: &RealLoad,
        options: &seedstorm_load::Options,
        progress: &dyn seedstorm_load::Progress,
    ) -> Result<seedstorm_reports::model::LoadResults, seedstorm_load::LoadError> {
        RealLoad::run(it, options, progress)
    }
}
