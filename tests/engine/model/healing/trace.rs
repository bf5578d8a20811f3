//! A readable trace of a path through the model.

use std::fmt;

use stateright::Path;

use super::model::{Action, Change, Fleet, PODS};

#[derive(Debug)]
pub struct Trace {
    pub path: Path<Fleet, Action>,
}

impl fmt::Display for Trace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let steps = self.path.clone().into_vec();
        let began = steps.first().map_or(0, |(fleet, _)| fleet.second);
        for ((before, action), (after, _)) in steps.iter().zip(steps.iter().skip(1)) {
            let second = after.second - began;
            if let Some(Action::Happen(_, event)) = action {
                for change in *event {
                    writeln!(f, "  {second:>2} s  {}", describe_change(*change))?;
                }
            }
            for (letter, node) in ('A'..).zip(0..PODS) {
                let now = describe_node(after, node);
                if now != describe_node(before, node) {
                    writeln!(f, "  {second:>2} s    {letter} {now}")?;
                }
            }
        }
        Ok(())
    }
}

fn describe_change(change: Change) -> String {
    match change {
        Change::Start(pods) => format!("{pods} are listed, and start"),
        Change::List(pods) => format!("{pods} return to the records"),
        Change::Unlist(pods) => format!("{pods} leave the records"),
        Change::Cut(pods) => format!("{pods} are cut off"),
        Change::Reject(pods) => format!("a firewall refuses the connections of {pods}"),
        Change::Mend => "the partition ends".to_owned(),
        Change::StopDns(pods) => format!("the lookups of {pods} fail or are empty"),
        Change::StartDns => "the lookups succeed again".to_owned(),
        Change::Pause(pods) => format!("{pods} are paused"),
        Change::Resume => "the paused nodes continue".to_owned(),
        Change::Kill(pods) => format!("the machines of {pods} die"),
        Change::End(pods) => format!("the pods {pods} end"),
        Change::DeleteLease => "the Lease is deleted".to_owned(),
        Change::Crash(pods) => format!("the processes of {pods} end"),
        Change::Restart(pods) => format!("{pods} restart with their data"),
        Change::Inherit(pods) => format!("{pods} inherits without a reason"),
        Change::StartAsNew(pods) => format!("{pods} drops its log without a reason"),
    }
}

fn describe_node(fleet: &Fleet, node: usize) -> String {
    let pod = &fleet.pods[node];
    match (&pod.run, pod.cluster) {
        (None, _) => "does not run".to_owned(),
        (Some(_), None) => "has no cluster".to_owned(),
        (Some(run), Some(cluster)) => {
            format!("is in cluster {}, mandate {:?}", cluster.number, run.mandate.state())
        }
    }
}
