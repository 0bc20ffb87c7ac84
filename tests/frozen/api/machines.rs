//! The public items of `kernel`.

mod _root {
    use ::kernel::{
        Failure, Options, Panic, Running, Simulation, SimulationError, World, afterlife as _, clock as _,
        current, disk as _, edges as _, injection as _, machine as _, mutant, mutants as _, net as _,
        outside, post_mortem, process as _, processor as _, processors, profile as _, recording as _,
        rng as _, sites, status as _, stops as _, stuck as _, task as _, timer as _, trace as _, waits as _,
        whereabouts, with_current,
    };

    fn _outside<T>(code: impl FnOnce() -> T) -> T {
        outside::<T>(code)
    }

    fn _panic_literal(text: String, place: String, machine: Option<String>, at_ns: Option<u64>) -> Panic {
        Panic { text, place, machine, at_ns }
    }
    implements!(Panic: Clone, Debug, Display, Eq, PartialEq, Send, Sync);
    fn _panic_is_abandoned(it: &Panic) -> bool {
        Panic::is_abandoned(it)
    }

    fn _post_mortem(look: impl FnOnce() + 'static) {
        post_mortem(look)
    }

    fn _failure_literal(error: SimulationError, diagnosis: Option<Box<kernel::stuck::Diagnosis>>) -> Failure {
        Failure { error, diagnosis }
    }
    implements!(Failure: Clone, Debug, Display, Send, Sync, std::error::Error);

    fn _running_wait<T>(it: Running<T>) -> Result<T, SimulationError> {
        <Running<T>>::wait(it)
    }
    fn _running_wait_diagnosed<T>(it: Running<T>) -> Result<T, Failure> {
        <Running<T>>::wait_diagnosed(it)
    }

    fn _processors() -> usize {
        processors()
    }

    fn _simulation_literal() -> Simulation {
        Simulation
    }
    implements!(Simulation: Send, Sync);
    fn _simulation_run<F, Fut, T>(seed: u64, options: Options, main: F) -> Result<T, SimulationError>
    where
        F: FnOnce(std::sync::Arc<World>) -> Fut + Send + 'static,
        Fut: Future<Output = T>,
        T: Send + 'static,
    {
        Simulation::run::<F, Fut, T>(seed, options, main)
    }
    fn _simulation_start<F, Fut, T>(
        seed: u64,
        options: Options,
        main: F,
    ) -> Result<Running<T>, SimulationError>
    where
        F: FnOnce(std::sync::Arc<World>) -> Fut + Send + 'static,
        Fut: Future<Output = T>,
        T: Send + 'static,
    {
        Simulation::start::<F, Fut, T>(seed, options, main)
    }

    fn _simulation_error_match(it: SimulationError) {
        match it {
            SimulationError::Panicked(a) => drop::<Panic>(a),
            SimulationError::Hung(a) => drop::<std::time::Duration>(a),
            SimulationError::Endless(a) => drop::<std::time::Duration>(a),
            SimulationError::NoThread(a) => drop::<String>(a),
        }
    }
    implements!(SimulationError: Clone, Debug, Display, Eq, PartialEq, Send, Sync, std::error::Error);

