//! What to do about the cause of a wait. Commands, clients and the web UI all show these words.

use super::{Cause, CauseKind, Crowding, LimitOrigin};
use crate::model::key::ConnectionKey;
use crate::model::rate::{Niceness, RateLimit};
use crate::model::spelling::{limit_text, shell_word};

/// The value of `--node` for the node that the programs of one user share.
const LOCAL_NODE: &str = "local";

impl Cause {
    /// Whether the wait needs attention. A backlog that waits for its limit is ordinary.
    #[doc(hidden)]
    #[must_use]
    pub fn is_unusual(&self) -> bool {
        matches!(self.kind, CauseKind::Pause | CauseKind::ColdStart | CauseKind::SilentCaller)
            || self.details.origin == Some(LimitOrigin::OtherCaller)
            || self.details.crowding.is_some()
    }

    /// What ends or prevents such a wait for `key`, if anything needs to. Commands are in
    /// backticks, and name `node` if it is set. The text has no control characters.
    #[doc(hidden)]
    #[must_use]
    pub fn remedy(&self, key: &ConnectionKey, node: Option<&str>) -> Option<String> {
        let at = node.map(|node| format!(" --node {}", shell_word(node))).unwrap_or_default();
        let scope = self.scope.as_ref().map(|name| shell_word(name.as_str()));
        let scope = scope.map(|name| format!(" --scope={name}")).unwrap_or_default();
        let subject = format!("{}{scope}", shell_word(&key.without_scope().to_string()));
        Some(match (self.kind, self.details.origin, &self.details.crowding) {
            (CauseKind::ColdStart, ..) if node == Some(LOCAL_NODE) => {
                "the previous local node was killed: `turnstile local --reset` starts an empty one \
                 without a wait"
                    .to_owned()
            }
            (CauseKind::ColdStart, ..) => {
                format!("if no cluster came before, `turnstile end-wait{at}` ends the wait")
            }
            (CauseKind::Pause, ..) => format!("`turnstile resume {subject}{at}` ends the pause"),
            (CauseKind::SilentCaller, ..) => {
                format!("`turnstile doctor{at}` names the workers that are late")
            }
            (_, Some(LimitOrigin::OtherCaller), _) => format!(
                "if no caller should state that limit, `turnstile reset {subject}{at}` forgets the \
                 limit and the calls so far"
            ),
            (_, _, Some(Crowding::LargeRequest(_))) => {
                "give the large request a higher niceness, so that the others pass it; split it if \
                 it must not wait until they pause"
                    .to_owned()
            }
            (_, origin, Some(Crowding::Backlog(niceness))) => {
                headroom_remedy(&self.limit?, *niceness, origin)
            }
            (_, Some(LimitOrigin::Operator), None) => {
                format!("`turnstile limits list{at}` shows the limits that operators have set")
            }
            (_, Some(LimitOrigin::Request) | None, None) => return None,
        })
    }
}

/// The limit with the default headroom for requests up to `niceness`.
pub(super) fn with_headroom_for(limit: &RateLimit, niceness: Niceness) -> RateLimit {
    let headroom = limit.with_default_headroom().headroom().up_to_niceness(niceness);
    limit.with_headroom(headroom).unwrap_or(*limit)
}

fn headroom_remedy(limit: &RateLimit, niceness: Niceness, origin: Option<LimitOrigin>) -> String {
    let fault = "urgent calls wait behind a backlog";
    let reserve = limit.headroom().reserve;
    if reserve > 0 {
        return format!(
            "{fault}, and the reserve of {reserve} is used up: new headroom takes effect within \
             one window; if the waits last, state a larger reserve"
        );
    }
    let text = limit_text(&with_headroom_for(limit, niceness));
    if origin == Some(LimitOrigin::Operator) {
        return format!("{fault}: add headroom to the operator's limit, as in {text}");
    }
    let priority =
        if niceness == Niceness::URGENT { "" } else { "give the urgent calls niceness 0, and " };
    format!(
        "{fault}: {priority}add headroom to the limit, with headroom: true in TypeScript, \
         headroom=True in Python, or as in {text}"
    )
}
