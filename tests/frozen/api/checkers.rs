//! The public items of `check`.

mod _root {
    use ::check::{
        Admission, AvailabilityFacts, ExactSum, FinalState, Judge, LeadersFacts, LivenessFacts,
        LivenessProbe, MAX_VIOLATIONS_PER_JUDGE, RaftJudges, Rate, RollbackFacts, RuinFacts, SeriesFinal,
        TrueTime, Violation, Written, WrongClock, anomaly as _, availability as _, backup as _, client as _,
        exact_sum, final_state as _, history as _, jepsen as _, judge_availability, judge_backup,
        judge_history, judge_leaders, judge_limits, judge_liveness, judge_rollback, judge_ruin,
        judge_true_time, leaders as _, limits as _, linearizability as _, liveness as _, observation as _,
        oracle as _, raft as _, rollback as _, ruin as _, tally as _, transactions as _, true_time as _,
        violation as _, workload as _,
    };

    fn _availability_facts_literal(
        from_ns: u64,
        to_ns: u64,
        bound_ns: u64,
        name: String,
        successes_ns: Vec<u64>,
    ) -> AvailabilityFacts {
        AvailabilityFacts { from_ns, to_ns, bound_ns, name, successes_ns }
    }
    implements!(AvailabilityFacts: Clone, Debug, Default, Eq, PartialEq, Send, Sync);

    fn _judge_availability(facts: &AvailabilityFacts) -> Vec<Violation> {
        judge_availability(facts)
    }

    fn _judge_backup(
        history: &[check::history::Operation],
        began_ns: u64,
        ended_ns: u64,
        copy: &FinalState,
    ) -> Vec<Violation> {
        judge_backup(history, began_ns, ended_ns, copy)
    }

    fn _judge_history(history: &[check::history::Operation], state: &FinalState) -> Vec<Violation> {
        judge_history(history, state)
    }

    implements!(ExactSum: Clone, Debug, Default, Send, Sync);
    fn _exact_sum_new() -> ExactSum {
        ExactSum::new()
    }
    fn _exact_sum_add(it: &mut ExactSum, value: f64) {
        ExactSum::add(it, value)
    }
    fn _exact_sum_value(it: &ExactSum) -> f64 {
        ExactSum::value(it)
    }

    fn _exact_sum(values: &[f64]) -> f64 {
        exact_sum(values)
    }