    fn _sites() -> Vec<&'static kernel::sites::Site> {
        sites()
    }

    fn _current() -> Option<std::sync::Arc<World>> {
        current()
    }

    fn _with_current<T>(act: impl FnOnce(&World) -> T) -> Option<T> {
        with_current::<T>(act)
    }

    fn _whereabouts() -> Option<(u16, u64)> {
        whereabouts()
    }

    fn _options_literal(
        latency: kernel::net::Latency,
        short_io_chance: f64,
        retransmission_limit: std::time::Duration,
        disk_delay_min: std::time::Duration,
        disk_delay_max: std::time::Duration,
        buggify: bool,
        keep_events: bool,
        wall_limit: std::time::Duration,
        simulated_limit: Option<std::time::Duration>,
        profile: bool,
        reseed: Option<kernel::rng::Reseed>,
        priority_changes: Option<u32>,
    ) -> Options {
        Options {
            latency,
            short_io_chance,
            retransmission_limit,
            disk_delay_min,
            disk_delay_max,
            buggify,
            keep_events,
            wall_limit,
            simulated_limit,
            profile,
            reseed,
            priority_changes,
        }
    }
    implements!(Options: Clone, Debug, Default, Send, Sync);

    implements!(World: Send, Sync);
    async fn _world_blocking<T: Send>(it: &World, work: impl FnOnce() -> T + Send) -> T {
        World::blocking::<T>(it, work).await
    }
    async fn _world_wait_for_disk(it: &World) {
        World::wait_for_disk(it).await
    }
    fn _world_at_crash_point<T>(
        it: &World,
        machine: kernel::machine::MachineId,
        call: impl FnOnce() -> T,
    ) -> Option<T> {
        World::at_crash_point::<T>(it, machine, call)
    }
    fn _world_allow_reading(it: &World, path: impl Into<std::path::PathBuf>) {
        World::allow_reading(it, path)
    }
    fn _world_peek_clocks_ns(it: &World) -> [u64; 2] {
        World::peek_clocks_ns(it)
    }
    fn _world_disturb_clock(
        it: &World,
        machine: kernel::machine::MachineId,
        fault: kernel::clock::ClockFault,
    ) -> kernel::injection::Injection {
        World::disturb_clock(it, machine, fault)
    }
    fn _world_machine_wall_ms(it: &World, machine: kernel::machine::MachineId) -> u64 {
        World::machine_wall_ms(it, machine)
    }
    fn _world_wall_ms(it: &World) -> u64 {
        World::wall_ms(it)
    }
    fn _world_wall(it: &World) -> std::time::SystemTime {
        World::wall(it)
    }
    fn _world_monotonic(it: &World) -> std::time::Instant {
        World::monotonic(it)
    }
    fn _world_disk(it: &World) -> std::io::Result<kernel::disk::Disk> {
        World::disk(it)
    }
    fn _world_memory_disk(it: &World) -> std::io::Result<kernel::disk::Disk> {
        World::memory_disk(it)
    }
    fn _world_is_disk_empty(it: &World, machine: kernel::machine::MachineId) -> bool {
        World::is_disk_empty(it, machine)
    }
    fn _world_snapshot_disk(it: &World, machine: kernel::machine::MachineId) -> kernel::disk::Snapshot {
        World::snapshot_disk(it, machine)
    }
    fn _world_restore_disk(
        it: &World,
        machine: kernel::machine::MachineId,
        snapshot: &kernel::disk::Snapshot,
    ) {
        World::restore_disk(it, machine, snapshot)
    }
    fn _world_set_disk_model(it: &World, model: kernel::disk::DiskModel) {
        World::set_disk_model(it, model)
    }
    fn _world_set_disk_model_of(
        it: &World,
        machine: kernel::machine::MachineId,
        model: kernel::disk::DiskModel,
    ) {
        World::set_disk_model_of(it, machine, model)
    }
    fn _world_disk_model(it: &World, machine: kernel::machine::MachineId) -> kernel::disk::DiskModel {
        World::disk_model(it, machine)
    }
    fn _world_injure_disk(
        it: &World,
        machine: kernel::machine::MachineId,
        fault: kernel::disk::DiskFault,
    ) -> kernel::injection::Injection {
        World::injure_disk(it, machine, fault)
    }
    fn _world_wipe_disk(it: &World, machine: kernel::machine::MachineId) {
        World::wipe_disk(it, machine)
    }
    fn _world_copy_disk(it: &World, from: kernel::machine::MachineId, to: kernel::machine::MachineId) {
        World::copy_disk(it, from, to)
    }
    fn _world_disk_files(
        it: &World,
        machine: kernel::machine::MachineId,
        wanted: impl Fn(&std::path::Path) -> bool,
    ) -> std::collections::BTreeMap<std::path::PathBuf, (u64, u64)> {
        World::disk_files(it, machine, wanted)
    }
    async fn _world_hold_disk_work(it: &World, machine: kernel::machine::MachineId) {
        World::hold_disk_work(it, machine).await
    }
    fn _world_add_machine<F, Fut>(
        it: &World,
        name: &str,
        ip: std::net::IpAddr,
        init: F,
    ) -> kernel::machine::MachineId
    where
        F: Fn() -> Fut + Send + Sync + 'static,
        Fut: Future<Output = ()> + 'static,
    {
        World::add_machine::<F, Fut>(it, name, ip, init)
    }
    fn _world_spawn_on<T: Send + 'static>(
        it: &World,
        machine: kernel::machine::MachineId,
        future: impl Future<Output = T> + Send + 'static,
    ) -> kernel::task::JoinHandle<T> {
        World::spawn_on::<T>(it, machine, future)
    }
    fn _world_crash(it: &World, machine: kernel::machine::MachineId) -> bool {
        World::crash(it, machine)
    }
    fn _world_power_loss(it: &World, machine: kernel::machine::MachineId) -> bool {
        World::power_loss(it, machine)
    }
    fn _world_start(it: &World, id: kernel::machine::MachineId) {
        World::start(it, id)
    }
    fn _world_has_ended(it: &World, id: kernel::machine::MachineId) -> bool {
        World::has_ended(it, id)
    }
    fn _world_pause(it: &World, id: kernel::machine::MachineId) -> bool {
        World::pause(it, id)
    }
    fn _world_resume(it: &World, id: kernel::machine::MachineId) -> bool {
        World::resume(it, id)
    }
    fn _world_arm_crash_point(
        it: &World,
        id: kernel::machine::MachineId,
        operations: u64,
        stop_kind: kernel::machine::StopKind,
    ) {
        World::arm_crash_point(it, id, operations, stop_kind)
    }
    fn _world_disarm_crash_point(it: &World, id: kernel::machine::MachineId) {
        World::disarm_crash_point(it, id)
    }
    fn _world_is_running(it: &World, id: kernel::machine::MachineId) -> bool {
        World::is_running(it, id)
    }
    fn _world_deaths_at(it: &World, ip: std::net::IpAddr) -> u32 {
        World::deaths_at(it, ip)
    }
    fn _world_deaths(it: &World, id: kernel::machine::MachineId) -> u32 {
        World::deaths(it, id)
    }
    fn _world_disk_counters(it: &World, id: kernel::machine::MachineId) -> kernel::disk::Counters {
        World::disk_counters(it, id)
    }
    fn _world_machine_named(it: &World, name: &str) -> Option<kernel::machine::MachineId> {
        World::machine_named(it, name)
    }
    fn _world_machine_names(it: &World) -> Vec<String> {
        World::machine_names(it)
    }
    fn _world_bind_datagrams(it: &World, address: &str) -> std::io::Result<kernel::net::Socket> {
        World::bind_datagrams(it, address)
    }
    fn _world_socket(
        it: &World,
        family: kernel::net::Family,
        kind: kernel::net::Kind,
    ) -> std::io::Result<kernel::net::Descriptor> {
        World::socket(it, family, kind)
    }
    fn _world_socket_pair(
        it: &World,
        kind: kernel::net::Kind,
    ) -> std::io::Result<(kernel::net::Descriptor, kernel::net::Descriptor)> {
        World::socket_pair(it, kind)
    }
    fn _world_host(it: &World, machine: kernel::machine::MachineId) -> (String, std::net::IpAddr) {
        World::host(it, machine)
    }
    fn _world_hosts(it: &World) -> Vec<(String, std::net::IpAddr)> {
        World::hosts(it)
    }
    fn _world_look_up(it: &World, address: &str) -> std::io::Result<std::net::SocketAddr> {
        World::look_up(it, address)
    }
    fn _world_look_up_all(it: &World, address: &str) -> std::io::Result<Vec<std::net::SocketAddr>> {
        World::look_up_all(it, address)
    }
    fn _world_degrade(
        it: &World,
        links: &[(kernel::machine::MachineId, kernel::machine::MachineId)],
        link: kernel::net::Link,
    ) -> kernel::injection::Injection {
        World::degrade(it, links, link)
    }
    fn _world_cut_links(
        it: &World,
        links: &[(kernel::machine::MachineId, kernel::machine::MachineId)],
    ) -> kernel::injection::Injection {
        World::cut_links(it, links)
    }
    fn _world_clog(
        it: &World,
        links: &[(kernel::machine::MachineId, kernel::machine::MachineId)],
    ) -> kernel::injection::Injection {
        World::clog(it, links)
    }
    fn _world_block_connects(
        it: &World,
        links: &[(kernel::machine::MachineId, kernel::machine::MachineId)],
        how: kernel::net::Connects,
    ) -> kernel::injection::Injection {
        World::block_connects(it, links, how)
    }
    fn _world_reset_connections(
        it: &World,
        links: &[(kernel::machine::MachineId, kernel::machine::MachineId)],
    ) -> kernel::injection::Injection {
        World::reset_connections(it, links)
    }
    fn _world_forget_connections(
        it: &World,
        links: &[(kernel::machine::MachineId, kernel::machine::MachineId)],
    ) -> kernel::injection::Injection {
        World::forget_connections(it, links)
    }
    fn _world_listen(it: &World, address: &str, backlog: u32) -> std::io::Result<kernel::net::Listener> {
        World::listen(it, address, backlog)
    }
    fn _world_listen_at(it: &World, path: &std::path::Path) -> std::io::Result<kernel::net::Listener> {
        World::listen_at(it, path)
    }
    fn _world_open_listener(
        it: &World,
        address: std::net::SocketAddr,
        backlog: u32,
    ) -> std::io::Result<kernel::net::Descriptor> {
        World::open_listener(it, address, backlog)
    }
    fn _world_open_bound(
        it: &World,
        kind: kernel::net::Kind,
        address: &kernel::net::Address,
    ) -> std::io::Result<kernel::net::Descriptor> {
        World::open_bound(it, kind, address)
    }
    async fn _world_open_stream(
        it: &World,
        address: &kernel::net::Address,
    ) -> std::io::Result<kernel::net::Descriptor> {
        World::open_stream(it, address).await
    }
    async fn _world_open_stream_to(it: &World, address: &str) -> std::io::Result<kernel::net::Descriptor> {
        World::open_stream_to(it, address).await
    }
    async fn _world_connect(it: &World, address: &str) -> std::io::Result<kernel::net::Stream> {
        World::connect(it, address).await
    }
    async fn _world_connect_at(it: &World, path: &std::path::Path) -> std::io::Result<kernel::net::Stream> {
        World::connect_at(it, path).await
    }
    fn _world_connected_pair(it: &World) -> std::io::Result<(kernel::net::Stream, kernel::net::Stream)> {
        World::connected_pair(it)
    }
    fn _world_spawn_process<T: Send + 'static>(
        it: &World,
        machine: kernel::machine::MachineId,
        main: impl Future<Output = T> + Send + 'static,
    ) -> (kernel::process::ProcessId, kernel::task::JoinHandle<T>) {
        World::spawn_process::<T>(it, machine, main)
    }
    fn _world_kill_process(it: &World, b: kernel::process::ProcessId) -> bool {
        World::kill_process(it, b)
    }
    fn _world_slow_processor(
        it: &World,
        machine: kernel::machine::MachineId,
        times: u64,
    ) -> kernel::injection::Injection {
        World::slow_processor(it, machine, times)
    }
    fn _world_allow_long_waits(it: &World) {
        World::allow_long_waits(it)
    }
    fn _world_abandon_run(it: &World, reason: String) {
        World::abandon_run(it, reason)
    }
    fn _world_recording(it: &World) -> kernel::recording::Recording {
        World::recording(it)
    }
    fn _world_is_recording(it: &World) -> bool {
        World::is_recording(it)
    }
    fn _world_site_counts(it: &World) -> Vec<kernel::sites::SiteCount> {
        World::site_counts(it)
    }
    fn _world_next_point(
        it: &World,
        name: Option<&str>,
        among: Vec<kernel::machine::MachineId>,
    ) -> impl Future<Output = Option<(kernel::machine::MachineId, &'static kernel::sites::Site)>> + use<>
    {
        World::next_point(it, name, among)
    }
    fn _world_stop_buggify(it: &World) {
        World::stop_buggify(it)
    }
    fn _world_broken_laws(it: &World) -> Vec<kernel::sites::Broken> {
        World::broken_laws(it)
    }
    fn _world_statuses(it: &World) -> Vec<kernel::status::Status> {
        World::statuses(it)
    }
    fn _world_next_task_id(it: &World) -> u64 {
        World::next_task_id(it)
    }
    fn _world_terminate(it: &World, id: kernel::machine::MachineId) -> kernel::machine::Asked {
        World::terminate(it, id)
    }
    fn _world_listen_for_the_end(it: &World) -> std::io::Result<std::sync::Arc<kernel::machine::Ending>> {
        World::listen_for_the_end(it)
    }
    fn _world_is_asked_to_end(it: &World) -> bool {
        World::is_asked_to_end(it)
    }
    fn _world_spawn_blocking<T: Send + 'static>(
        it: std::sync::Arc<World>,
        work: impl FnOnce() -> T + Send + 'static,
        origin: &'static std::panic::Location<'static>,
    ) -> kernel::task::JoinHandle<T> {
        World::spawn_blocking::<T>(it, work, origin)
    }
    fn _world_set_turn_limit(it: &World, limit: std::time::Duration) {
        World::set_turn_limit(it, limit)
    }
    fn _world_now_ns(it: &World) -> u64 {
        World::now_ns(it)
    }
    fn _world_take_profile(it: &World) -> Option<rt::profile::SectionTimes> {
        World::take_profile(it)
    }
    fn _world_memory(it: &World, machine: kernel::machine::MachineId) -> Option<rt::profile::Held> {
        World::memory(it, machine)
    }
    fn _world_bites(it: &World, injection: kernel::injection::Injection) -> u64 {
        World::bites(it, injection)
    }
    fn _world_mend(it: &World, injection: kernel::injection::Injection) -> u64 {
        World::mend(it, injection)
    }
    fn _world_trace(it: &World) {
        World::trace(it);
    }
    fn _world_record(it: &World, node: u16, kind: &'static str, subject: u64, detail: u64) {
        World::record(it, node, kind, subject, detail)
    }
    fn _world_fill_random(it: &World, bytes: &mut [u8]) {
        World::fill_random(it, bytes)
    }
    fn _world_current_machine(it: &World) -> std::io::Result<kernel::machine::MachineId> {
        World::current_machine(it)
    }
}

