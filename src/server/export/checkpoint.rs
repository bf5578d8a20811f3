//! A checkpoint: an export with the keys of upstreams, compressed by gzip, of a bounded size.
//!
//! [`selection`] orders the entries. The header tells what was left out, so it is written last, as
//! a gzip member of its own. The space that the entries leave is for an [`attachment`].

use std::io::{self, Write as _};
use std::sync::Arc;
use std::time::Duration;

use flate2::Compression;
use flate2::write::GzEncoder;

use super::line::{CheckpointHeader, End, Header, LeadFields, Line, LossFields};
use super::reader::{self, Export, Parts, ReadError};
use super::{attachment, selection};
use crate::checkpoint::{CheckpointFormat, Decoded, Encoded, Label};
use crate::clock;
use crate::engine::accounting::ledger::{
    Extent, FileReport, Fingerprint, Import, Lead, LedgerSnapshot, Setting, StateEntry,
};
use crate::engine::accounting::limiter::{Loss, Losses};
use crate::engine::base::time::LedgerTime;
use crate::engine::model::grant::{ClusterId, NodeId};
use crate::events;
use crate::gateway::encode_stored_upstream;
use crate::wire::{state as wire, v1};

/// The room for the header and the end.
const FRAME_BYTES: usize = 1024;

/// How many bytes of lines are compressed before their size is known.
const BLOCK_BYTES: usize = 32 * 1024;

/// The attached settings displace charges only from one part in so many of a checkpoint.
const SETTINGS_SHARE: usize = 8;

/// What a compressed account takes at least. It bounds the copying for a part that cannot fit.
const LEAST_ACCOUNT_BYTES: usize = 16;

/// The checkpoints of a node with these settings.
#[derive(Debug)]
pub struct ExportAsCheckpoint {
    /// The entries of the settings file.
    pub declared: Arc<[Setting]>,
    /// The fingerprint of these entries.
    pub fingerprint: Fingerprint,
    /// Writes a time since 1970 as a date.
    pub date: fn(Duration) -> String,
}

/// A part of the ledger as an attachment. `None` if it does not fit.
fn attach_part(
    ledger: &LedgerSnapshot,
    extent: Extent,
    max_bytes: usize,
) -> io::Result<Option<Vec<u8>>> {
    let part = ledger.part(extent, max_bytes / LEAST_ACCOUNT_BYTES);
    part.map_or(Ok(None), |part| attachment::pack(part, max_bytes))
}

fn json_line(line: &Line) -> io::Result<Vec<u8>> {
    let mut bytes = serde_json::to_vec(line)?;
    bytes.push(b'\n');
    Ok(bytes)
}

fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_nanos().div_ceil(1_000_000)).unwrap_or(u64::MAX)
}

fn to_loss_fields(loss: &Loss) -> LossFields {
    LossFields {
        age_millis: u64::try_from(loss.age.as_millis()).unwrap_or(u64::MAX),
        sixteenths: loss.parts,
        paced_for_millis: millis(loss.paced_for),
        has_leases: loss.has_leases,
    }
}

const fn parse_loss(fields: &LossFields) -> Loss {
    Loss {
        age: Duration::from_millis(fields.age_millis),
        parts: fields.sixteenths,
        paced_for: Duration::from_millis(fields.paced_for_millis),
        has_leases: fields.has_leases,
    }
}

impl ExportAsCheckpoint {
    fn write(
        &self,
        ledger: &LedgerSnapshot,
        label: Label,
        min_window: Duration,
        max_bytes: usize,
    ) -> io::Result<Encoded> {
        let settings = attach_part(ledger, Extent::Settings, max_bytes / SETTINGS_SHARE)?;
        let reserved = FRAME_BYTES + settings.as_ref().map_or(0, Vec::len);
        let room = max_bytes.saturating_sub(reserved);
        let mut body = GzEncoder::new(Vec::new(), Compression::default());
        let mut entries = 0;
        // Bytes that are not compressed yet count in full.
        let mut pending = 0;
        let left_out = selection::write_by_worth(ledger, min_window, room, |entry| {
            let message = wire::to_entry_with_key(entry).map_err(io::Error::other)?;
            let line = json_line(&Line::of(message).map_err(io::Error::other)?)?;
            if pending > BLOCK_BYTES || body.get_ref().len() + pending + line.len() > room {
                body.flush()?;
                pending = 0;
            }
            let fits = body.get_ref().len() + pending + line.len() <= room;
            if fits {
                body.write_all(&line)?;
                entries += 1;
                pending += line.len();
            }
            Ok(fits)
        })?;
        body.write_all(&json_line(&Line::End(End { entries }))?)?;
        let checkpoint = Some(CheckpointHeader {
            saved_at_millis: millis(label.saved_at),
            is_final: label.is_final,
            left_out_for_millis: millis(left_out.longest.max(label.left_out_for)),
            losses: label.losses.iter().map(to_loss_fields).collect(),
            lead: label.lead.map(|lead| LeadFields {
                stamp_nanos: lead.stamp.as_nanos(),
                paced_for_millis: millis(lead.paced_for),
                has_leases: lead.has_leases,
            }),
        });
        let header = Header::new(label.cluster.to_string(), (self.date)(label.saved_at));
        let mut head = GzEncoder::new(Vec::new(), Compression::default());
        head.write_all(&json_line(&Line::TurnstileExport(Header { checkpoint, ..header }))?)?;
        let head = head.finish()?;
        let body = body.finish()?;
        let free = max_bytes.saturating_sub(head.len() + body.len());
        // After any other end, the cold-start wait covers short windows, which are most accounts.
        let whole = if label.is_final { attachment::pack(ledger.clone(), free)? } else { None };
        let attached = match whole {
            Some(whole) => Some(whole),
            None => attach_part(ledger, Extent::OpenPermits, free)?.or(settings),
        };
        let bytes = [head, attached.unwrap_or_default(), body].concat();
        Ok(Encoded { bytes, left_out: left_out.entries, left_out_for: left_out.longest })
    }
}

