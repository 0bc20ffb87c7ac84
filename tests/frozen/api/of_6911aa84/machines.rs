//! The further public items of `kernel`.

mod _root {
    use crate::of_6911aa84::common::*;
    use ::kernel::{Failure, Options, Running, SimulationError, World};

    fn _running_wait<T>(it: Running<T>) {
        let _: Result<T, SimulationError> = Running::wait(it);
    }
    fn _running_wait_diagnosed<T>(it: Running<T>) {
        let _: Result<T, Failure> = Running::wait_diagnosed(it);
    }
    call!(World::date_ms(&World) -> u64);
    call!(World::set_date_ms(&World, u64));
    call!(World::let_time_pass(&World, Duration) -> kernel::injection::Injection);
    call!(World::pass_time_for_stock_programs_only(&World));
    call!(World::note_clock_read(&World));
    call!(World::write_back_disks(&World));
    call!(World::freeze(&World) -> Result<kernel::fork::Frozen<'_>, kernel::fork::HasThreads>);
    fn _world_interject(it: &World, future: impl Future<Output = ()> + Send + 'static) {
        let _: Option<kernel::task::JoinHandle<()>> = World::interject(it, future);
    }
    call!(World::tear_next_power_loss(&World, kernel::machine::MachineId, bool));
    call!(World::add_alias(&World, kernel::machine::MachineId, &str));
    call!(World::aliases(&World) -> Vec<(String, std::net::IpAddr)>);
    call!(World::sockets(&World, kernel::machine::MachineId) -> Vec<kernel::net::ListedSocket>);
    call!(World::fail_lookups(&World, kernel::machine::MachineId) -> kernel::injection::Injection);
    call!(World::can_look_up(&World, kernel::machine::MachineId) -> bool);
    call!(World::trap_call(&World, &[(kernel::machine::MachineId, kernel::machine::MachineId)], u64,
        kernel::net::Mishap) -> (kernel::injection::Injection, _));
    call!(World::hang_call(&World, kernel::injection::Injection, bool));
    call!(World::acts(&World) -> kernel::acts::Acts);
    fn _world_note_act(
        it: &World,
        machine: kernel::machine::MachineId,
        what: impl FnOnce() -> kernel::acts::What,
    ) {
        let _: () = World::note_act(it, machine, what);
    }
    call!(World::note_thread(&World, u32));
    call!(World::hand_over_to(&World, u64, &Options));
    call!(World::set_reseed(&World, Option<kernel::rng::Reseed>));
    call!(World::reseedings(&World) -> u32);
    call!(World::nth_point(&World, Option<&str>, Vec<kernel::machine::MachineId>, u64) -> _);
    call!(World::allow_wall_time(&World, u32));
}

mod _acts {
    use crate::of_6911aa84::common::*;
    use ::kernel::acts::{Act, Acts, End, Payload, What};

    fields!(Acts: all: Vec<Act>, is_cut: bool);
    implements!(Acts: Clone, Debug, Default, Send, Sync);
    fields!(Act: at_ns: u64, machine: u16, thread: Option<u32>, what: What);
    implements!(Act: Clone, Debug, Send, Sync);
    fields!(Payload: length: u64, kept: Vec<u8>);
    implements!(Payload: Clone, Debug, Default, Send, Sync);
    variants!(What: Connects { connection: u64, server: u16, address: std::net::SocketAddr }, Sends {
        end: End, bytes: Payload }, SendsLess { end: End, taken: usize, given: usize }, Arrives { end: End,
        total: u64 }, Reads { end: End, count: u64 }, Closes { 0: End }, Breaks { end: End, errno: i32 },
        Datagram { to: u16, port: u16, bytes: Payload, arrives_ns: Option<u64>, is_held: bool }, Creates {
        file: u64, path: Option<String> }, Writes { file: u64, path: Option<String>, offset: u64,
        bytes: Payload }, Resizes { file: u64, path: Option<String>, length: u64 }, Syncs { file: u64,
        path: Option<String> }, Renames { file: u64, from: String, to: String }, Removes { file: u64,
        path: Option<String> }, LosesData { file: u64, path: String, lengths: (u64, u64), ranges: Vec<(u64,
        Payload)> }, LosesName { path: String, is_gone: bool }, CallFails { call: &'static str, about: String,
        result: String }, Boots, Starts { command: String }, Runs { command: String }, Prints { 0: String },
        Ends { program: String, how: String }, Stalls { for_ns: u64, place: String }, Clock {
        from: Option<i64>, to: i64 });
    implements!(What: Clone, Debug, Send, Sync);
}

mod _disk {
    use crate::of_6911aa84::common::*;
    use ::kernel::disk::{At, Disk, FileKind, OpenFile, Snapshot, SnapshotEntry};

