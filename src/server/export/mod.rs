//! The file of an export, which is also that of a checkpoint.
//!
//! Promises: what [`line`] writes, [`reader`] reads.

mod attachment;
mod budget;
mod checkpoint;
pub mod input;
pub mod line;
pub mod reader;
mod selection;

pub use self::checkpoint::ExportAsCheckpoint;