/// `None` for an entry that the node's own settings rule out.
fn parse_entry(message: v1::StateEntry, has_declared_entries: bool) -> Option<StateEntry> {
    // The ledger leaves them out by itself if the file has any entries.
    if message.is_declared && !has_declared_entries {
        return None;
    }
    let entry = wire::parse_entry(message, encode_stored_upstream);
    if let Err(error) = &entry {
        events::warn!(%error, "leaving out an entry of the checkpoint");
    }
    entry.ok()
}

/// Checks a whole checkpoint, and returns its label and its export.
fn read(bytes: &[u8]) -> Result<(Label, Export), String> {
    let export = reader::read(bytes).map_err(|error| match error {
        ReadError::Io(error) => format!("it is damaged: {error}"),
        ReadError::Invalid(problem) => format!("it cannot be read{problem}"),
    })?;
    let cluster = u128::from_str_radix(&export.header.cluster, 16).ok();
    let (header, cluster) = (export.header.checkpoint.as_ref().zip(cluster))
        .ok_or("it is an export, not a checkpoint: use `turnstile import` for it")?;
    let label = Label {
        cluster: ClusterId(cluster),
        saved_at: Duration::from_millis(header.saved_at_millis),
        is_final: header.is_final,
        left_out_for: Duration::from_millis(header.left_out_for_millis),
        losses: header.losses.iter().rev().map(parse_loss).fold(Losses::default(), Losses::and),
        lead: header.lead.map(|lead| Lead {
            stamp: LedgerTime::from_nanos(lead.stamp_nanos),
            paced_for: Duration::from_millis(lead.paced_for_millis),
            has_leases: lead.has_leases,
        }),
    };
    Ok((label, export))
}

impl CheckpointFormat for ExportAsCheckpoint {
    fn encode(
        &self,
        ledger: &LedgerSnapshot,
        label: Label,
        min_window: Duration,
        max_bytes: usize,
    ) -> Result<Encoded, String> {
        self.write(ledger, label, min_window, max_bytes).map_err(|error| error.to_string())
    }

    fn label(&self, bytes: &[u8]) -> Result<Label, String> {
        read(bytes).map(|(label, _)| label)
    }

    fn decode(&self, bytes: &[u8]) -> Result<Decoded, String> {
        let (label, export) = read(bytes)?;
        let mut settings = Parts::default();
        for setting in &export.settings {
            settings.push(&setting.message);
        }
        let parts =
            [settings, export.pauses, export.charges].into_iter().flat_map(Parts::into_parts);
        let id = export.header.id;
        let has_declared_entries = !self.declared.is_empty();
        let parts = parts.enumerate().map(move |(number, part)| Import {
            fingerprint: wire::fingerprint(format!("{id} {number}").as_bytes()),
            entries: part
                .into_iter()
                .filter_map(|message| parse_entry(message, has_declared_entries))
                .collect(),
        });
        let snapshot = attachment::unpack(bytes).unwrap_or_else(|error| {
            events::warn!(%error, "using only the export in the checkpoint, without its snapshot");
            None
        });
        Ok(Decoded { label, parts: Box::new(parts), snapshot: snapshot.map(Box::new) })
    }

    fn declaration(&self, node: NodeId) -> FileReport {
        let fingerprint = self.fingerprint;
        let wall_clock = clock::wall_now();
        let settings = Some(Arc::clone(&self.declared));
        FileReport { node, fingerprint, settings, wall_clock, follows_commands: false }
    }
}

