//! Detours: a copy of the world plays something out and tells how that has ended, while the run itself stands still.

use super::Stage;
use guest::FrozenGuests;
use rt::sim::fork::{Detour, end_copy};
use rt::sim::outside;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::io::{self, Write};

#[doc(hidden)]
impl Stage {
    /// It leaves no trace in the run, so the same `play` takes the same course there afterwards. `None` if the copy's
    /// simulation has ended before `play` has, or has run out of wall time.
    ///
    /// # Errors
    /// If the host cannot make a copy.
    pub async fn detour<T: Serialize + DeserializeOwned>(
        &self,
        play: impl Future<Output = T>,
    ) -> io::Result<Option<T>> {
        let fork = || {
            let (world, guests) = (self.world.freeze().map_err(io::Error::other)?, FrozenGuests::new()?);
            let detour = world.detour()?;
            let copied = if let Detour::Copy(_) = detour { guests.copy_into_fork() } else { Ok(()) };
            io::Result::Ok((detour, copied))
        };
        let begin = guest::starts::announce_a_detour();
        match outside(fork) {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => Ok(None),
            Err(error) => Err(error),
            Ok((Detour::Back(told), _)) => {
                serde_json::from_slice::<Result<T, String>>(&told).ok().transpose().map_err(io::Error::other)
            }
            Ok((Detour::Copy(mut original), copied)) => {
                self.script().leave();
                begin();
                let result = match copied {
                    Ok(()) => Ok(play.await),
                    Err(error) => Err(error.to_string()),
                };
                outside(|| {
                    // If this fails, the original hears nothing, and that says enough.
                    let _ = original.write_all(&serde_json::to_vec(&result).unwrap_or_default());
                    end_copy()
                })
            }
        }
    }

    /// Whether a failure counts without its [control](crate::scenario::Trial::control). Only detours may depend on it.
    pub fn skips_control(&self) -> bool {
        self.script().skips_control()
    }

    /// Whether the run leaves the history of its plan at some moment, as those of an explanation do.
    pub fn is_varied(&self) -> bool {
        self.script().is_varied()
    }

    /// Whether a trial is only to [suspect](crate::scenario::Coverage::suspect), and to pass. Only detours may depend on it.
    pub fn scouts(&self) -> bool {
        self.script().scouts()
    }
}