    call!(OpenFile::sync_range(&OpenFile, std::ops::Range<u64>) -> std::io::Result<()>);
    implements!(At: Clone, Copy, Debug, Send, Sync);
    call!(Disk::reopen(&Disk, &OpenFile, i32) -> std::io::Result<OpenFile>);
    call!(Disk::mknod_at(&Disk, At<'_>, u32) -> std::io::Result<()>);
    call!(Disk::used_bytes(&Disk) -> std::io::Result<u64>);
    call!(Snapshot::encode(&Snapshot) -> _);
    call!(Snapshot::decode(&[u8]) -> Option<Snapshot>);
    variants!(SnapshotEntry: Fifo);
    variants!(FileKind: Fifo);
}

mod _fork {
    use crate::of_6911aa84::common::*;
    use ::kernel::fork::{
        Frozen, HasThreads, Orphan, Side, adopt_orphans, copy_process, end_all_copies, end_copy, reap,
    };

    all_variants!(Side: Original, Copy);
    implements!(Side: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    call!(adopt_orphans());
    call!(copy_process() -> std::io::Result<Side>);
    call!(end_all_copies());
    call!(end_copy() -> _);
    call!(reap());
    implements!(HasThreads: Clone, Copy, Debug, Display, Eq, PartialEq, Send, Sync, std::error::Error);
    call!(Frozen::go_on_in_copy(Frozen<'_>) -> std::io::Result<Orphan>);
    implements!(Frozen: Sync);
    fn _orphan_adopt<T: Send + 'static>(it: Orphan, wall_limit: Duration) {
        let _: Option<kernel::Running<T>> = Orphan::adopt(it, wall_limit);
    }
    implements!(Orphan: Send, Sync);
}

mod _net {
    use crate::of_6911aa84::common::*;
    use ::kernel::net::{
        Address, Call, Descriptor, Envelope, Family, Kind, ListedSocket, Mishap, Received, Settings,
        SocketState, request_name,
    };

    fields!(Call: caller: kernel::machine::MachineId, callee: kernel::machine::MachineId, request: _,
        is_web: bool);
    implements!(Call: Clone, Debug, Send, Sync);
    variants!(Mishap: LoseReply, Hold, Answer { status: u16, is_applied: bool }, HangUp);
    implements!(Mishap: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    call!(Descriptor::unix_socket_at(&Descriptor, &Address) -> std::io::Result<u64>);
    call!(Descriptor::hand_to_program(&Descriptor));
    call!(Descriptor::spell_path(&Descriptor, PathBuf));
    call!(Descriptor::listed(&Descriptor) -> Option<ListedSocket>);
    call!(Descriptor::send_message(&Descriptor, &[u8], Option<&Address>, Envelope) -> std::io::Result<usize>);
    fields!(Received: envelope: Envelope);
    fields!(ListedSocket: number: u64, family: Family, kind: Kind, state: SocketState, local: Address,
        peer: Option<Address>, unix_peer: Option<u64>, receive_queue: usize, send_queue: usize);
    implements!(ListedSocket: Clone, Debug, Eq, PartialEq, Send, Sync);
    variants!(SocketState: Established, SynSent, FinWait, Closed, CloseWait, LastAck, Listening);
    implements!(SocketState: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    fields!(Envelope: local: Option<std::net::IpAddr>, hop_limit: Option<u8>, class: Option<u8>, tag: u64);
    implements!(Envelope: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync);
    call!(request_name(&[u8]) -> String);
    fields!(Settings: connect_retries: u32);
}

mod _profile {
    use crate::of_6911aa84::common::*;
    use ::kernel::profile::{CountingAllocator, Held, Section, SectionTimes, Span};

    implements!(CountingAllocator: Send, Sync);
    fields!(Held: now_bytes: u64, most_bytes: u64);
    implements!(Held: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync);
    variants!(Section: Rest, Network, Http, Store, Raft, Judges);
    value!(Section::ALL: [Section; 6]);
    call!(Section::name(Section) -> &'static str);
    implements!(Section: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    call!(SectionTimes::of(&SectionTimes, Section) -> Duration);
    call!(SectionTimes::add(&mut SectionTimes, Section, Duration));
    implements!(SectionTimes: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync);
    implements!(Span: Send, Sync);
}

mod _recording {
    use crate::of_6911aa84::common::*;
    use ::kernel::recording::unnoted;

    fn _unnoted<T>(work: impl FnOnce() -> T) {
        let _: T = unnoted(work);
    }
}

mod _task {
    use crate::of_6911aa84::common::*;
    use ::kernel::task::{AbortHandle, JoinHandle, release_counter, trap_counter};

    call!(release_counter());
    call!(trap_counter());
    fn _join_handle_is_finished<T>(it: &JoinHandle<T>) {
        let _: bool = JoinHandle::is_finished(it);
    }
    fn _join_handle_abort<T>(it: &JoinHandle<T>) {
        let _: () = JoinHandle::abort(it);
    }
    fn _join_handle_abort_handle<T>(it: &JoinHandle<T>) {
        let _: AbortHandle = JoinHandle::abort_handle(it);
    }
}
