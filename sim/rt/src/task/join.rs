//! Waiting for tasks, and stopping them.

use super::id::{Id, Watch};
use super::own_thread::OwnThread;
use std::any::Any;
use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};

/// A task that ended without a value.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum JoinError {
    /// Somebody stopped it, or its runtime has ended.
    #[error("the task was stopped before it ended")]
    Stopped,
    /// It panicked, with these words. In a simulation a panic ends the whole run instead.
    #[error("the task panicked: {0}")]
    Panicked(String),
}

impl From<JoinError> for std::io::Error {
    fn from(error: JoinError) -> Self {
        std::io::Error::other(error)
    }
}

impl From<tokio::task::JoinError> for JoinError {
    fn from(error: tokio::task::JoinError) -> Self {
        error.try_into_panic().map_or(JoinError::Stopped, |panic| JoinError::of(&*panic))
    }
}

impl JoinError {
    /// True if somebody stopped it.
    pub fn is_cancelled(&self) -> bool {
        matches!(self, JoinError::Stopped)
    }

    /// True if it panicked.
    pub fn is_panic(&self) -> bool {
        matches!(self, JoinError::Panicked(_))
    }

    /// The panic's message as a `String`, for [`std::panic::resume_unwind`].
    ///
    /// # Panics
    /// If the task was stopped instead.
    #[track_caller]
    pub fn into_panic(self) -> Box<dyn Any + Send + 'static> {
        self.try_into_panic().expect("the task did not panic")
    }

    /// The panic's message as a `String`.
    ///
    /// # Errors
    /// This error, if the task was stopped instead.
    pub fn try_into_panic(self) -> Result<Box<dyn Any + Send + 'static>, JoinError> {
        match self {
            JoinError::Panicked(message) => Ok(Box::new(message)),
            JoinError::Stopped => Err(self),
        }
    }

    pub(crate) fn of(panic: &(dyn Any + Send)) -> Self {
        let text = panic.downcast_ref::<&str>().map(ToString::to_string);
        let text = text.or_else(|| panic.downcast_ref::<String>().cloned());
        JoinError::Panicked(text.unwrap_or_else(|| "without a word".into()))
    }
}

/// Waits for a task, or stops it.
pub struct JoinHandle<T>(pub(super) Handle<T>);

impl<T> std::fmt::Debug for JoinHandle<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("JoinHandle").field("is_finished", &self.is_finished()).finish_non_exhaustive()
    }
}

pub(super) enum Handle<T> {
    Real(tokio::task::JoinHandle<T>),
    Thread(OwnThread<T>),
    #[cfg(feature = "sim")]
    Sim(kernel::task::JoinHandle<T>, Watch),
    /// On a `LocalSet` in a simulation, where tokio's id would differ from run to run.
    #[cfg(feature = "sim")]
    Local(tokio::task::JoinHandle<T>, Id),
    /// A task that was started without its type of output, and the way back to that.
    #[cfg(feature = "sim")]
    Any(Box<JoinHandle<AnyOutput>>, fn(AnyOutput) -> T),
}

/// An output on its way through code that is compiled once for all types. For `()` it allocates nothing.
pub(super) type AnyOutput = Box<dyn Any + Send>;

pub(super) fn into_any<T: Send + 'static>(output: T) -> AnyOutput {
    Box::new(output)
}

pub(super) fn from_any<T: 'static>(output: AnyOutput) -> T {
    *output.downcast().unwrap_or_else(|_| unreachable!("`into_any` was given this type"))
}

#[cfg(feature = "sim")]
impl<T: 'static> JoinHandle<T> {
    pub(super) fn of_any(task: JoinHandle<AnyOutput>) -> Self {
        JoinHandle(Handle::Any(Box::new(task), from_any))
    }
}

/// Of a task on a simulated machine.
#[cfg(feature = "sim")]
impl<T> From<kernel::task::JoinHandle<T>> for JoinHandle<T> {
    fn from(handle: kernel::task::JoinHandle<T>) -> Self {
        JoinHandle(Handle::Sim(handle, Watch::foreign()))
    }
}