    fn _final_state_literal(series: std::collections::BTreeMap<String, SeriesFinal>) -> FinalState {
        FinalState { series }
    }
    implements!(FinalState: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _series_final_literal(values: Vec<f64>, count: u64, sum: f64) -> SeriesFinal {
        SeriesFinal { values, count, sum }
    }
    implements!(SeriesFinal: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _leaders_facts_literal(
        from_ns: u64,
        to_ns: u64,
        matter: String,
        bound_ns: u64,
        ends_at_most: Option<usize>,
        led_ns: std::collections::BTreeMap<u64, Vec<(u64, u64)>>,
    ) -> LeadersFacts {
        LeadersFacts { from_ns, to_ns, matter, bound_ns, ends_at_most, led_ns }
    }
    implements!(LeadersFacts: Clone, Debug, Default, Eq, PartialEq, Send, Sync);

    fn _judge_leaders(facts: &LeadersFacts) -> Vec<Violation> {
        judge_leaders(facts)
    }

    fn _admission_literal(client: String, counter: String, from_ns: u64, to_ns: u64) -> Admission {
        Admission { client, counter, from_ns, to_ns }
    }
    implements!(Admission: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _rate_literal(limit: usize, window_ns: u64, drift_ppm_max: u64) -> Rate {
        Rate { limit, window_ns, drift_ppm_max }
    }
    implements!(Rate: Clone, Copy, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _judge_limits(rate: &Rate, admissions: &[Admission]) -> Vec<Violation> {
        judge_limits(rate, admissions)
    }

    fn _liveness_facts_literal(heal_ns: u64, bound_ns: u64, probes: Vec<LivenessProbe>) -> LivenessFacts {
        LivenessFacts { heal_ns, bound_ns, probes }
    }
    implements!(LivenessFacts: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _liveness_probe_literal(name: String, done_ns: Option<u64>) -> LivenessProbe {
        LivenessProbe { name, done_ns }
    }
    implements!(LivenessProbe: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _judge_liveness(facts: &LivenessFacts) -> Vec<Violation> {
        judge_liveness(facts)
    }

    implements!(RaftJudges: Debug, Default, Send, Sync);
    fn _raft_judges_new() -> RaftJudges {
        RaftJudges::new()
    }
    fn _raft_judges_observe(it: &mut RaftJudges, observation: &check::observation::Observation) {
        RaftJudges::observe(it, observation)
    }
    fn _raft_judges_observe_double(
        it: &mut RaftJudges,
        double: u64,
        observation: &check::observation::Observation,
    ) {
        RaftJudges::observe_double(it, double, observation)
    }
    fn _raft_judges_violations(it: &RaftJudges) -> &[Violation] {
        RaftJudges::violations(it)
    }

    fn _rollback_facts_literal(
        machine: String,
        at_ns: u64,
        refused: Option<String>,
        touched: Vec<String>,
    ) -> RollbackFacts {
        RollbackFacts { machine, at_ns, refused, touched }
    }
    implements!(RollbackFacts: Clone, Debug, Default, Eq, PartialEq, Send, Sync);

    fn _judge_rollback(rollbacks: &[RollbackFacts]) -> Vec<Violation> {
        judge_rollback(rollbacks)
    }

    fn _ruin_facts_literal(
        originals: Vec<check::ruin::Original>,
        nodes: Vec<check::ruin::Said>,
        silent: Vec<String>,
        serves: bool,
    ) -> RuinFacts {
        RuinFacts { originals, nodes, silent, serves }
    }
    implements!(RuinFacts: Clone, Debug, Default, Eq, PartialEq, Send, Sync);

    fn _judge_ruin(history: &[check::history::Operation], facts: &RuinFacts) -> Vec<Violation> {
        judge_ruin(history, facts)
    }

    fn _true_time_literal(
        epoch_ms: u64,
        machines: usize,
        wrong: Vec<WrongClock>,
        bound_ms: u64,
        kept_ms: Option<u64>,
        lag_ms: u64,
    ) -> TrueTime {
        TrueTime { epoch_ms, machines, wrong, bound_ms, kept_ms, lag_ms }
    }
    implements!(TrueTime: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _true_time_trusted_until_ns(it: &TrueTime) -> u64 {
        TrueTime::trusted_until_ns(it)
    }

    fn _written_literal(
        what: String,
        from_ns: u64,
        to_ns: Option<u64>,
        own_ms: Option<u64>,
        found_ms: Option<u64>,
        read_ns: u64,
        left_ns: Option<u64>,
    ) -> Written {
        Written { what, from_ns, to_ns, own_ms, found_ms, read_ns, left_ns }
    }
    implements!(Written: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _wrong_clock_literal(machine: String, from_ns: u64, to_ns: u64) -> WrongClock {
        WrongClock { machine, from_ns, to_ns }
    }
    implements!(WrongClock: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _judge_true_time(promise: &TrueTime, written: &[Written]) -> Vec<Violation> {
        judge_true_time(promise, written)
    }

    fn _judge_match(it: Judge) {
        match it {
            Judge::ElectionSafety
            | Judge::LogMatching
            | Judge::LeaderCompleteness
            | Judge::StateMachineSafety
            | Judge::Monotonic
            | Judge::ReplicaEquality
            | Judge::Durability
            | Judge::ExactlyOnce
            | Judge::Conservation
            | Judge::RealTimeReads
            | Judge::AppendOrder
            | Judge::Linearizability
            | Judge::Limits
            | Judge::TrueTime
            | Judge::Liveness
            | Judge::OneVote
            | Judge::PossibleTerms
            | Judge::Availability
            | Judge::Rollback
            | Judge::Ruin
            | Judge::Oracle => {}
        }
    }
    implements!(Judge: Clone, Copy, Debug, Display, Eq, Hash, Ord, PartialEq, PartialOrd, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    const _: [Judge; 21] = Judge::ALL;
    const fn _judge_as_str(it: Judge) -> &'static str {
        Judge::as_str(it)
    }

    const _: usize = MAX_VIOLATIONS_PER_JUDGE;

    fn _violation_literal(judge: Judge, at_ns: Option<u64>, evidence: String, place: String) -> Violation {
        Violation { judge, at_ns, evidence, place }
    }
    implements!(Violation: Clone, Debug, Display, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _violation_new(judge: Judge, at_ns: Option<u64>, evidence: String) -> Violation {
        Violation::new(judge, at_ns, evidence)
    }
}

mod _anomaly {
    use ::check::anomaly::{Anomaly, Link};

    fn _anomaly_fields(it: Anomaly) {
        let _: String = it.kind;
        let _: u64 = it.at;
        let _: Vec<u64> = it.operations;
        let _: String = it.explanation;
        let _: Vec<Link> = it.cycle;
    }
    implements!(Anomaly: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize);

    fn _link_fields(it: Link) {
        let _: u64 = it.operation;
        let _: String = it.transaction;
        let _: &'static str = it.dependency;
        let _: String = it.reason;
    }
    implements!(Link: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize);
}

mod _availability {
    use ::check::availability::{AvailabilityFacts, judge_availability};
}

mod _backup {
    use ::check::backup::judge_backup;
}

mod _client {
    use ::check::client::{
        JUDGES, append_order as _, conservation as _, durability as _, exactly_once as _, index as _,
        judge_history, real_time_reads as _,
    };

    const _: [check::Judge; 5] = JUDGES;
}

mod _exact_sum {
    use ::check::exact_sum::{ExactSum, exact_sum};
}

mod _final_state {
    use ::check::final_state::{FinalState, SeriesFinal};
}

mod _history {
    use ::check::history::{Answer, Call, Operation, Outcome};

    fn _operation_literal<C, A>(
        client: u32,
        id: u64,
        begin_ns: u64,
        end_ns: Option<u64>,
        call: C,
        outcome: Outcome<A>,
    ) -> Operation<C, A> {
        Operation { client, id, begin_ns, end_ns, call, outcome }
    }

    fn _call_match(it: Call) {
        match it {
            Call::Append { series, value, key } => {
                drop::<(String, f64, Option<String>)>((series, value, key))
            }
            Call::ReadValues { series, linearizable } => drop::<(String, bool)>((series, linearizable)),
            Call::ReadAggregate { series, linearizable } => drop::<(String, bool)>((series, linearizable)),
        }
    }
    implements!(Call: Clone, Debug, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _call_series(it: &Call) -> &str {
        Call::series(it)
    }

    fn _outcome_match<A>(it: Outcome<A>) {
        match it {
            Outcome::Ok(a) => drop::<A>(a),
            Outcome::Rejected(a) => drop::<String>(a),
            Outcome::Unknown(a) => drop::<String>(a),
        }
    }

    fn _answer_match(it: Answer) {
        match it {
            Answer::Appended { message } => drop::<String>(message),
            Answer::Values(a) => drop::<Vec<f64>>(a),
            Answer::Aggregate { count, sum } => drop::<(u64, f64)>((count, sum)),
            Answer::Absent => {}
        }
    }
    implements!(Answer: Clone, Debug, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
}

mod _jepsen {
    use ::check::jepsen::{History, LineError, Log, Model, Value};

    fn _log_fields(it: Log) {
        let _: Vec<check::workload::Op> = it.operations;
        let _: Option<LineError> = it.cut_off;
    }
    implements!(Log: Clone, Debug, Default, Send, Sync);
    fn _log_read(text: &str) -> Result<Log, LineError> {
        Log::read(text)
    }
    fn _log_timed(it: Log) -> Result<Log, LineError> {
        Log::timed(it)
    }
    fn _log_moment(it: &Log, at: u64) -> String {
        Log::moment(it, at)
    }
    fn _log_line(it: &Log, at: u64) -> usize {
        Log::line(it, at)
    }
    fn _log_locate(it: &Log, b: check::workload::Malformed) -> LineError {
        Log::locate(it, b)
    }

    fn _value_match(it: Value) {
        match it {
            Value::Word(a) => drop::<String>(a),
            Value::Text(a) => drop::<String>(a),
            Value::List(a) => drop::<Vec<Value>>(a),
            Value::Map(a) => drop::<Vec<(Value, Value)>>(a),
        }
    }
    implements!(Value: Clone, Debug, Eq, From<&'static check::workload::Datum>, Ord, PartialEq, PartialOrd, Send, Sync);

    fn _model_match(it: Model) {
        match it {
            Model::Register | Model::CasRegister | Model::KeyValue => {}
        }
    }
    implements!(Model: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _history_match(it: History) {
        match it {
            History::Register(a) => drop::<
                Vec<
                    check::history::Operation<
                        check::linearizability::RegisterCall<Value>,
                        check::linearizability::RegisterAnswer<Value>,
                    >,
                >,
            >(a),
            History::KeyValue(a) => drop::<
                Vec<
                    check::history::Operation<
                        check::linearizability::KeyValueCall,
                        check::linearizability::KeyValueAnswer,
                    >,
                >,
            >(a),
        }
    }
    implements!(History: Clone, Debug, PartialEq, Send, Sync);
    fn _history_read(text: &str, model: Option<Model>) -> Result<History, LineError> {
        History::read(text, model)
    }
    fn _history_operations(it: &History) -> usize {
        History::operations(it)
    }
    fn _history_answers(it: &History) -> usize {
        History::answers(it)
    }
    fn _history_judge(
        it: &History,
        limits: check::linearizability::Limits,
    ) -> check::linearizability::Judgement {
        History::judge(it, limits)
    }

    fn _line_error_literal(line: usize, found: String, allowed: String) -> LineError {
        LineError { line, found, allowed }
    }
    implements!(LineError: Clone, Debug, Display, Eq, PartialEq, Send, Sync, std::error::Error);
}

mod _leaders {
    use ::check::leaders::{LeadersFacts, judge_leaders};
}

mod _limits {
    use ::check::limits::{Admission, Rate, judge_limits};
}

mod _linearizability {
    use ::check::linearizability::{
        CoreOperation, Evidence, Judgement, KeyValue, KeyValueAnswer, KeyValueCall, Limits, Prefix, Register,
        RegisterAnswer, RegisterCall, Specification, Undecided, Verdict, judge, verdict,
    };

    fn _core_operation_literal(
        client: u32,
        id: u64,
        begin_ns: u64,
        end_ns: u64,
        call: String,
        answer: String,
        in_words: String,
    ) -> CoreOperation {
        CoreOperation { client, id, begin_ns, end_ns, call, answer, in_words }
    }
    implements!(CoreOperation: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _evidence_literal(
        object: String,
        core: Vec<CoreOperation>,
        is_minimal: bool,
        others: usize,
        after: usize,
        prefix: Prefix,
    ) -> Evidence {
        Evidence { object, core, is_minimal, others, after, prefix }
    }
    implements!(Evidence: Clone, Debug, Display, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _evidence_end_ns(it: &Evidence) -> u64 {
        Evidence::end_ns(it)
    }
    fn _evidence_in_words(it: &Evidence, moment: impl Fn(u64) -> String) -> String {
        Evidence::in_words(it, moment)
    }

    fn _prefix_literal(answers: usize, end_ns: u64, state: String) -> Prefix {
        Prefix { answers, end_ns, state }
    }
    implements!(Prefix: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    implements!(KeyValue: Clone, Debug, Default, Send, Specification, Sync);
    fn _key_value_of(history: &[check::history::Operation<KeyValueCall, KeyValueAnswer>]) -> KeyValue {
        KeyValue::of(history)
    }

    fn _key_value_answer_match(it: KeyValueAnswer) {
        match it {
            KeyValueAnswer::Value(a) => drop::<String>(a),
            KeyValueAnswer::Done => {}
        }
    }
    implements!(KeyValueAnswer: Clone, Debug, Eq, PartialEq, Send, Sync);

    fn _key_value_call_match(it: KeyValueCall) {
        match it {
            KeyValueCall::Get { key } => drop::<String>(key),
            KeyValueCall::Put { key, value } => drop::<(String, String)>((key, value)),
            KeyValueCall::Append { key, value } => drop::<(String, String)>((key, value)),
        }
    }
    implements!(KeyValueCall: Clone, Debug, Eq, PartialEq, Send, Sync);

    const fn _register_new<V>() -> Register<V> {
        <Register<V>>::new()
    }

    fn _register_answer_match<V>(it: RegisterAnswer<V>) {
        match it {
            RegisterAnswer::Value(a) => drop::<Option<V>>(a),
            RegisterAnswer::Swapped(a) => drop::<bool>(a),
            RegisterAnswer::Written => {}
        }
    }

    fn _register_call_match<V>(it: RegisterCall<V>) {
        match it {
            RegisterCall::Read { key } => drop::<String>(key),
            RegisterCall::Write { key, value } => drop::<(String, V)>((key, value)),
            RegisterCall::CompareAndSet { key, expected, value } => {
                drop::<(String, Option<V>, V)>((key, expected, value))
            }
        }
    }
    fn _register_call_read<V>(key: &str) -> RegisterCall<V> {
        <RegisterCall<V>>::read(key)
    }
    fn _register_call_write<V>(key: &str, value: V) -> RegisterCall<V> {
        <RegisterCall<V>>::write(key, value)
    }
    fn _register_call_compare_and_set<V>(key: &str, expected: Option<V>, value: V) -> RegisterCall<V> {
        <RegisterCall<V>>::compare_and_set(key, expected, value)
    }

    struct LeastSpecification;
    impl Specification for LeastSpecification {
        type Call = ();
        type Answer = ();
        type State = ();
        fn initial(&self) -> Self::State {
            unreachable!()
        }
        fn step(&self, _: &Self::State, _: &Self::Call, _: Option<&Self::Answer>) -> Option<Self::State> {
            unreachable!()
        }
    }
    struct WholeSpecification;
    impl Specification for WholeSpecification {
        type Call = ();
        type Answer = ();
        type State = ();
        fn object<'a>(&self, _: &'a Self::Call) -> &'a str {
            unreachable!()
        }
        fn initial(&self) -> Self::State {
            unreachable!()
        }
        fn step(&self, _: &Self::State, _: &Self::Call, _: Option<&Self::Answer>) -> Option<Self::State> {
            unreachable!()
        }
        fn only_observes(&self, _: &Self::Call, _: Option<&Self::Answer>) -> bool {
            unreachable!()
        }
        fn overwrites(&self, _: &Self::Call, _: Option<&Self::Answer>) -> bool {
            unreachable!()
        }
        fn state_in_words(&self, _: &Self::State) -> String {
            unreachable!()
        }
        fn call_in_words(&self, _: &Self::Call, _: Option<&Self::Answer>) -> String {
            unreachable!()
        }
    }

    fn _limits_literal(max_configurations: usize, max_steps: u64, explain: bool) -> Limits {
        Limits { max_configurations, max_steps, explain }
    }
    implements!(Limits: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync);

    fn _undecided_literal(object: String, reason: String) -> Undecided {
        Undecided { object, reason }
    }
    implements!(Undecided: Clone, Debug, Display, Eq, PartialEq, Send, Sync);

    fn _judgement_literal(
        violations: Vec<check::Violation>,
        evidence: Vec<Evidence>,
        undecided: Vec<Undecided>,
        configurations: usize,
        steps: u64,
    ) -> Judgement {
        Judgement { violations, evidence, undecided, configurations, steps }
    }
    implements!(Judgement: Clone, Debug, Default, Eq, PartialEq, Send, Sync);

    fn _verdict_match(it: Verdict) {
        match it {
            Verdict::Violated(a) => drop::<Evidence>(a),
            Verdict::Undecided { configurations } => drop::<usize>(configurations),
            Verdict::Linearizable => {}
        }
    }
    implements!(Verdict: Clone, Debug, Eq, PartialEq, Send, Sync);

    fn _verdict<S: Specification>(
        specification: &S,
        history: &[check::history::Operation<S::Call, S::Answer>],
        limits: Limits,
    ) -> Verdict {
        verdict::<S>(specification, history, limits)
    }

    fn _judge<S: Specification>(
        specification: &S,
        history: &[check::history::Operation<S::Call, S::Answer>],
        limits: Limits,
    ) -> Judgement {
        judge::<S>(specification, history, limits)
    }
}

mod _liveness {
    use ::check::liveness::{LivenessFacts, LivenessProbe, judge_liveness};
}

mod _observation {
    use ::check::observation::{Observation, Step};

    fn _observation_literal(at_ns: u64, node: u64, group: u64, step: Step) -> Observation {
        Observation { at_ns, node, group, step }
    }
    implements!(Observation: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _step_match(it: Step) {
        match it {
            Step::Started { term, vote, commit, applied, last_index, last_term } => {
                drop::<(u64, u64, u64, u64, u64, u64)>((term, vote, commit, applied, last_index, last_term))
            }
            Step::HardState { term, vote, commit } => drop::<(u64, u64, u64)>((term, vote, commit)),
            Step::BecameLeader { term } => drop::<u64>(term),
            Step::SteppedDown { term } => drop::<u64>(term),
            Step::Appended { index, term, hash } => drop::<(u64, u64, u64)>((index, term, hash)),
            Step::Applied { index, term, hash } => drop::<(u64, u64, u64)>((index, term, hash)),
            Step::SnapshotInstalled { index, term } => drop::<(u64, u64)>((index, term)),
            Step::StateHash { index, hash } => drop::<(u64, u64)>((index, hash)),
            Step::Removed => {}
        }
    }
    implements!(Step: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
}

mod _oracle {
    use ::check::oracle::{Compared, judge_answers};

    fn _compared_literal(question: String, answer: String, expected: String) -> Compared {
        Compared { question, answer, expected }
    }
    implements!(Compared: Clone, Debug, Eq, PartialEq, Send, Sync);

    fn _judge_answers(compared: &[Compared]) -> Vec<check::Violation> {
        judge_answers(compared)
    }
}

mod _raft {
    use ::check::raft::{
        RaftJudges, election_safety as _, leader_completeness as _, ledger as _, log_matching as _,
        monotonic as _, one_vote as _, possible_terms as _, replica_equality as _, state_machine_safety as _,
    };
}

mod _rollback {
    use ::check::rollback::{RollbackFacts, judge_rollback};
}

mod _ruin {
    use ::check::ruin::{Original, RuinFacts, Said, judge_ruin};

    fn _original_literal(machine: String, file: String, seen_ns: u64, kept: bool) -> Original {
        Original { machine, file, seen_ns, kept }
    }
    implements!(Original: Clone, Debug, Default, Eq, PartialEq, Send, Sync);

    fn _said_literal(machine: String, ready: bool, words: String) -> Said {
        Said { machine, ready, words }
    }
    implements!(Said: Clone, Debug, Default, Eq, PartialEq, Send, Sync);
}

mod _tally {
    use ::check::tally::{Tally, note, take};

    fn _tally_alias(it: Tally) -> std::collections::BTreeMap<&'static std::panic::Location<'static>, bool> {
        it
    }

    fn _note<C, A>(
        place: &'static std::panic::Location<'static>,
        history: &[check::history::Operation<C, A>],
    ) {
        note::<C, A>(place, history)
    }

    fn _take() -> Tally {
        take()
    }
}

mod _transactions {
    use ::check::transactions::{
        Access, Ambiguous, Anomalies, Isolation, Names, Object, Status, Transaction, check,
    };

    fn _isolation_match(it: Isolation) {
        match it {
            Isolation::ReadUncommitted
            | Isolation::ReadCommitted
            | Isolation::SnapshotIsolation
            | Isolation::RepeatableRead
            | Isolation::Serializable
            | Isolation::StrongSessionSnapshotIsolation
            | Isolation::StrongSessionSerializable
            | Isolation::StrongSnapshotIsolation
            | Isolation::StrictSerializable => {}
            _ => {}
        }
    }
    implements!(Isolation: Clone, Copy, Debug, Display, Eq, Ord, PartialEq, PartialOrd, Send, Sync);
    const _: [Isolation; 9] = Isolation::ALL;
    fn _isolation_name(it: Isolation) -> &'static str {
        Isolation::name(it)
    }

    fn _object_match(it: Object) {
        match it {
            Object::List | Object::Register => {}
        }
    }
    implements!(Object: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _access_match(it: Access) {
        match it {
            Access::Read(a, b) => drop::<(u32, Vec<i64>)>((a, b)),
            Access::Write(a, b) => drop::<(u32, i64)>((a, b)),
        }
    }
    implements!(Access: Clone, Debug, Eq, PartialEq, Send, Sync);

    fn _status_match(it: Status) {
        match it {
            Status::Committed(a) => drop::<u64>(a),
            Status::Aborted | Status::Unknown => {}
        }
    }
    implements!(Status: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _transaction_literal(
        id: u64,
        process: u32,
        begin: u64,
        status: Status,
        accesses: Vec<Access>,
    ) -> Transaction {
        Transaction { id, process, begin, status, accesses }
    }
    implements!(Transaction: Clone, Debug, Eq, PartialEq, Send, Sync);

    struct LeastNames;
    impl Names for LeastNames {}
    struct WholeNames;
    impl Names for WholeNames {
        fn key(&self, _: u32) -> String {
            unreachable!()
        }
        fn value(&self, _: i64) -> String {
            unreachable!()
        }
    }
    fn _names_object(_: &dyn Names) {}

    fn _ambiguous_literal(transactions: [u64; 2]) -> Ambiguous {
        Ambiguous { transactions }
    }
    implements!(Ambiguous: Clone, Copy, Debug, Display, Eq, PartialEq, Send, Sync, std::error::Error);

    implements!(Anomalies: Clone, Debug, Default, Send, Sync);
    fn _anomalies_forbidden_by<'it>(
        it: &'it Anomalies,
        level: Isolation,
    ) -> impl Iterator<Item = &'it check::anomaly::Anomaly> {
        Anomalies::forbidden_by(it, level)
    }
    fn _anomalies_ruled_out(it: &Anomalies) -> Vec<Isolation> {
        Anomalies::ruled_out(it)
    }

    fn _check(object: Object, history: &[Transaction], names: &dyn Names) -> Result<Anomalies, Ambiguous> {
        check(object, history, names)
    }
}

mod _true_time {
    use ::check::true_time::{TrueTime, Written, WrongClock, judge_true_time};
}

mod _violation {
    use ::check::violation::{Judge, MAX_VIOLATIONS_PER_JUDGE, Violation};
}

mod _workload {
    use ::check::workload::{Analysis, Checker, Consistency, Datum, Invocation, Malformed, Model, Op};

    fn _datum_match(it: Datum) {
        match it {
            Datum::Integer(a) => drop::<i64>(a),
            Datum::Keyword(a) => drop::<std::borrow::Cow<'static, str>>(a),
            Datum::Text(a) => drop::<std::borrow::Cow<'static, str>>(a),
            Datum::Atom(a) => drop::<Box<str>>(a),
            Datum::List(a) => drop::<Box<[Datum]>>(a),
            Datum::Map(a) => drop::<Box<[(Datum, Datum)]>>(a),
            Datum::Nil => {}
            _ => {}
        }
    }
    implements!(Datum: Clone, Debug, Default, Eq, From<&'static serde_json::Value>, Hash, Ord, PartialEq, PartialOrd, Send, Sync, serde::de::DeserializeOwned);

    fn _consistency_match(it: Consistency) {
        match it {
            Consistency::Isolation(a) => drop::<check::transactions::Isolation>(a),
            Consistency::Linearizable
            | Consistency::Eventual
            | Consistency::AtLeastOnce
            | Consistency::ExactlyOnce => {}
            _ => {}
        }
    }
    implements!(Consistency: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    fn _consistency_name(it: Consistency) -> &'static str {
        Consistency::name(it)
    }

    fn _model_match(it: Model) {
        match it {
            Model::Register
            | Model::CasRegister
            | Model::KeyValue
            | Model::MultiRegister
            | Model::Set
            | Model::SetFull
            | Model::Counter
            | Model::Queue
            | Model::TotalQueue
            | Model::Mutex
            | Model::Bank
            | Model::ListAppend
            | Model::RwRegister
            | Model::LongFork
            | Model::Watch
            | Model::Lease => {}
            _ => {}
        }
    }
    implements!(Model: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    const _: &[(Model, &str, &[&str])] = Model::ALL;
    fn _model_name(it: Model) -> &'static str {
        Model::name(it)
    }
    fn _model_functions(it: Model) -> &'static [&'static str] {
        Model::functions(it)
    }
    fn _model_consistencies(it: Model) -> Vec<Consistency> {
        Model::consistencies(it)
    }
    fn _model_guess(history: &[Op]) -> Model {
        Model::guess(history)
    }

    fn _invocation_literal(function: std::borrow::Cow<'static, str>, key: Datum, value: Datum) -> Invocation {
        Invocation { function, key, value }
    }
    implements!(Invocation: Clone, Debug, Eq, PartialEq, Send, Sync);

    fn _malformed_fields(it: Malformed) {
        let _: u64 = it.at;
        let _: String = it.found;
        let _: String = it.allowed;
    }
    implements!(Malformed: Clone, Debug, Display, Eq, PartialEq, Send, Sync, std::error::Error);

    fn _op_alias(it: Op) -> check::history::Operation<Invocation, Datum> {
        it
    }

    fn _checker_fields(it: Checker) {
        let _: Model = it.model;
        let _: Consistency = it.consistency;
        let _: check::linearizability::Limits = it.limits;
        let _: bool = it.failed_cas_is_answer;
        let _: bool = it.has_every_write;
        let _: Option<i64> = it.total;
        let _: bool = it.negative_balances;
        let _: bool = it.idle_releases;
        let _: Option<u64> = it.final_reads_from;
        let _: Option<u64> = it.ttl;
    }
    implements!(Checker: Clone, Debug, Send, Sync);
    fn _checker_new(model: Model) -> Checker {
        Checker::new(model)
    }
    fn _checker_may_be_lag(it: &Checker, anomaly: &check::anomaly::Anomaly) -> bool {
        Checker::may_be_lag(it, anomaly)
    }
    fn _checker_check(
        it: &Checker,
        history: &[Op],
        moment: &dyn Fn(u64) -> String,
    ) -> Result<Analysis, Malformed> {
        Checker::check(it, history, moment)
    }

    fn _analysis_fields(it: Analysis) {
        let _: Vec<check::anomaly::Anomaly> = it.anomalies;
        let _: Vec<check::transactions::Isolation> = it.ruled_out;
        let _: Vec<String> = it.undecided;
        let _: Vec<String> = it.remarks;
        let _: check::linearizability::Judgement = it.search;
    }
    implements!(Analysis: Clone, Debug, Default, Send, Sync);
}

mod _raft_ledger {
    use ::check::raft::ledger::WINDOW;

    const _: u64 = WINDOW;
}

mod _raft_possible_terms {
    use ::check::raft::possible_terms::LEAP;

    const _: u64 = LEAP;
}
