//! Client operations as they happen. What has no answer at the end counts as unknown.

use crate::timeline::Operation as Drawn;
use crate::timeline::operation_text;
use check::history::{Answer, Call, Operation, Outcome};
use parking_lot::Mutex;
use reports::recording::OperationKind;
use rt::sim::World;
use serde::Serialize;
use std::panic::Location;
use std::sync::Arc;

/// Takes down operations, of append-only series unless calls and answers of another system are given.
/// Clones share the book.
///
/// ```
/// use check::history::Outcome;
/// use check::linearizability::{RegisterAnswer, RegisterCall};
/// use rt::sim::{Options, Simulation};
/// use seedstorm::Recorder;
///
/// let history = Simulation::run(7, Options::default(), |world| async move {
///     let recorder: Recorder<RegisterCall, RegisterAnswer> = Recorder::new(world);
///     let first = recorder.call(0, RegisterCall::write("x", 1));
///     recorder.answer(first, Outcome::Ok(RegisterAnswer::Written));
///     recorder.call(1, RegisterCall::write("x", 2));
///     recorder.history()
/// });
/// let history = history.unwrap();
/// assert_eq!(history[0].outcome, Outcome::Ok(RegisterAnswer::Written));
/// // Nobody knows whether it took effect.
/// assert!(matches!(history[1].outcome, Outcome::Unknown(_)));
/// ```
pub struct Recorder<C = Call, A = Answer> {
    world: Arc<World>,
    book: Arc<Mutex<Vec<Operation<C, A>>>>,
    /// The number of the machine that made each call.
    callers: Arc<Mutex<Vec<u16>>>,
    /// Where it was made, which names its history.
    place: &'static Location<'static>,
}

impl<C, A> Clone for Recorder<C, A> {
    fn clone(&self) -> Self {
        Recorder {
            world: self.world.clone(),
            book: self.book.clone(),
            callers: self.callers.clone(),
            place: self.place,
        }
    }
}

impl<C: Clone, A: Clone> Recorder<C, A> {
    /// An empty book.
    #[track_caller]
    pub fn new(world: Arc<World>) -> Self {
        Recorder { world, book: Arc::default(), callers: Arc::default(), place: Location::caller() }
    }

    /// A client calls. Gives the number of the call.
    pub fn call(&self, client: u32, call: C) -> u64 {
        if rt::sim::afterlife::is_dead() {
            return u64::MAX;
        }
        let mut book = self.book.lock();
        let id = book.len() as u64;
        let begin_ns = self.world.now_ns();
        let outcome = Outcome::Unknown("the run ended before the answer".into());
        book.push(Operation { client, id, begin_ns, end_ns: None, call, outcome });
        self.callers.lock().push(rt::sim::whereabouts().map_or(0, |(machine, _)| machine));
        id
    }

    /// Changes what is on record of a call, such as the machine that has turned out to serve it.
    pub fn amend(&self, id: u64, change: impl FnOnce(&mut C)) {
        if let Some(operation) = self.book.lock().get_mut(id as usize) {
            change(&mut operation.call);
        }
    }

    /// The answer to a call came, or certainly will not.
    pub fn answer(&self, id: u64, outcome: Outcome<A>) {
        // A killed client learns nothing more, whatever its destructors say: the outcome stays unknown.
        if rt::sim::afterlife::is_dead() {
            return;
        }
        let now = self.world.now_ns();
        let mut book = self.book.lock();
        if let Some(operation) = usize::try_from(id).ok().and_then(|place| book.get_mut(place)) {
            operation.end_ns = Some(now);
            operation.outcome = outcome;
        }
    }

    /// Everything so far, in order of the calls. It counts as checked: a sweep in which none of it ever succeeds is
    /// inconclusive.
    pub fn history(&self) -> Vec<Operation<C, A>> {
        let history = self.book.lock().clone();
        check::tally::note(self.place, &history);
        history
    }
}

/// What is left of a recorder without its world, which it would keep alive. It is read when the run is over, and
/// waits for no lock: only a thread that was halted can still hold one.
struct Kept<C, A> {
    book: Arc<Mutex<Vec<Operation<C, A>>>>,
    callers: Arc<Mutex<Vec<u16>>>,
}

/// A history of any type.
trait History: Send {
    fn lines(&self) -> Vec<String>;
    fn operations(&self, machines: &[String], in_words: bool) -> Vec<Drawn>;
}

impl<C: Serialize + Send, A: Serialize + Send> History for Kept<C, A> {
    fn lines(&self) -> Vec<String> {
        let line = |operation: &Operation<C, A>| {
            serde_json::to_string(operation)
                .unwrap_or_else(|error| serde_json::json!({ "error": error.to_string() }).to_string())
        };
        self.book.try_lock().map(|book| book.iter().map(line).collect()).unwrap_or_default()
    }

    fn operations(&self, machines: &[String], in_words: bool) -> Vec<Drawn> {
        let drawn = |(operation, caller): (&Operation<C, A>, &u16)| {
            let machine = usize::from(*caller).checked_sub(1).and_then(|index| machines.get(index));
            let line = if in_words { serde_json::to_value(operation).ok() } else { None };
            let kind = match operation.outcome {
                Outcome::Ok(_) if reads(&operation.call) => OperationKind::ReadOk,
                Outcome::Ok(_) => OperationKind::WriteOk,
                Outcome::Rejected(_) => OperationKind::Rejected,
                Outcome::Unknown(_) => OperationKind::Unknown,
            };
            Drawn {
                machine: machine.cloned().unwrap_or_default(),
                begin_ns: operation.begin_ns,
                end_ns: operation.end_ns,
                kind,
                text: line.as_ref().map(operation_text).unwrap_or_default(),
            }
        };
        let both = self.book.try_lock().zip(self.callers.try_lock());
        both.map(|(book, callers)| book.iter().zip(callers.iter()).map(drawn).collect()).unwrap_or_default()
    }
}

/// A guess from the words of a call. It only chooses the colour on the timeline.
fn reads(call: &impl Serialize) -> bool {
    let text = serde_json::to_string(call).unwrap_or_default().to_lowercase();
    text.split(|letter: char| !letter.is_alphanumeric()).any(|word| word == "read" || word == "get")
}

/// Recorders of any type, to be read when their run is over. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Histories(Arc<Mutex<Vec<Box<dyn History>>>>);

impl Histories {
    pub(crate) fn add<C, A>(&self, recorder: &Recorder<C, A>)
    where
        C: Serialize + Send + 'static,
        A: Serialize + Send + 'static,
    {
        self.0.lock().push(Box::new(Kept { book: recorder.book.clone(), callers: recorder.callers.clone() }));
    }

    /// A line of JSON for each operation, one recorder after the other.
    pub(crate) fn lines(&self) -> Vec<String> {
        self.0.lock().iter().flat_map(|history| history.lines()).collect()
    }

    /// The same operations for the timeline; they have a text only `in_words`.
    pub(crate) fn operations(&self, machines: &[String], in_words: bool) -> Vec<Drawn> {
        self.0.lock().iter().flat_map(|history| history.operations(machines, in_words)).collect()
    }
}
