//! The further public items of `check`.

mod _jepsen {
    use crate::of_6911aa84::common::*;
    use ::check::jepsen::Log;

    fields!(Log: checker: Option<check::workload::Checker>);
    call!(Log::machine(&Log, u64) -> Option<&str>);
    call!(Log::final_reads_from(&Log) -> Option<u64>);
    call!(Log::place(&Log, u64) -> String);
}

mod _linearizability {
    use crate::of_6911aa84::common::*;
    use ::check::linearizability::{CoreOperation, Evidence, Register, RegisterCall};

    fn _evidence_in_words_with(
        it: &Evidence,
        moment: impl Fn(u64) -> String,
        whose: impl Fn(&CoreOperation) -> String,
    ) {
        let _: String = Evidence::in_words_with(it, moment, whose);
    }
    fn _register_new<V>() {
        let _: Register<V> = Register::new();
    }
    fn _register_call_read<V>(key: &str) {
        let _: RegisterCall<V> = RegisterCall::read(key);
    }
    fn _register_call_write<V>(key: &str, value: V) {
        let _: RegisterCall<V> = RegisterCall::write(key, value);
    }
    fn _register_call_compare_and_set<V>(key: &str, expected: Option<V>, value: V) {
        let _: RegisterCall<V> = RegisterCall::compare_and_set(key, expected, value);
    }
}

mod _reply {
    use crate::of_6911aa84::common::*;
    use ::check::reply::{Overrides, Reading};

    variants!(Reading: Acknowledged, Declined, Missing, Refused, Unknown);
    call!(Reading::is_without_effect(Reading) -> bool);
    call!(Reading::of_http(u16) -> Reading);
    call!(Reading::of_body(&serde_json::Value) -> Reading);
    call!(Reading::of_write(&serde_json::Value) -> Reading);
    call!(Reading::of_grpc(u8) -> Reading);
    call!(Reading::of_resp_error(&str) -> Reading);
    call!(Reading::of_resp_wait(&[String], &serde_json::Value) -> Option<Reading>);
    call!(Reading::of_sqlstate(&str) -> Reading);
    call!(Reading::of_postgres_notice(&str) -> Reading);
    call!(Reading::of_nats_status(u16) -> Reading);
    call!(Reading::of_jetstream_error(u64) -> Reading);
    implements!(Reading: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    fn _overrides_new<'a, T: AsRef<str>>(fail: &'a [T], unknown: &'a [T]) {
        let _: Overrides<'a, T> = Overrides::new(fail, unknown);
    }
    fn _overrides_apply<'a, T: AsRef<str>>(it: &Overrides<'a, T>, usual: Reading, code: &str, text: &str) {
        let _: Reading = Overrides::apply(it, usual, code, text);
    }
}

mod _workload {
    use crate::of_6911aa84::common::*;
    use ::check::workload::{Analysis, Checker, Malformed, Op};

    fields!(Checker: is_unfinished: bool);
    call!(Checker::settings(&Checker) -> serde_json::Value);
    call!(
        Checker::check_on_machines(
            &Checker,
            &[Op],
            &dyn Fn(u64) -> String,
            &dyn Fn(u64) -> Option<&'static str>,
        ) -> Result<Analysis, Malformed>
    );
    call!(Checker::whose(&Checker, u32, u64, Option<&str>) -> String);
    fields!(Analysis: is_behind: bool);
}
