//! How a command reports its failure: a message without secrets, and an exit code.

use std::error::Error;
use std::process::ExitCode;

use turnstile_embedded::assembly::with_causes;

use crate::secrets;
use crate::settings::SettingsProblem;
use crate::spelling::safe_message;

/// The exit code for invalid flags and settings. clap uses the same.
const USAGE_ERROR: u8 = 2;

/// Prints why a run has failed, and returns the exit code.
pub fn failure(error: &dyn Error) -> ExitCode {
    print(error);
    ExitCode::FAILURE
}

/// Prints why the input of a command is invalid, and returns the exit code.
pub fn usage_error(error: &dyn Error) -> ExitCode {
    print(error);
    ExitCode::from(USAGE_ERROR)
}

/// Prints each problem on a line, and returns the exit code.
pub(crate) fn invalid_settings(problems: &[SettingsProblem]) -> ExitCode {
    for problem in problems {
        print_line(&problem.to_string());
    }
    ExitCode::from(USAGE_ERROR)
}

/// Ends the process as clap does, unless its message quotes a secret or a long text.
pub(crate) fn as_clap_does(error: &clap::Error) -> ! {
    let Some(shown) = secrets::changed_message(error) else { error.exit() };
    eprintln!("{}", shown.trim_end());
    std::process::exit(USAGE_ERROR.into())
}

/// Prints an error with its causes.
pub(crate) fn print(error: &dyn Error) {
    print_line(&with_causes(error));
}

fn print_line(message: &str) {
    eprintln!("turnstile: {}", safe_message(message));
}