mod _afterlife {
    use ::kernel::afterlife::is_dead;

    fn _is_dead() -> bool {
        is_dead()
    }
}

mod _clock {
    use ::kernel::clock::ClockFault;

    fn _clock_fault_match(it: ClockFault) {
        match it {
            ClockFault::Offset { ms } => drop::<i64>(ms),
            ClockFault::Jump { ms } => drop::<i64>(ms),
            ClockFault::Drift { ppm } => drop::<i64>(ppm),
            ClockFault::Strobe { ms, period } => drop::<(i64, std::time::Duration)>((ms, period)),
        }
    }
    implements!(ClockFault: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
}

mod _disk {
    use ::kernel::disk::{
        At, Caller, Counters, Disk, DiskFault, DiskModel, Entry, FileKind, LockKind, LockOwner, Mapping,
        OpenFile, RecordLock, SetTime, Snapshot, SnapshotEntry, Stat,
    };

    fn _caller_fields(it: Caller) {
        let _: u32 = it.pid;
        let _: u32 = it.uid;
        let _: u32 = it.gid;
        let _: Vec<u32> = it.groups;
        let _: u32 = it.umask;
    }
    implements!(Caller: Clone, Debug, Default, Eq, PartialEq, Send, Sync);
    fn _caller_new(uid: u32, gid: u32) -> Caller {
        Caller::new(uid, gid)
    }

    fn _counters_literal(
        operations: u64,
        writes: u64,
        written_bytes: u64,
        reads: u64,
        syncs: u64,
        lost_writes: u64,
        crash_points: u64,
    ) -> Counters {
        Counters { operations, writes, written_bytes, reads, syncs, lost_writes, crash_points }
    }
    implements!(Counters: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync);