impl<T> JoinHandle<T> {
    /// The task's id.
    pub fn id(&self) -> Id {
        match &self.0 {
            Handle::Real(handle) => Id::of_tokio(handle.id()),
            Handle::Thread(thread) => thread.watch().id(),
            #[cfg(feature = "sim")]
            Handle::Sim(_, watch) => watch.id(),
            #[cfg(feature = "sim")]
            Handle::Local(_, id) => *id,
            #[cfg(feature = "sim")]
            Handle::Any(task, _) => task.id(),
        }
    }

    /// True if the task has ended, or was stopped.
    pub fn is_finished(&self) -> bool {
        match &self.0 {
            Handle::Real(handle) => handle.is_finished(),
            Handle::Thread(thread) => thread.is_finished(),
            #[cfg(feature = "sim")]
            Handle::Sim(handle, _) => handle.is_finished(),
            #[cfg(feature = "sim")]
            Handle::Local(handle, _) => handle.is_finished(),
            #[cfg(feature = "sim")]
            Handle::Any(task, _) => task.is_finished(),
        }
    }

    /// Stops the task at its next point of waiting.
    pub fn abort(&self) {
        match &self.0 {
            Handle::Real(handle) => handle.abort(),
            Handle::Thread(thread) => thread.abort(),
            #[cfg(feature = "sim")]
            Handle::Sim(handle, _) => handle.abort(),
            #[cfg(feature = "sim")]
            Handle::Local(handle, _) => handle.abort(),
            #[cfg(feature = "sim")]
            Handle::Any(task, _) => task.abort(),
        }
    }
}

impl<T> JoinHandle<T> {
    /// What stops the task and does not wait for it.
    pub fn abort_handle(&self) -> AbortHandle {
        let abort = match &self.0 {
            Handle::Real(handle) => Abort::Real(handle.abort_handle()),
            Handle::Thread(thread) => Abort::Thread(thread.abort_handle(), thread.watch().clone()),
            #[cfg(feature = "sim")]
            Handle::Sim(handle, watch) => Abort::Sim(handle.abort_handle(), watch.clone()),
            #[cfg(feature = "sim")]
            Handle::Local(handle, _) => Abort::Real(handle.abort_handle()),
            #[cfg(feature = "sim")]
            Handle::Any(task, _) => return task.abort_handle(),
        };
        AbortHandle(abort, self.id())
    }
}

/// Stops a task, and does not wait for it.
#[derive(Clone, Debug)]
pub struct AbortHandle(Abort, Id);

#[derive(Clone, Debug)]
enum Abort {
    Real(tokio::task::AbortHandle),
    Thread(futures::future::AbortHandle, Watch),
    #[cfg(feature = "sim")]
    Sim(kernel::task::AbortHandle, Watch),
}

impl AbortHandle {
    /// The task's id.
    pub fn id(&self) -> Id {
        self.1
    }

    /// True if the task has ended, or was stopped and has dropped what it held.
    pub fn is_finished(&self) -> bool {
        match &self.0 {
            Abort::Real(handle) => handle.is_finished(),
            Abort::Thread(_, watch) => !watch.is_alive(),
            #[cfg(feature = "sim")]
            Abort::Sim(handle, watch) => handle.is_finished() && !watch.is_alive(),
        }
    }

    /// Stops the task at its next point of waiting.
    pub fn abort(&self) {
        match &self.0 {
            Abort::Real(handle) => handle.abort(),
            Abort::Thread(handle, _) => handle.abort(),
            #[cfg(feature = "sim")]
            Abort::Sim(handle, _) => handle.abort(),
        }
    }
}

impl<T> Future for JoinHandle<T> {
    type Output = Result<T, JoinError>;
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        match &mut self.0 {
            Handle::Real(handle) => Pin::new(handle).poll(cx).map_err(JoinError::from),
            Handle::Thread(thread) => Pin::new(thread).poll(cx),
            #[cfg(feature = "sim")]
            Handle::Sim(handle, _) => Pin::new(handle).poll(cx).map_err(|_| JoinError::Stopped),
            #[cfg(feature = "sim")]
            Handle::Local(handle, _) => Pin::new(handle).poll(cx).map_err(JoinError::from),
            #[cfg(feature = "sim")]
            Handle::Any(task, typed) => Pin::new(&mut **task).poll(cx).map_ok(*typed),
        }
    }
}
