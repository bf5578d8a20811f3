//! What former releases of the command line had under other names. The former settings are in
//! `settings/deprecated.rs`.
//!
//! Promises: a script for a former release keeps working. No former name appears in the help, the
//! manual pages or the completions.

pub(super) mod commands;
pub(super) mod json;
