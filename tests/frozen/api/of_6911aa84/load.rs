//! The further public items of `seedstorm_load`.

mod _root {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_load::{
        Arrival, LoadError, Logins, Options, Request, Script, ScriptRun, Setback, Visitor,
    };

    implements!(Arrival: Send, Sync);
    fields!(Options: lower_rates: Option<Vec<f64>>, knee_up_to_rps: Option<f64>, count: Option<u64>,
        allow_late: bool);
    call!(Options::climbs(&Options) -> bool);
    call!(Options::rates(&Options) -> Vec<f64>);
    implements!(Logins: Default, Send, Sync);
    call!(Request::fail(Request, &[&str]) -> Request);
    call!(Request::unknown(Request, &[&str]) -> Request);
    call!(Script::read(&Path, &BTreeMap<String, String>, &http::HeaderMap) -> Result<Script, LoadError>);
    call!(Script::files(&Script) -> &[PathBuf]);
    call!(Script::unset_variables(&Script) -> Vec<&str>);
    call!(Script::uses_token(&Script) -> bool);
    call!(Script::has_setup(&Script) -> bool);
    call!(Script::parts(&Script) -> Vec<String>);
    call!(Script::begin(&Script, &str, u64) -> Arc<ScriptRun>);
    implements!(Script: Clone, Send, Sync);
    implements!(ScriptRun: Send, Sync);
    fields!(Setback: request: String, failure: seedstorm_load::connection::Failure, reason: Option<String>,
        is_first: bool);
    implements!(Setback: Clone, Debug, Send, Sync);
    call!(
        Visitor::new(
            Arc<ScriptRun>,
            (seedstorm_load::connection::Client, Arc<dyn seedstorm_load::connection::Network>),
            seedstorm_load::connection::Address,
            Duration,
        ) -> Visitor
    );
    async fn _visitor_set_up(it: &mut Visitor) {
        let _: Result<(), String> = Visitor::set_up(it).await;
    }
    async fn _visitor_send(it: &mut Visitor, part: usize, logins: &mut Logins) {
        let _: Result<(), Setback> = Visitor::send(it, part, logins).await;
    }
    implements!(Visitor: Send, Sync);
}

mod _cli {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_load::cli::{LoadCommand, Pace, TrendCommand};

    value!(LoadCommand::TARGET: &str);
    fields!(Pace: settle: f64, schedule: Option<seedstorm_load::schedule::Pattern>, seed: u64, timeout: f64,
        users: Option<usize>, abort_on_breach: bool, shard: Option<seedstorm_reports::model::Shard>,
        start_at: Option<std::time::SystemTime>, goose_report: Option<PathBuf>);
    call!(Pace::step_seconds(&Pace, bool) -> f64);
    implements!(Pace: Clone, Debug, Send, Sync, clap::Args);
    call!(TrendCommand::run(&TrendCommand) -> anyhow::Result<u8>);
    implements!(TrendCommand: Clone, Debug, Send, Sync, clap::Args);
}

mod _connection {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_load::connection::{Client, ClientOptions, Failure, Network, Socket, Wire};
    use futures::future::BoxFuture;

    struct Own;
    impl Network for Own {
        fn dial(&self, _: &str, _: u16) -> BoxFuture<'static, std::io::Result<Box<dyn Socket>>> {
            any()
        }
        fn spawn(&self, _: BoxFuture<'static, ()>) {}
        fn sleep(&self, _: Duration) -> BoxFuture<'static, ()> {
            any()
        }
    }

    call!(Client::reproducible(Wire, &ClientOptions) -> Result<Client, seedstorm_load::LoadError>);
    call!(Client::on(&Client, Arc<dyn Network>) -> Client);
    call!(Client::proto_files(&Client) -> &[PathBuf]);
    async fn _client_encrypt(it: &Client, socket: Box<dyn Socket>, host: &str) {
        let _: Result<Box<dyn Socket>, String> = Client::encrypt(it, socket, host).await;
    }
    fields!(ClientOptions: import_path: Vec<PathBuf>);
    call!(Failure::reading(Failure) -> check::reply::Reading);
    fn _network_dial<S: Network>(it: &S, host: &str, port: u16) {
        let _: _ = S::dial(it, host, port);
    }
    fn _network_sleep<S: Network>(it: &S, time: Duration) {
        let _: _ = S::sleep(it, time);
    }
}

mod _data {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_load::data::Cause;

    variants!(Cause: Totals, Units);
}

mod _import {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_load::import::Draft;

    call!(Draft::base(&Draft) -> &str);
}

mod _progress {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_load::progress::Interval;

    implements!(Interval: Clone, Copy, Debug, Send, Sync);
}
