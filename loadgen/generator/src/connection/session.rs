//! A WebSocket that one step of a flow opens, and that later steps use. If it is lost, they fail.

use super::Progress;
use super::address::Target;
use super::answer::Answer;
use super::failure::Failure;
use super::problem::Problem;
use super::request::Parts;
use super::websocket::Socket;
use std::collections::BTreeMap;

/// In a heartbeat, it stands for any text, which the reply may repeat.
const ANY: char = '…';

/// A message by which a server asks whether its client is still there, or says that it is itself.
#[derive(Clone, Debug)]
pub(crate) struct Heartbeat {
    pub(crate) message: String,
    /// Empty if it gets none.
    pub(crate) reply: String,
}

impl Heartbeat {
    /// `None` if the `text` is another message.
    pub(super) fn reply_to(&self, text: &str) -> Option<String> {
        let Some((start, end)) = self.message.split_once(ANY) else {
            return (self.message == text).then(|| self.reply.clone());
        };
        Some(self.reply.replacen(ANY, text.strip_prefix(start)?.strip_suffix(end)?, 1))
    }
}

/// What a step does in its session.
#[derive(Clone, Debug)]
pub(crate) struct Turn {
    /// No other session of the user has it.
    pub(crate) session: usize,
    pub(crate) action: Action,
}

#[derive(Clone, Debug)]
pub(crate) enum Action {
    Open(Vec<Heartbeat>),
    Use,
    Close,
}

/// Those of one user.
#[derive(Default)]
pub(crate) struct Sessions(BTreeMap<usize, Socket>);

impl Sessions {
    pub(crate) fn can_receive(&self, session: usize) -> bool {
        self.0.get(&session).is_some_and(Socket::can_receive)
    }

    /// Whether it has been opened, and not closed by a step. It may have been lost since.
    pub(crate) fn has(&self, session: usize) -> bool {
        self.0.contains_key(&session)
    }

    pub(crate) fn forget_the_lost(&mut self) {
        self.0.retain(|_, socket| !socket.is_lost());
    }

    pub(crate) fn close(&mut self, is_over: impl Fn(usize) -> bool) {
        self.0.retain(|session, _| !is_over(*session));
    }

    pub(super) async fn ask(
        &mut self,
        Turn { session, action }: &Turn,
        (target, request): (&Target, &[u8]),
        progress: &mut Progress,
    ) -> Result<Answer, Problem> {
        let parts = Parts::of(request);
        if !matches!(action, Action::Use) {
            self.0.remove(session);
        }
        match action {
            Action::Close => return Ok(Answer::new(202, "")),
            Action::Open(heartbeats) => match Socket::open(target, &parts, heartbeats.clone()).await? {
                Ok(socket) => drop(self.0.insert(*session, socket)),
                Err(refusal) => return Ok(refusal),
            },
            Action::Use => {}
        }
        // The server may have said its first words and closed at once.
        let is_usable =
            |socket: &&mut Socket| matches!(action, Action::Open(_)) || socket.is_open_for(&parts);
        match self.0.get_mut(session).filter(is_usable) {
            Some(socket) => socket.exchange(&parts, progress).await,
            None => {
                self.0.remove(session);
                Err(Problem::new(Failure::Connect, "the WebSocket was lost before this step"))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reply_repeats_what_varies_in_its_heartbeat() {
        let heartbeat =
            |message: &str, reply: &str| Heartbeat { message: message.into(), reply: reply.into() };
        assert_eq!(["2", "42"].map(|text| heartbeat("2", "3").reply_to(text)), [Some("3".into()), None]);
        let numbered = heartbeat("{ping:…}", "{pong:…}");
        assert_eq!(
            ["{ping:17}", "{news:17}"].map(|text| numbered.reply_to(text)),
            [Some("{pong:17}".into()), None]
        );
    }
}
