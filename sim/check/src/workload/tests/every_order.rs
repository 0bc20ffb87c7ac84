//! Each checker against a sequential object and every order that real time allows.
//!
//! No checker may raise a false alarm. Some are weaker than linearizability on purpose; they must agree with it on
//! histories that end in one read after everything else.

use crate::history::Outcome;
use crate::workload::{Checker, Consistency, Datum, Invocation, Model, Op};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

/// Applies a function to the state. Gives the answer, or nothing if it is refused.
type Step = fn(&mut Vec<i64>, &str, i64) -> Option<Datum>;

struct Object {
    model: Model,
    /// The last one is that of a final read.
    functions: &'static [&'static str],
    step: Step,
    /// The value of an invocation, from its function and its number.
    argument: fn(&str, i64) -> Datum,
}

fn list(numbers: impl IntoIterator<Item = i64>) -> Datum {
    Datum::List(numbers.into_iter().map(Datum::Integer).collect())
}

fn push(state: &mut Vec<i64>, number: i64) -> Option<Datum> {
    state.push(number);
    Some(Datum::Nil)
}

impl Object {
    fn new(model: Model, functions: &'static [&'static str], step: Step) -> Self {
        Object { model, functions, step, argument: |_, number| Datum::Integer(number) }
    }

    fn has_order(&self, state: &[i64], left: &[&Op]) -> bool {
        left.iter().all(|op| !op.is_ok())
            || (0..left.len()).any(|index| {
                let (next, mut state) = (left[index], state.to_vec());
                let answer = (self.step)(&mut state, &next.call.function, next.id as i64);
                left.iter().all(|other| other.done() >= next.begin_ns)
                    && answer.is_some_and(|answer| next.answer().is_none_or(|seen| *seen == answer))
                    && self.has_order(&state, &[&left[..index], &left[index + 1..]].concat())
            })
    }

    /// From an object that now and then forgets the last thing that it did.
    fn history(&self, seed: u64, reads_last: bool) -> Vec<Op> {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let mut below = |end: usize| random.next_u64() % end as u64;
        let (mut state, mut history, last) = (Vec::new(), Vec::new(), 2 + below(6));
        for id in 1..=last {
            let (is_final, choices) =
                (reads_last && id == last, self.functions.len() - usize::from(reads_last));
            let function = self.functions[if is_final { choices } else { below(choices) as usize }];
            let outcome = match (self.step)(&mut state, function, id as i64) {
                None => Outcome::Rejected(String::new()),
                Some(_) if !is_final && below(6) == 0 => Outcome::Unknown(String::new()),
                Some(answer) => Outcome::Ok(answer),
            };
            state.pop_if(|_| below(5) == 0);
            let now = if is_final { 999 } else { 20 + id * 10 };
            let call = Invocation {
                function: function.into(),
                key: Datum::Nil,
                value: (self.argument)(function, id as i64),
            };
            history.push(Op {
                client: 0,
                id,
                begin_ns: now - below(15),
                end_ns: Some(now + below(15)),
                call,
                outcome,
            });
        }
        history.sort_by_key(|op| op.begin_ns);
        history
    }

    /// The share of impossible histories that the checker catches.
    fn caught(&self, reads_last: bool) -> f64 {
        let ttl = (self.model == Model::Lease).then_some(9999);
        let (consistency, negative_balances) = (Consistency::Linearizable, true);
        let checker =
            Checker { consistency, ttl, total: Some(0), negative_balances, ..Checker::new(self.model) };
        let (mut impossible, mut caught) = (0, 0);
        for seed in 0..3000 {
            let history = self.history(seed, reads_last);
            let found = checker.check(&history, &|at| at.to_string()).unwrap();
            let is_alarm = !found.anomalies.is_empty() || !found.search.evidence.is_empty();
            let has_order =
                self.has_order(&[], &Vec::from_iter(history.iter().filter(|op| !op.has_failed())));
            assert!(!(has_order && is_alarm), "seed {seed}: {found:?}\n{history:?}");
            impossible += u32::from(!has_order);
            caught += u32::from(is_alarm);
        }
        assert!((50..2950).contains(&impossible), "both verdicts are common: {impossible}");
        f64::from(caught) / f64::from(impossible)
    }

    #[track_caller]
    fn assert_catches(&self, of_all: f64, with_a_final_read: f64) {
        let caught = (self.caught(false), self.caught(true));
        assert!(caught.0 >= of_all && caught.1 >= with_a_final_read, "{caught:?}");
    }
}