#[cfg(test)]
mod tests {
    use super::selection::worth;
    use super::*;
    use crate::engine::accounting::ledger::{Command, LeaderClock, Ledger, LedgerEntry, Level};
    use crate::engine::accounting::limiter::{Counted, LimitCharges};
    use crate::engine::model::grant::LogIndex;
    use crate::engine::model::key::ConnectionKey;
    use crate::engine::model::rate::RateLimit;

    fn label() -> Label {
        let paced_for = Duration::from_secs(30);
        let lead = Lead { stamp: LedgerTime::from_nanos(9), paced_for, has_leases: true };
        let earlier = Losses::default().and(Loss::whole(Duration::from_secs(90)));
        Label {
            cluster: ClusterId(7),
            saved_at: Duration::from_millis(1_800_000_000_123),
            is_final: true,
            left_out_for: Duration::ZERO,
            losses: earlier.and(lead.lost_after(paced_for)),
            lead: Some(lead),
        }
    }

    fn format() -> ExportAsCheckpoint {
        ExportAsCheckpoint {
            declared: [].into(),
            fingerprint: Fingerprint(0),
            date: |_| String::new(),
        }
    }

    /// A paused connection, and others whose charges count for 1 to `count` seconds.
    fn ledger(count: u64) -> LedgerSnapshot {
        let key = |name: &str| ConnectionKey::new("p", name).unwrap();
        let limit = RateLimit::new(9, Duration::from_hours(24)).unwrap();
        let charges = (1..=count).map(|seconds| {
            let counted = vec![Counted { amount: 1, remaining: Duration::from_secs(seconds) }];
            let name = format!("{:x}", wire::fingerprint(&seconds.to_be_bytes()).0);
            StateEntry::Charges(
                key(&name),
                vec![LimitCharges { limit, counted, standing: None, budget: None }],
            )
        });
        let setting = Setting::Pause(key("zzz"), None);
        let pause = StateEntry::Setting { setting, is_declared: false, has_key: false };
        let import =
            Import { fingerprint: Fingerprint(1), entries: charges.chain([pause]).collect() };
        let commands = vec![Command::RaiseLevel { to: Level::newest() }, Command::Import(import)];
        let mut ledger = Ledger::new();
        let stamp = LeaderClock::continued_from(ledger.now());
        ledger.apply(LogIndex(1), &LedgerEntry { stamp, commands });
        ledger.snapshot()
    }

    #[test]
    fn a_full_checkpoint_keeps_the_settings_and_the_longest_charges() {
        let ledger = ledger(600);
        let count = 600;
        for max_bytes in [2_000, 10_000, 1 << 20] {
            let encoded = format().encode(&ledger, label(), Duration::ZERO, max_bytes).unwrap();
            assert!(encoded.bytes.len() <= max_bytes);
            assert_eq!(encoded.left_out == 0, max_bytes == 1 << 20);
            let left_out_for = Duration::from_secs(encoded.left_out as u64);
            let Decoded { label: found, parts, snapshot } =
                format().decode(&encoded.bytes).unwrap();
            let is_whole = snapshot.unwrap().into_ledger() == ledger.clone().into_ledger();
            assert_eq!(is_whole, max_bytes == 1 << 20);
            assert_eq!(found, Label { left_out_for, ..label() });
            let kept: Vec<_> =
                parts.flat_map(|part| part.entries).map(|entry| worth(&entry)).collect();
            let longest = (left_out_for.as_secs() + 1..=count).rev().map(Duration::from_secs);
            assert_eq!(kept, Vec::from_iter([Duration::MAX].into_iter().chain(longest)));
            assert!(encoded.left_out == 0 || encoded.bytes.len() + 2 * FRAME_BYTES > max_bytes);
        }
    }

    #[test]
    fn no_part_of_a_damaged_checkpoint_is_used() {
        let bytes = format().encode(&ledger(3), label(), Duration::ZERO, 1 << 20).unwrap().bytes;
        let whole = format().decode(&bytes).unwrap();
        let parts: Vec<_> = whole.parts.collect();
        let is_same = |decoded: Decoded| {
            decoded.label == whole.label
                && decoded.parts.eq(parts.iter().cloned())
                && decoded
                    .snapshot
                    .is_none_or(|snapshot| snapshot.into_ledger() == ledger(3).into_ledger())
        };
        for at in 0..bytes.len() {
            assert!(format().decode(&bytes[..at]).is_err(), "cut at {at}");
            let mut changed = bytes.clone();
            changed[at] ^= 1;
            // A few bytes of gzip's own header mean nothing.
            assert!(format().decode(&changed).ok().is_none_or(is_same), "changed at {at}");
        }
    }
}