    fn _disk_fault_match(it: DiskFault) {
        match it {
            DiskFault::ReadError { after } => drop::<u64>(after),
            DiskFault::WriteError { after } => drop::<u64>(after),
            DiskFault::SyncError { after } => drop::<u64>(after),
            DiskFault::Full { free_bytes } => drop::<u64>(free_bytes),
            DiskFault::Slow { min, max } => drop::<(std::time::Duration, std::time::Duration)>((min, max)),
            DiskFault::Rot { sectors } => drop::<u64>(sectors),
            DiskFault::LatentSectorError { sectors } => drop::<u64>(sectors),
            DiskFault::MisdirectedWrite { after } => drop::<u64>(after),
            DiskFault::Stall => {}
        }
    }
    implements!(DiskFault: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    implements!(Mapping: Clone, Debug, Send, Sync, std::os::fd::AsFd);
    fn _mapping_expect_stores(it: &Mapping) -> std::io::Result<()> {
        Mapping::expect_stores(it)
    }
    fn _mapping_make_writable(it: &Mapping) -> std::io::Result<()> {
        Mapping::make_writable(it)
    }
    fn _mapping_file(it: &Mapping) -> &OpenFile {
        Mapping::file(it)
    }

    implements!(OpenFile: Clone, Debug, Send, Sync);
    fn _open_file_flags(it: &OpenFile) -> i32 {
        OpenFile::flags(it)
    }
    fn _open_file_set_flags(it: &OpenFile, flags: i32) -> std::io::Result<()> {
        OpenFile::set_flags(it, flags)
    }
    fn _open_file_pread(it: &OpenFile, offset: u64, buffer: &mut [u8]) -> std::io::Result<usize> {
        OpenFile::pread(it, offset, buffer)
    }
    fn _open_file_read(it: &OpenFile, buffer: &mut [u8]) -> std::io::Result<usize> {
        OpenFile::read(it, buffer)
    }
    fn _open_file_read_at(it: &OpenFile, offset: u64, buffer: &mut [u8]) -> std::io::Result<()> {
        OpenFile::read_at(it, offset, buffer)
    }
    fn _open_file_pwrite(it: &OpenFile, offset: u64, bytes: &[u8]) -> std::io::Result<usize> {
        OpenFile::pwrite(it, offset, bytes)
    }
    fn _open_file_write(it: &OpenFile, bytes: &[u8]) -> std::io::Result<usize> {
        OpenFile::write(it, bytes)
    }
    fn _open_file_write_at(it: &OpenFile, offset: u64, bytes: &[u8]) -> std::io::Result<()> {
        OpenFile::write_at(it, offset, bytes)
    }
    fn _open_file_seek(it: &OpenFile, to: std::io::SeekFrom) -> std::io::Result<u64> {
        OpenFile::seek(it, to)
    }
    fn _open_file_set_len(it: &OpenFile, len: u64) -> std::io::Result<()> {
        OpenFile::set_len(it, len)
    }
    fn _open_file_allocate(it: &OpenFile, mode: i32, offset: u64, len: u64) -> std::io::Result<()> {
        OpenFile::allocate(it, mode, offset, len)
    }
    fn _open_file_sync(it: &OpenFile) -> std::io::Result<()> {
        OpenFile::sync(it)
    }
    fn _open_file_sync_all(it: &OpenFile) -> std::io::Result<()> {
        OpenFile::sync_all(it)
    }
    fn _open_file_map(it: &OpenFile, is_writable: bool) -> std::io::Result<Mapping> {
        OpenFile::map(it, is_writable)
    }
    fn _open_file_size_bytes(it: &OpenFile) -> std::io::Result<u64> {
        OpenFile::size_bytes(it)
    }
    fn _open_file_path(it: &OpenFile) -> Option<std::path::PathBuf> {
        OpenFile::path(it)
    }
    fn _open_file_stat(it: &OpenFile) -> std::io::Result<Stat> {
        OpenFile::stat(it)
    }
    fn _open_file_chmod(it: &OpenFile, mode: u32) -> std::io::Result<()> {
        OpenFile::chmod(it, mode)
    }
    fn _open_file_chown(it: &OpenFile, uid: Option<u32>, gid: Option<u32>) -> std::io::Result<()> {
        OpenFile::chown(it, uid, gid)
    }
    fn _open_file_set_times(it: &OpenFile, accessed: SetTime, modified: SetTime) -> std::io::Result<()> {
        OpenFile::set_times(it, accessed, modified)
    }
    fn _open_file_entries(it: &OpenFile) -> std::io::Result<Vec<Entry>> {
        OpenFile::entries(it)
    }
    fn _open_file_lock(it: &OpenFile) -> std::io::Result<()> {
        OpenFile::lock(it)
    }
    fn _open_file_flock(it: &OpenFile, kind: Option<LockKind>) -> std::io::Result<()> {
        OpenFile::flock(it, kind)
    }
    fn _open_file_lock_range(
        it: &OpenFile,
        owner: LockOwner,
        kind: Option<LockKind>,
        range: std::ops::Range<u64>,
    ) -> std::io::Result<()> {
        OpenFile::lock_range(it, owner, kind, range)
    }
    fn _open_file_lock_in_the_way(
        it: &OpenFile,
        owner: LockOwner,
        kind: LockKind,
        range: std::ops::Range<u64>,
    ) -> std::io::Result<Option<RecordLock>> {
        OpenFile::lock_in_the_way(it, owner, kind, range)
    }

    fn _at_root<'a>(path: &'a (impl AsRef<std::path::Path> + ?Sized)) -> At<'a> {
        At::root(path)
    }
    fn _at_within<'a>(directory: &'a OpenFile, path: &'a (impl AsRef<std::path::Path> + ?Sized)) -> At<'a> {
        At::within(directory, path)
    }
    fn _at_no_follow<'a>(it: At<'a>) -> At<'a> {
        At::no_follow(it)
    }

    implements!(Disk: Clone, Send, Sync);
    fn _disk_for_caller(it: &Disk, caller: Caller) -> Disk {
        Disk::for_caller(it, caller)
    }
    fn _disk_open_at(it: &Disk, at: At<'_>, flags: i32, mode: u32) -> std::io::Result<OpenFile> {
        Disk::open_at(it, at, flags, mode)
    }
    fn _disk_stat_at(it: &Disk, at: At<'_>) -> std::io::Result<Stat> {
        Disk::stat_at(it, at)
    }
    fn _disk_access_at(it: &Disk, at: At<'_>, wanted: i32) -> std::io::Result<()> {
        Disk::access_at(it, at, wanted)
    }
    fn _disk_mkdir_at(it: &Disk, at: At<'_>, mode: u32) -> std::io::Result<()> {
        Disk::mkdir_at(it, at, mode)
    }
    fn _disk_unlink_at(it: &Disk, at: At<'_>) -> std::io::Result<()> {
        Disk::unlink_at(it, at)
    }
    fn _disk_rmdir_at(it: &Disk, at: At<'_>) -> std::io::Result<()> {
        Disk::rmdir_at(it, at)
    }
    fn _disk_rename_at(it: &Disk, from: At<'_>, to: At<'_>, flags: u32) -> std::io::Result<()> {
        Disk::rename_at(it, from, to, flags)
    }
    fn _disk_link_at(it: &Disk, original: At<'_>, link: At<'_>) -> std::io::Result<()> {
        Disk::link_at(it, original, link)
    }
    fn _disk_symlink_at(it: &Disk, target: &std::path::Path, link: At<'_>) -> std::io::Result<()> {
        Disk::symlink_at(it, target, link)
    }
    fn _disk_read_link_at(it: &Disk, at: At<'_>) -> std::io::Result<std::path::PathBuf> {
        Disk::read_link_at(it, at)
    }
    fn _disk_chmod_at(it: &Disk, at: At<'_>, mode: u32) -> std::io::Result<()> {
        Disk::chmod_at(it, at, mode)
    }
    fn _disk_chown_at(it: &Disk, at: At<'_>, uid: Option<u32>, gid: Option<u32>) -> std::io::Result<()> {
        Disk::chown_at(it, at, uid, gid)
    }
    fn _disk_set_times_at(
        it: &Disk,
        at: At<'_>,
        accessed: SetTime,
        modified: SetTime,
    ) -> std::io::Result<()> {
        Disk::set_times_at(it, at, accessed, modified)
    }
    fn _disk_truncate_at(it: &Disk, at: At<'_>, len: u64) -> std::io::Result<()> {
        Disk::truncate_at(it, at, len)
    }
    fn _disk_canonicalize(it: &Disk, at: At<'_>) -> std::io::Result<std::path::PathBuf> {
        Disk::canonicalize(it, at)
    }
    fn _disk_sync_all(it: &Disk) -> std::io::Result<()> {
        Disk::sync_all(it)
    }
    fn _disk_space(it: &Disk) -> std::io::Result<(u64, u64)> {
        Disk::space(it)
    }
    fn _disk_open(it: &Disk, path: &std::path::Path, create: bool) -> std::io::Result<OpenFile> {
        Disk::open(it, path, create)
    }
    fn _disk_create_dir_all(it: &Disk, path: &std::path::Path) -> std::io::Result<()> {
        Disk::create_dir_all(it, path)
    }
    fn _disk_create_dir_all_with(it: &Disk, path: &std::path::Path, mode: u32) -> std::io::Result<()> {
        Disk::create_dir_all_with(it, path, mode)
    }
    fn _disk_sync_dir(it: &Disk, path: &std::path::Path) -> std::io::Result<()> {
        Disk::sync_dir(it, path)
    }
    fn _disk_rename(it: &Disk, from: &std::path::Path, to: &std::path::Path) -> std::io::Result<()> {
        Disk::rename(it, from, to)
    }
    fn _disk_remove(it: &Disk, path: &std::path::Path) -> std::io::Result<()> {
        Disk::remove(it, path)
    }
    fn _disk_list(it: &Disk, path: &std::path::Path) -> std::io::Result<Vec<std::path::PathBuf>> {
        Disk::list(it, path)
    }

    fn _lock_kind_match(it: LockKind) {
        match it {
            LockKind::Shared | LockKind::Exclusive => {}
        }
    }
    implements!(LockKind: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _lock_owner_match(it: LockOwner) {
        match it {
            LockOwner::Process(a) => drop::<u32>(a),
            LockOwner::Description => {}
        }
    }
    implements!(LockOwner: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _record_lock_fields(it: RecordLock) {
        let _: LockOwner = it.owner;
        let _: LockKind = it.kind;
        let _: std::ops::Range<u64> = it.range;
    }
    implements!(RecordLock: Clone, Debug, Eq, PartialEq, Send, Sync);

    fn _disk_model_match(it: DiskModel) {
        match it {
            DiskModel::Ext4Ordered | DiskModel::Posix => {}
            _ => {}
        }
    }
    implements!(DiskModel: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync);

    implements!(Snapshot: Clone, Default, Send, Sync);
    fn _snapshot_entries(it: &Snapshot) -> impl Iterator<Item = (std::path::PathBuf, SnapshotEntry)> {
        Snapshot::entries(it)
    }

    fn _snapshot_entry_match(it: SnapshotEntry) {
        match it {
            SnapshotEntry::File(a) => drop::<Vec<u8>>(a),
            SnapshotEntry::Symlink(a) => drop::<std::ffi::OsString>(a),
            SnapshotEntry::Directory => {}
            _ => {}
        }
    }
    implements!(SnapshotEntry: Clone, Debug, Eq, PartialEq, Send, Sync);

    fn _entry_fields(it: Entry) {
        let _: std::ffi::OsString = it.name;
        let _: u64 = it.ino;
        let _: FileKind = it.kind;
    }
    implements!(Entry: Clone, Debug, Eq, PartialEq, Send, Sync);

    fn _file_kind_match(it: FileKind) {
        match it {
            FileKind::File | FileKind::Directory | FileKind::Symlink | FileKind::Socket => {}
            _ => {}
        }
    }
    implements!(FileKind: Clone, Copy, Debug, Eq, Hash, PartialEq, Send, Sync);
    fn _file_kind_mode_bits(it: FileKind) -> u32 {
        FileKind::mode_bits(it)
    }

    fn _set_time_match(it: SetTime) {
        match it {
            SetTime::To(a) => drop::<std::time::SystemTime>(a),
            SetTime::Omit | SetTime::Now => {}
        }
    }
    implements!(SetTime: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _stat_fields(it: Stat) {
        let _: u64 = it.ino;
        let _: FileKind = it.kind;
        let _: u32 = it.permissions;
        let _: u64 = it.links;
        let _: u32 = it.uid;
        let _: u32 = it.gid;
        let _: u64 = it.size;
        let _: u64 = it.blocks;
        let _: std::time::SystemTime = it.accessed;
        let _: std::time::SystemTime = it.modified;
        let _: std::time::SystemTime = it.changed;
        let _: std::time::SystemTime = it.created;
    }
    implements!(Stat: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    fn _stat_mode(it: &Stat) -> u32 {
        Stat::mode(it)
    }
}

mod _edges {
    use ::kernel::edges::{Edge, count_from, take};

    fn _edge_alias(it: Edge) -> (u32, u32) {
        it
    }

    fn _count_from(now_ns: u64) {
        count_from(now_ns)
    }

    fn _take() -> Vec<Edge> {
        take()
    }
}

mod _injection {
    use ::kernel::injection::Injection;

    implements!(Injection: Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Send, Sync);
}

mod _machine {
    use ::kernel::machine::{Asked, Ending, MachineId, StopKind};

    implements!(MachineId: Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Send, Sync);
    fn _machine_id_number(it: MachineId) -> u16 {
        MachineId::number(it)
    }

    fn _stop_kind_match(it: StopKind) {
        match it {
            StopKind::Crash | StopKind::Power => {}
        }
    }
    implements!(StopKind: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _asked_match(it: Asked) {
        match it {
            Asked::Nobody | Asked::Killed | Asked::Told => {}
        }
    }
    implements!(Asked: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    implements!(Ending: Default, Send, Sync);
    async fn _ending_asked(it: &Ending) {
        Ending::asked(it).await
    }
    fn _ending_times(it: &Ending) -> u64 {
        Ending::times(it)
    }
    async fn _ending_asked_after(it: &Ending, times: u64) -> u64 {
        Ending::asked_after(it, times).await
    }
}

mod _mutants {
    use ::kernel::mutants::{MUTANT, mutant};

    const _: &str = MUTANT;
}

mod _net {
    use ::kernel::net::{
        Address, Connects, Descriptor, Direction, Family, Kind, Latency, Link, Listener, Readiness, Received,
        Settings, Socket, Stream, WINDOW_BYTES, link as _,
    };

    fn _address_match(it: Address) {
        match it {
            Address::Ip(a) => drop::<std::net::SocketAddr>(a),
            Address::Path(a) => drop::<std::path::PathBuf>(a),
            Address::Abstract(a) => drop::<Vec<u8>>(a),
            Address::Unnamed => {}
            _ => {}
        }
    }
    implements!(Address: Clone, Debug, Eq, PartialEq, Send, Sync);
    fn _address_ip(it: &Address) -> std::net::SocketAddr {
        Address::ip(it)
    }
    fn _address_path(it: &Address) -> &std::path::Path {
        Address::path(it)
    }

    fn _family_match(it: Family) {
        match it {
            Family::Ipv4 | Family::Ipv6 | Family::Unix => {}
            _ => {}
        }
    }
    implements!(Family: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    fn _family_of(ip: std::net::IpAddr) -> Family {
        Family::of(ip)
    }

    fn _kind_match(it: Kind) {
        match it {
            Kind::Stream | Kind::Datagram => {}
            _ => {}
        }
    }
    implements!(Kind: Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Send, Sync);

    implements!(Socket: Send, Sync);
    fn _socket_local_addr(it: &Socket) -> std::net::SocketAddr {
        Socket::local_addr(it)
    }
    fn _socket_send_to(it: &Socket, bytes: &[u8], address: &str) -> std::io::Result<usize> {
        Socket::send_to(it, bytes, address)
    }
    async fn _socket_recv_from(
        it: &Socket,
        buffer: &mut [u8],
    ) -> std::io::Result<(usize, std::net::SocketAddr)> {
        Socket::recv_from(it, buffer).await
    }

    implements!(Descriptor: Clone, Debug, Send, Sync);
    fn _descriptor_number(it: &Descriptor) -> u64 {
        Descriptor::number(it)
    }
    fn _descriptor_unix_peer(it: &Descriptor) -> Option<u64> {
        Descriptor::unix_peer(it)
    }
    fn _descriptor_family(it: &Descriptor) -> Family {
        Descriptor::family(it)
    }
    fn _descriptor_kind(it: &Descriptor) -> Kind {
        Descriptor::kind(it)
    }
    fn _descriptor_bind(it: &Descriptor, address: &Address) -> std::io::Result<()> {
        Descriptor::bind(it, address)
    }
    fn _descriptor_listen(it: &Descriptor, backlog: u32) -> std::io::Result<()> {
        Descriptor::listen(it, backlog)
    }
    fn _descriptor_accept(it: &Descriptor) -> std::io::Result<(Descriptor, Address)> {
        Descriptor::accept(it)
    }
    fn _descriptor_connect(it: &Descriptor, address: &Address) -> std::io::Result<()> {
        Descriptor::connect(it, address)
    }
    fn _descriptor_send(it: &Descriptor, bytes: &[u8]) -> std::io::Result<usize> {
        Descriptor::send(it, bytes)
    }
    fn _descriptor_send_to(it: &Descriptor, bytes: &[u8], to: &Address) -> std::io::Result<usize> {
        Descriptor::send_to(it, bytes, to)
    }
    fn _descriptor_receive(
        it: &Descriptor,
        buffer: &mut tokio::io::ReadBuf<'_>,
    ) -> std::io::Result<Received> {
        Descriptor::receive(it, buffer)
    }
    fn _descriptor_peek(it: &Descriptor, buffer: &mut tokio::io::ReadBuf<'_>) -> std::io::Result<Received> {
        Descriptor::peek(it, buffer)
    }
    fn _descriptor_available_bytes(it: &Descriptor) -> std::io::Result<usize> {
        Descriptor::available_bytes(it)
    }
    fn _descriptor_shutdown(it: &Descriptor, how: std::net::Shutdown) -> std::io::Result<()> {
        Descriptor::shutdown(it, how)
    }
    fn _descriptor_local_address(it: &Descriptor) -> Address {
        Descriptor::local_address(it)
    }
    fn _descriptor_peer_address(it: &Descriptor) -> std::io::Result<Address> {
        Descriptor::peer_address(it)
    }
    fn _descriptor_take_error(it: &Descriptor) -> std::io::Result<Option<std::io::Error>> {
        Descriptor::take_error(it)
    }
    fn _descriptor_settings(it: &Descriptor) -> Settings {
        Descriptor::settings(it)
    }
    fn _descriptor_configure(it: &Descriptor, change: impl FnOnce(&mut Settings)) -> std::io::Result<()> {
        Descriptor::configure(it, change)
    }
    fn _descriptor_set_membership(
        it: &Descriptor,
        group: std::net::IpAddr,
        member: bool,
    ) -> std::io::Result<()> {
        Descriptor::set_membership(it, group, member)
    }
    fn _descriptor_readiness(it: &Descriptor) -> Readiness {
        Descriptor::readiness(it)
    }
    fn _descriptor_edges(it: &Descriptor, direction: Direction) -> u64 {
        Descriptor::edges(it, direction)
    }
    fn _descriptor_wake_at_edge(it: &Descriptor, direction: Direction, waker: &std::task::Waker) {
        Descriptor::wake_at_edge(it, direction, waker)
    }
    fn _descriptor_poll_io<T>(
        it: &Descriptor,
        cx: &std::task::Context<'_>,
        direction: Direction,
        call: impl FnOnce(&Descriptor) -> std::io::Result<T>,
    ) -> std::task::Poll<std::io::Result<T>> {
        Descriptor::poll_io::<T>(it, cx, direction, call)
    }
    async fn _descriptor_dial(it: &Descriptor, address: &Address) -> std::io::Result<()> {
        Descriptor::dial(it, address).await
    }
    fn _descriptor_reachable_address(it: &Descriptor) -> std::net::SocketAddr {
        Descriptor::reachable_address(it)
    }

    fn _received_fields(it: Received) {
        let _: usize = it.len;
        let _: usize = it.full_len;
        let _: Address = it.from;
    }
    implements!(Received: Clone, Debug, Eq, PartialEq, Send, Sync);

    fn _connects_match(it: Connects) {
        match it {
            Connects::Hang | Connects::Refuse | Connects::Reset => {}
        }
    }
    implements!(Connects: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _latency_match(it: Latency) {
        match it {
            Latency::Fixed(a) => drop::<std::time::Duration>(a),
            Latency::Uniform { min, max } => drop::<(std::time::Duration, std::time::Duration)>((min, max)),
            Latency::Exponential { floor, mean, cap } => {
                drop::<(std::time::Duration, std::time::Duration, std::time::Duration)>((floor, mean, cap))
            }
            Latency::TwoMode { usual, rare, rare_chance } => drop::<(
                (std::time::Duration, std::time::Duration),
                (std::time::Duration, std::time::Duration),
                f64,
            )>((usual, rare, rare_chance)),
        }
    }
    implements!(Latency: Clone, Copy, Debug, PartialEq, Send, Sync);
    fn _latency_draw(it: &Latency, rng: &mut kernel::rng::Rng) -> std::time::Duration {
        Latency::draw(it, rng)
    }

    fn _link_literal(
        latency: Option<Latency>,
        jitter: std::time::Duration,
        loss: f64,
        bandwidth_bytes_per_s: Option<u64>,
        queue_bytes: Option<u64>,
        duplicate: f64,
        reorder: f64,
    ) -> Link {
        Link { latency, jitter, loss, bandwidth_bytes_per_s, queue_bytes, duplicate, reorder }
    }
    implements!(Link: Clone, Copy, Debug, Default, PartialEq, Send, Sync);

    implements!(Listener: Send, Sync);
    fn _listener_local_addr(it: &Listener) -> std::net::SocketAddr {
        Listener::local_addr(it)
    }
    fn _listener_path(it: &Listener) -> &std::path::Path {
        Listener::path(it)
    }
    async fn _listener_accept(it: &Listener) -> std::io::Result<Stream> {
        Listener::accept(it).await
    }

    fn _direction_match(it: Direction) {
        match it {
            Direction::Read | Direction::Write => {}
        }
    }
    implements!(Direction: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _readiness_fields(it: Readiness) {
        let _: bool = it.readable;
        let _: bool = it.writable;
        let _: bool = it.read_closed;
        let _: bool = it.hung_up;
        let _: bool = it.error;
    }
    implements!(Readiness: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync);

    fn _settings_fields(it: Settings) {
        let _: bool = it.reuse_address;
        let _: bool = it.reuse_port;
        let _: bool = it.v6_only;
        let _: Option<std::time::Duration> = it.linger;
        let _: bool = it.keep_alive;
        let _: std::time::Duration = it.keep_alive_idle;
        let _: std::time::Duration = it.keep_alive_interval;
        let _: u32 = it.keep_alive_probes;
        let _: Option<std::time::Duration> = it.user_timeout;
        let _: bool = it.broadcast;
        let _: bool = it.multicast_loop_v4;
        let _: bool = it.multicast_loop_v6;
        let _: u32 = it.multicast_ttl_v4;
        let _: bool = it.no_delay;
        let _: bool = it.quick_ack;
        let _: u32 = it.ttl;
        let _: u8 = it.type_of_service;
        let _: u8 = it.traffic_class;
    }
    implements!(Settings: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    fn _settings_send_buffer_bytes(it: &Settings) -> usize {
        Settings::send_buffer_bytes(it)
    }
    fn _settings_set_send_buffer_bytes(it: &mut Settings, bytes: usize) {
        Settings::set_send_buffer_bytes(it, bytes)
    }
    fn _settings_receive_buffer_bytes(it: &Settings) -> usize {
        Settings::receive_buffer_bytes(it)
    }
    fn _settings_set_receive_buffer_bytes(it: &mut Settings, bytes: usize) {
        Settings::set_receive_buffer_bytes(it, bytes)
    }

    implements!(Stream: Send, Sync);
    fn _stream_peer_addr(it: &Stream) -> std::net::SocketAddr {
        Stream::peer_addr(it)
    }
    fn _stream_peer_path(it: &Stream) -> &std::path::Path {
        Stream::peer_path(it)
    }
    fn _stream_local_addr(it: &Stream) -> std::net::SocketAddr {
        Stream::local_addr(it)
    }
    fn _stream_local_path(it: &Stream) -> &std::path::Path {
        Stream::local_path(it)
    }
    fn _stream_poll_read(
        it: &mut Stream,
        cx: &mut std::task::Context<'_>,
        buffer: &mut tokio::io::ReadBuf<'_>,
    ) -> std::task::Poll<std::io::Result<()>> {
        Stream::poll_read(it, cx, buffer)
    }
    fn _stream_poll_write(
        it: &mut Stream,
        cx: &mut std::task::Context<'_>,
        bytes: &[u8],
    ) -> std::task::Poll<std::io::Result<usize>> {
        Stream::poll_write(it, cx, bytes)
    }
    fn _stream_shutdown(it: &mut Stream) -> std::io::Result<()> {
        Stream::shutdown(it)
    }

    const _: usize = WINDOW_BYTES;
}

mod _process {
    use ::kernel::process::ProcessId;

    implements!(ProcessId: Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Send, Sync);
}

mod _processor {
    use ::kernel::processor::{BLOCKING_CORES, work, yield_now};

    const _: usize = BLOCKING_CORES;

    fn _work(nanoseconds: u64) {
        work(nanoseconds)
    }

    async fn _yield_now() {
        yield_now().await
    }
}

mod _profile {
    use ::kernel::profile::{
        CountingAllocator, Held, Section, SectionTimes, Span, allocated_bytes, allocations, measure, span,
    };
}

mod _recording {
    use ::kernel::recording::{DiskError, Mark, Message, MessageKind, Recording};

    fn _recording_literal(
        messages: Vec<Message>,
        marks: Vec<Mark>,
        disk_errors: Vec<DiskError>,
        files: std::collections::BTreeMap<(u16, u64), std::path::PathBuf>,
    ) -> Recording {
        Recording { messages, marks, disk_errors, files }
    }
    implements!(Recording: Clone, Debug, Default, Send, Sync);

    fn _message_literal(
        sent_ns: u64,
        arrives_ns: Option<u64>,
        from: u16,
        to: u16,
        kind: MessageKind,
        connection: u64,
        bytes: usize,
    ) -> Message {
        Message { sent_ns, arrives_ns, from, to, kind, connection, bytes }
    }
    implements!(Message: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _message_kind_match(it: MessageKind) {
        match it {
            MessageKind::Connect | MessageKind::Data | MessageKind::Close | MessageKind::Datagram => {}
        }
    }
    implements!(MessageKind: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _mark_literal(at_ns: u64, machine: u16, site: &'static kernel::sites::Site) -> Mark {
        Mark { at_ns, machine, site }
    }
    implements!(Mark: Clone, Copy, Debug, Send, Sync);

    fn _disk_error_literal(at_ns: u64, machine: u16, file: u64, text: String) -> DiskError {
        DiskError { at_ns, machine, file, text }
    }
    implements!(DiskError: Clone, Debug, Send, Sync);
}

mod _rng {
    use ::kernel::rng::{Purpose, Reseed, Rng};

    fn _purpose_match(it: Purpose) {
        match it {
            Purpose::Plan
            | Purpose::Workload
            | Purpose::Network
            | Purpose::Disk
            | Purpose::Node
            | Purpose::Clock
            | Purpose::Buggify
            | Purpose::Schedule => {}
        }
    }
    implements!(Purpose: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _reseed_literal(at_ns: u64, seed: u64) -> Reseed {
        Reseed { at_ns, seed }
    }
    implements!(Reseed: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    implements!(Rng: Clone, Debug, Send, Sync);
    fn _rng_new(seed: u64, purpose: Purpose) -> Rng {
        Rng::new(seed, purpose)
    }
    fn _rng_numbered(seed: u64, purpose: Purpose, number: u32) -> Rng {
        Rng::numbered(seed, purpose, number)
    }
    fn _rng_named(seed: u64, purpose: Purpose, name: &str) -> Rng {
        Rng::named(seed, purpose, name)
    }
    fn _rng_bits(it: &mut Rng) -> u64 {
        Rng::bits(it)
    }
    fn _rng_below(it: &mut Rng, limit: u64) -> u64 {
        Rng::below(it, limit)
    }
    fn _rng_between(it: &mut Rng, low: u64, high: u64) -> u64 {
        Rng::between(it, low, high)
    }
    fn _rng_chance(it: &mut Rng, probability: f64) -> bool {
        Rng::chance(it, probability)
    }
    fn _rng_duration(
        it: &mut Rng,
        min: std::time::Duration,
        max: std::time::Duration,
    ) -> std::time::Duration {
        Rng::duration(it, min, max)
    }
    fn _rng_pick<'a, T>(it: &mut Rng, items: &'a [T]) -> Option<&'a T> {
        Rng::pick::<T>(it, items)
    }
    fn _rng_fill(it: &mut Rng, bytes: &mut [u8]) {
        Rng::fill(it, bytes)
    }
}

mod _sites {
    use ::kernel::sites::{Broken, Kind, SITES, Site, SiteCount, sites};

    fn _kind_match(it: Kind) {
        match it {
            Kind::Buggify | Kind::Always | Kind::Sometimes | Kind::Reachable => {}
        }
    }
    implements!(Kind: Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Send, Sync);
    fn _kind_name(it: Kind) -> &'static str {
        Kind::name(it)
    }

    implements!(Site: Debug, Send, Sync);
    fn _site_function(it: &Site) -> &'static str {
        Site::function(it)
    }
    fn _site_kind(it: &Site) -> Kind {
        Site::kind(it)
    }
    fn _site_name(it: &Site) -> &'static str {
        Site::name(it)
    }
    fn _site_module(it: &Site) -> &'static str {
        Site::module(it)
    }
    fn _site_place(it: &Site) -> (&'static str, u32) {
        Site::place(it)
    }
    fn _site_reached(it: &Site) -> u64 {
        Site::reached(it)
    }

    fn _broken_literal(site: &'static Site, at_ns: u64, machine: u16, detail: String) -> Broken {
        Broken { site, at_ns, machine, detail }
    }
    implements!(Broken: Clone, Debug, Display, Send, Sync);

    fn _site_count_literal(site: &'static Site, on: bool, evaluated: u64, reached: u64) -> SiteCount {
        SiteCount { site, on, evaluated, reached }
    }
    implements!(SiteCount: Clone, Copy, Debug, Send, Sync);
}

mod _status {
    use ::kernel::status::{Process, Status};

    fn _process_match(it: Process) {
        match it {
            Process::Running | Process::Paused | Process::Ended | Process::Down => {}
        }
    }
    implements!(Process: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _status_literal(
        name: String,
        process: Process,
        deaths: u32,
        disk: kernel::disk::Counters,
        wall_error_ms: i64,
        connections: std::collections::BTreeMap<String, usize>,
        cut_off: Vec<String>,
    ) -> Status {
        Status { name, process, deaths, disk, wall_error_ms, connections, cut_off }
    }
    implements!(Status: Clone, Debug, Eq, PartialEq, Send, Sync);
}

mod _stops {
    use ::kernel::stops::{Until, look_at, stop_at};

    fn _until_match(it: Until) {
        match it {
            Until::Event(a) => drop::<u64>(a),
            Until::Time(a) => drop::<u64>(a),
            Until::Machine(a) => drop::<u16>(a),
            Until::End => {}
        }
    }
    implements!(Until: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _stop_at(until: Until, look: impl FnMut() -> Until + 'static) {
        stop_at(until, look)
    }

    fn _look_at(at_ns: u64, look: impl FnOnce(&kernel::World) + 'static) {
        look_at(at_ns, look)
    }
}

mod _stuck {
    use ::kernel::stuck::Diagnosis;

    implements!(Diagnosis: Clone, Debug, Display, Send, Sync);
    fn _diagnosis_summary(it: &Diagnosis) -> &str {
        Diagnosis::summary(it)
    }
    fn _diagnosis_other_tasks(it: &Diagnosis) -> &[String] {
        Diagnosis::other_tasks(it)
    }
    fn _diagnosis_events(it: &Diagnosis) -> &[(kernel::trace::Event, kernel::trace::Origin)] {
        Diagnosis::events(it)
    }
}

mod _task {
    use ::kernel::task::{AbortHandle, Erased, JoinHandle, Stopped, spawn, spawn_described};

    fn _erased_alias<T>(it: Erased<T>) -> std::pin::Pin<Box<dyn Future<Output = T> + Send>> {
        it
    }

    fn _spawn<T: Send + 'static>(
        future: Erased<T>,
        origin: &'static std::panic::Location<'static>,
    ) -> JoinHandle<T> {
        spawn::<T>(future, origin)
    }

    fn _spawn_described(
        future: impl Future<Output = ()> + 'static,
        describe: impl Fn() -> Option<String> + Send + Sync + 'static,
    ) -> AbortHandle {
        spawn_described(future, describe)
    }

    fn _join_handle_is_finished<T>(it: &JoinHandle<T>) -> bool {
        <JoinHandle<T>>::is_finished(it)
    }
    fn _join_handle_abort<T>(it: &JoinHandle<T>) {
        <JoinHandle<T>>::abort(it)
    }
    fn _join_handle_abort_handle<T>(it: &JoinHandle<T>) -> AbortHandle {
        <JoinHandle<T>>::abort_handle(it)
    }

    fn _stopped_literal() -> Stopped {
        Stopped
    }
    implements!(Stopped: Clone, Copy, Debug, Display, Eq, PartialEq, Send, Sync, std::error::Error);

    implements!(AbortHandle: Clone, Debug, Send, Sync);
    fn _abort_handle_is_finished(it: &AbortHandle) -> bool {
        AbortHandle::is_finished(it)
    }
    fn _abort_handle_abort(it: &AbortHandle) {
        AbortHandle::abort(it)
    }
}

mod _timer {
    use ::kernel::timer::Sleep;

    implements!(Sleep: Future, Send, Sync);
    fn _sleep_here(deadline: std::time::Instant) -> Sleep {
        Sleep::here(deadline)
    }
    fn _sleep_until_uptime(world: &kernel::World, uptime_ns: u64) -> Sleep {
        Sleep::until_uptime(world, uptime_ns)
    }
    fn _sleep_reset(it: &mut Sleep, deadline: std::time::Instant) {
        Sleep::reset(it, deadline)
    }
    fn _sleep_poll(it: &mut Sleep, cx: &mut std::task::Context<'_>) -> std::task::Poll<()> {
        Sleep::poll(it, cx)
    }
}

mod _trace {
    use ::kernel::trace::{Erased, Event, Origin, Trace};

    fn _event_literal(
        at_ns: u64,
        node: u16,
        task: u32,
        kind: &'static str,
        subject: u64,
        detail: u64,
    ) -> Event {
        Event { at_ns, node, task, kind, subject, detail }
    }
    implements!(Event: Clone, Copy, Debug, Display, Eq, PartialEq, Send, Sync);

    implements!(Origin: Clone, Copy, Debug, Display, Eq, PartialEq, Send, Sync);

    implements!(Trace: Send, Sync);
    fn _trace_witness(it: &mut Trace, words: [u64; 3]) {
        Trace::witness(it, words)
    }
    fn _trace_hash(it: &Trace) -> u64 {
        Trace::hash(it)
    }
    fn _trace_count(it: &Trace) -> u64 {
        Trace::count(it)
    }
    fn _trace_events(it: &Trace) -> &[Event] {
        Trace::events(it)
    }
    fn _trace_counts(it: &Trace) -> &std::collections::BTreeMap<&'static str, u64> {
        Trace::counts(it)
    }
    fn _trace_task_origin(it: &Trace, task: u32) -> Origin {
        Trace::task_origin(it, task)
    }
}

mod _waits {
    use ::kernel::waits::{Wait, note};

    fn _wait_match(it: Wait) {
        match it {
            Wait::Read(a) => drop::<u64>(a),
            Wait::Write(a) => drop::<u64>(a),
            Wait::Timer
            | Wait::Accept
            | Wait::Connect
            | Wait::Datagram
            | Wait::Disk
            | Wait::Futex
            | Wait::Program => {}
            _ => {}
        }
    }
    implements!(Wait: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _note(wait: Wait) {
        note(wait)
    }
}

mod _net_link {
    use ::kernel::net::link::{Connects, Latency, Link};
}
