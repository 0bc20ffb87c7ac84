//! The public items of `seedstorm_plan`.

mod _root {
    use ::seedstorm_plan::{
        Blocked, CLIENTS, Family, Fault, FaultKind, Folder, Hostility, Key, KindInfo, Knob, Lie, Limited,
        NEW_POINT, NOBODY, Order, POINT, Plan, PlanError, Shape, Values, WorldKnobs, is_aimed, knobs as _,
    };

    fn _key_literal(fault: Option<usize>, path: String) -> Key {
        Key { fault, path }
    }
    implements!(Key: Clone, Debug, Display, Eq, PartialEq, Send, Sync);

    fn _plan_error_match(it: PlanError) {
        match it {
            PlanError::Syntax(a) => drop::<String>(a),
            PlanError::Range { key, found, allowed } => drop::<(Key, u64, String)>((key, found, allowed)),
            PlanError::UnknownMachine { number, name, known } => {
                drop::<(usize, String, String)>((number, name, known))
            }
            PlanError::NoMachine { key } => drop::<Key>(key),
            PlanError::UnknownScenario { name, known } => drop::<(String, String)>((name, known)),
            PlanError::UnknownKnob { name, known } => drop::<(String, String)>((name, known)),
            PlanError::UnknownField { key, kind, allowed } => {
                drop::<(Key, &'static str, String)>((key, kind, allowed))
            }
        }
    }
    implements!(PlanError: Clone, Debug, Display, Eq, PartialEq, Send, Sync, std::error::Error);
    fn _plan_error_in_file(it: &PlanError, file: &str, text: &str) -> String {
        PlanError::in_file(it, file, text)
    }

    fn _blocked_match(it: Blocked) {
        match it {
            Blocked::Hang | Blocked::Refuse | Blocked::Reset => {}
        }
    }
    implements!(Blocked: Clone, Copy, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _family_match(it: Family) {
        match it {
            Family::Network
            | Family::Leader
            | Family::Process
            | Family::Disk
            | Family::Clock
            | Family::Processor
            | Family::Stranger
            | Family::Version
            | Family::Ruin => {}
        }
    }
    implements!(Family: Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Send, Sync);

    fn _fault_kind_match(it: FaultKind) {
        match it {
            FaultKind::CutSymmetric { left, right } => drop::<(Vec<String>, Vec<String>)>((left, right)),
            FaultKind::CutOneWay { from, to } => drop::<(Vec<String>, Vec<String>)>((from, to)),
            FaultKind::Isolate { node } => drop::<String>(node),
            FaultKind::Bridge { left, right, bridge } => {
                drop::<(Vec<String>, Vec<String>, String)>((left, right, bridge))
            }
            FaultKind::MajoritiesRing { nodes } => drop::<Vec<String>>(nodes),
            FaultKind::Clog { from, to } => drop::<(Vec<String>, Vec<String>)>((from, to)),
            FaultKind::Flapping { left, right, period_ms } => {
                drop::<(Vec<String>, Vec<String>, u64)>((left, right, period_ms))
            }
            FaultKind::SlowLink { from, to, shape, typical_ms, worst_ms } => {
                drop::<(Vec<String>, Vec<String>, Shape, u64, u64)>((from, to, shape, typical_ms, worst_ms))
            }
            FaultKind::LossyLink { from, to, loss_percent } => {
                drop::<(Vec<String>, Vec<String>, u64)>((from, to, loss_percent))
            }
            FaultKind::ThinLink { from, to, bytes_per_s, queue_bytes } => {
                drop::<(Vec<String>, Vec<String>, u64, u64)>((from, to, bytes_per_s, queue_bytes))
            }
            FaultKind::BlockedConnects { from, to, how } => {
                drop::<(Vec<String>, Vec<String>, Blocked)>((from, to, how))
            }
            FaultKind::ResetConnections { left, right } => drop::<(Vec<String>, Vec<String>)>((left, right)),
            FaultKind::ForgottenConnections { left, right } => {
                drop::<(Vec<String>, Vec<String>)>((left, right))
            }
            FaultKind::DeposedLeaders { node, after_ms } => drop::<(String, u64)>((node, after_ms)),
            FaultKind::Crash { nodes } => drop::<Vec<String>>(nodes),
            FaultKind::PowerLoss { nodes } => drop::<Vec<String>>(nodes),
            FaultKind::PowerLossAtWrite { node, operations } => drop::<(String, u64)>((node, operations)),
            FaultKind::Pause { node } => drop::<String>(node),
            FaultKind::Wipe { node } => drop::<String>(node),
            FaultKind::RollingRestart { nodes, down_ms } => drop::<(Vec<String>, u64)>((nodes, down_ms)),
            FaultKind::Terminate { nodes } => drop::<Vec<String>>(nodes),
            FaultKind::RollingTerminate { nodes, down_ms } => drop::<(Vec<String>, u64)>((nodes, down_ms)),
            FaultKind::ReadError { node, after } => drop::<(String, u64)>((node, after)),
            FaultKind::WriteError { node, after } => drop::<(String, u64)>((node, after)),
            FaultKind::SyncError { node, after } => drop::<(String, u64)>((node, after)),
            FaultKind::DiskFull { node, free_bytes } => drop::<(String, u64)>((node, free_bytes)),
            FaultKind::DisksFull { nodes, free_bytes } => drop::<(Vec<String>, u64)>((nodes, free_bytes)),
            FaultKind::SlowDisk { node, min_ms, max_ms } => {
                drop::<(String, u64, u64)>((node, min_ms, max_ms))
            }
            FaultKind::StalledDisk { node } => drop::<String>(node),
            FaultKind::BitRot { node, sectors } => drop::<(String, u64)>((node, sectors)),
            FaultKind::LatentSectorError { node, sectors } => drop::<(String, u64)>((node, sectors)),
            FaultKind::MisdirectedWrite { node, after } => drop::<(String, u64)>((node, after)),
            FaultKind::ClockOffset { node, ms } => drop::<(String, i64)>((node, ms)),
            FaultKind::ClockJump { node, ms } => drop::<(String, i64)>((node, ms)),
            FaultKind::ClockDrift { node, ppm } => drop::<(String, i64)>((node, ppm)),
            FaultKind::ClockStrobe { node, ms, period_ms } => {
                drop::<(String, i64, u64)>((node, ms, period_ms))
            }
            FaultKind::SlowCpu { node, times } => drop::<(String, u64)>((node, times)),
            FaultKind::Impostor { node, folder } => drop::<(String, Folder)>((node, folder)),
            FaultKind::Liar { node, what } => drop::<(String, Lie)>((node, what)),
            FaultKind::Hostile { node, how } => drop::<(String, Hostility)>((node, how)),
            FaultKind::Rollback { node } => drop::<String>(node),
            FaultKind::Ruin { nodes, how } => drop::<(Vec<String>, Order)>((nodes, how)),
        }
    }
    implements!(FaultKind: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    const _: &[KindInfo] = FaultKind::ALL;
    const _: &[&str] = FaultKind::NAMES;
    fn _fault_kind_name(it: &FaultKind) -> &'static str {
        FaultKind::name(it)
    }
    fn _fault_kind_family(it: &FaultKind) -> Family {
        FaultKind::family(it)
    }
    fn _fault_kind_names_of(family: Family) -> &'static [&'static str] {
        FaultKind::names_of(family)
    }
    fn _fault_kind_machines(it: &FaultKind) -> Vec<&str> {
        FaultKind::machines(it)
    }
    fn _fault_kind_has_sides(it: &FaultKind) -> bool {
        FaultKind::has_sides(it)
    }
    fn _fault_kind_damages(it: &FaultKind) -> bool {
        FaultKind::damages(it)
    }
    fn _fault_kind_spoils(it: &FaultKind) -> bool {
        FaultKind::spoils(it)
    }
    fn _fault_kind_is_beyond(it: &FaultKind) -> bool {
        FaultKind::is_beyond(it)
    }
    fn _fault_kind_numbers(it: &FaultKind) -> Vec<Limited> {
        FaultKind::numbers(it)
    }

    fn _folder_match(it: Folder) {
        match it {
            Folder::Empty | Folder::Copied => {}
        }
    }
    implements!(Folder: Clone, Copy, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _hostility_match(it: Hostility) {
        match it {
            Hostility::SlowReader | Hostility::SlowWriter | Hostility::Silent | Hostility::Flood => {}
        }
    }
    implements!(Hostility: Clone, Copy, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _kind_info_fields(it: KindInfo) {
        let _: &'static str = it.name;
        let _: Family = it.family;
        let _: &'static [&'static str] = it.fields;
    }
    implements!(KindInfo: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    fn _kind_info_about(it: &KindInfo) -> &'static str {
        KindInfo::about(it)
    }

    fn _lie_match(it: Lie) {
        match it {
            Lie::Terms | Lie::Indexes | Lie::Commits | Lie::Snapshots | Lie::Frames | Lie::Forged => {}
        }
    }
    implements!(Lie: Clone, Copy, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _limited_literal(field: &'static str, value: u64, low: u64, high: u64) -> Limited {
        Limited { field, value, low, high }
    }
    implements!(Limited: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _order_match(it: Order) {
        match it {
            Order::Together | Order::OneAfterTheOther => {}
        }
    }
    implements!(Order: Clone, Copy, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _shape_match(it: Shape) {
        match it {
            Shape::Fixed | Shape::Uniform | Shape::Exponential | Shape::TwoMode => {}
        }
    }
    implements!(Shape: Clone, Copy, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _knob_literal(name: &'static str, low: u64, high: u64, about: &'static str) -> Knob {
        Knob { name, low, high, about }
    }
    implements!(Knob: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _values_alias(it: Values) -> std::collections::BTreeMap<String, u64> {
        it
    }

    const _: &str = NOBODY;

    const _: &str = CLIENTS;

    const _: &str = POINT;

    const _: &str = NEW_POINT;

    fn _is_aimed(selector: &str) -> bool {
        is_aimed(selector)
    }

    fn _plan_literal(
        scenario: String,
        seed: u64,
        duration_ms: u64,
        world: WorldKnobs,
        knobs: Values,
        faults: Vec<Fault>,
    ) -> Plan {
        Plan { scenario, seed, duration_ms, world, knobs, faults }
    }
    implements!(Plan: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _plan_from_toml(text: &str) -> Result<Plan, PlanError> {
        Plan::from_toml(text)
    }
    fn _plan_to_toml(it: &Plan) -> String {
        Plan::to_toml(it)
    }
    fn _plan_check_knobs(it: &Plan, knobs: &[Knob]) -> Result<(), PlanError> {
        Plan::check_knobs(it, knobs)
    }
    fn _plan_check(it: &Plan, machines: &[String]) -> Result<(), PlanError> {
        Plan::check(it, machines)
    }

    fn _world_knobs_literal(
        latency_us_min: u64,
        latency_us_max: u64,
        disk_us_min: u64,
        disk_us_max: u64,
        short_io_percent: u64,
        buggify: bool,
        priority_changes: Option<u32>,
    ) -> WorldKnobs {
        WorldKnobs {
            latency_us_min,
            latency_us_max,
            disk_us_min,
            disk_us_max,
            short_io_percent,
            buggify,
            priority_changes,
        }
    }
    implements!(WorldKnobs: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _world_knobs_of_seed(seed: u64) -> WorldKnobs {
        WorldKnobs::of_seed(seed)
    }
    fn _world_knobs_draw(rng: &mut kernel::rng::Rng) -> WorldKnobs {
        WorldKnobs::draw(rng)
    }
    fn _world_knobs_options(it: &WorldKnobs) -> kernel::Options {
        WorldKnobs::options(it)
    }

    fn _fault_literal(at_ms: u64, for_ms: u64, kind: FaultKind) -> Fault {
        Fault { at_ms, for_ms, kind }
    }
    implements!(Fault: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _fault_all_in_toml(text: &str) -> Result<Vec<Fault>, PlanError> {
        Fault::all_in_toml(text)
    }
}
