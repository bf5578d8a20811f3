//! Keys that are pressed while a page is shown.
//!
//! Promises: dropping the keyboard restores the terminal. `console` cannot promise that, because it
//! restores the terminal only after a key, and SIGTERM may end the process before one is pressed.

use std::io::{self, Read as _};

use rustix::termios::{LocalModes, OptionalActions, Termios, tcgetattr, tcsetattr};
use tokio::sync::oneshot;

/// The terminal on standard input, while it passes each key on without showing it.
#[derive(Debug)]
pub(crate) struct Keyboard {
    former: Termios,
    quit: oneshot::Receiver<()>,
}

impl Keyboard {
    /// `None` if standard input is no terminal.
    pub(crate) fn listen() -> Option<Self> {
        let former = tcgetattr(io::stdin()).ok()?;
        let mut modes = former.clone();
        modes.local_modes.remove(LocalModes::ICANON | LocalModes::ECHO);
        tcsetattr(io::stdin(), OptionalActions::Now, &modes).ok()?;
        let (pressed, quit) = oneshot::channel();
        // The read cannot be cancelled, and a runtime would wait for it at its end.
        std::thread::spawn(move || {
            let mut keys = io::stdin().lock().bytes().map_while(Result::ok);
            if keys.any(|key| key.eq_ignore_ascii_case(&b'q')) {
                pressed.send(()).ok();
            }
        });
        Some(Self { former, quit })
    }

    /// Returns when `q` was pressed. Cancel-safe.
    pub(crate) async fn quit_requested(&mut self) {
        if self.quit.is_terminated() || (&mut self.quit).await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}

impl Drop for Keyboard {
    fn drop(&mut self) {
        tcsetattr(io::stdin(), OptionalActions::Now, &self.former).ok();
    }
}