#[test]
fn set() {
    let step: Step = |state, function, number| match function {
        "add" => push(state, number),
        _ => Some(list((0..9).filter(|element| state.contains(element)))),
    };
    Object::new(Model::Set, &["add", "read"], step).assert_catches(1.0, 1.0);
}

#[test]
fn counter() {
    let step: Step = |state, function, number| match function {
        "add" => push(state, if number == 3 { -1 } else { 1 }),
        _ => Some(Datum::Integer(state.iter().sum())),
    };
    let argument = |_: &str, number| Datum::Integer(if number == 3 { -1 } else { 1 });
    Object { argument, ..Object::new(Model::Counter, &["add", "read"], step) }.assert_catches(1.0, 1.0);
}

#[test]
fn queue() {
    let step: Step = |state, function, number| {
        state.sort_unstable();
        match function {
            "enqueue" => push(state, number),
            "dequeue" => state.pop().map(Datum::Integer),
            _ => Some(list(state.drain(..))),
        }
    };
    Object::new(Model::Queue, &["enqueue", "drain"], step).assert_catches(0.5, 1.0);
    // This queue has an order, which the checker does not ask for.
    Object::new(Model::Queue, &["enqueue", "dequeue", "drain"], step).assert_catches(0.5, 0.9);
}

#[test]
fn mutex() {
    let step: Step = |state, function, _| match function {
        "acquire" => state.is_empty().then(|| push(state, 1))?,
        _ => state.pop().map(|_| Datum::Nil),
    };
    let functions = &["release", "acquire", "acquire"];
    Object { argument: |_, _| Datum::Nil, ..Object::new(Model::Mutex, functions, step) }
        .assert_catches(1.0, 1.0);

    let owned: Step = |state, function, number| match function {
        "acquire" => state.is_empty().then(|| push(state, number))?,
        _ => state.pop_if(|owner| *owner == number - 1).map(|_| Datum::Nil),
    };
    let argument = |function: &str, number| Datum::Integer(number - i64::from(function == "release"));
    // Stores acknowledge the release of a lock that is not held, so the checker learns nothing from an owner's release.
    Object { argument, ..Object::new(Model::Mutex, functions, owned) }.assert_catches(0.95, 1.0);
}

#[test]
fn bank() {
    let step: Step = |state, function, number| match function {
        "transfer" => push(state, number).and(push(state, -number)),
        _ => Some(list([1, -1].map(|sign| state.iter().filter(|amount| amount.signum() == sign).sum()))),
    };
    // A transfer that is forgotten as a whole leaves the total as it is.
    Object::new(Model::Bank, &["transfer", "read"], step).assert_catches(0.9, 1.0);
}

#[test]
fn multi_register() {
    fn both(function: &'static str, value: i64) -> Datum {
        let access = |key| {
            Datum::List([Datum::Keyword(function.into()), Datum::Integer(key), Datum::Integer(value)].into())
        };
        Datum::List([access(0), access(1)].into())
    }
    let step: Step = |state, function, number| match function {
        "write" => push(state, number % 3).map(|_| both("write", number % 3)),
        _ => Some(both("read", state.last().copied().unwrap_or(0))),
    };
    let argument =
        |function: &str, number| both(if function == "write" { "write" } else { "read" }, number % 3);
    Object { argument, ..Object::new(Model::MultiRegister, &["write", "read"], step) }
        .assert_catches(1.0, 1.0);
}

#[test]
fn watch() {
    let step: Step = |state, function, number| {
        if function == "write" { push(state, number) } else { Some(list(state.clone())) }
    };
    // A watch may begin late and end early, so only what is missing from its middle counts.
    Object::new(Model::Watch, &["write", "watch"], step).assert_catches(0.01, 0.01);
}

#[test]
fn lease() {
    let step: Step = |state, function, _| match function {
        "grant" => push(state, 1),
        _ => Some(state.first().map_or(Datum::Nil, |_| Datum::Integer(1))),
    };
    let object = Object::new(Model::Lease, &["grant", "renew"], step);
    Object { argument: |_, _| Datum::Integer(1), ..object }.assert_catches(0.9, 1.0);
}
