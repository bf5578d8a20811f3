//! The end of a demo's page: the guarantees, the utilisation beside them, and the verdict.
//!
//! The verdict is about the guarantees alone. Utilisation depends on the speed of the machine and
//! of the build, so it is shown as a measurement with its expectation.

use std::collections::BTreeMap;

use crate::check::{Guarantee, Outcome};
use turnstile_cli::palette::{Ink, Palette};

/// How much of the limits a run has used.
#[derive(Debug, Clone)]
pub(super) struct Utilisation {
    /// The measured value and the expected one, in a sentence.
    pub(super) summary: String,
    /// Whether it was measured, and is close to the expectation.
    pub(super) is_as_expected: bool,
}

impl Utilisation {
    /// Of a run that ended before the load was steady.
    pub(super) fn too_short() -> Self {
        Self { summary: "the run was too short to measure it".to_owned(), is_as_expected: false }
    }
}

/// What a run has shown.
#[derive(Debug, Clone)]
pub(super) struct Conclusion {
    pub(super) guarantees: Vec<Guarantee>,
    pub(super) utilisation: Utilisation,
}

impl Conclusion {
    /// The worst outcome of all guarantees.
    pub(super) fn outcome(&self) -> Outcome {
        self.guarantees.iter().map(Guarantee::outcome).max().unwrap_or(Outcome::Inconclusive)
    }

    /// The outcome of each guarantee, for JSON. Released programs read `utilisation` among them, so
    /// it has an entry, which is never a violation.
    pub(super) fn outcomes(&self) -> BTreeMap<&'static str, Outcome> {
        let is_as_expected = self.utilisation.is_as_expected;
        let utilisation = if is_as_expected { Outcome::Holds } else { Outcome::Inconclusive };
        let guarantees = self.guarantees.iter().map(|one| (one.name, one.outcome()));
        guarantees.chain([("utilisation", utilisation)]).collect()
    }

    pub(super) fn page(&self, palette: Palette) -> String {
        let guarantees: String = self.guarantees.iter().map(|one| one.page(palette)).collect();
        let named = |outcome| {
            let matching = self.guarantees.iter().filter(|one| one.outcome() == outcome);
            matching.map(|one| one.name).collect::<Vec<_>>().join(", ")
        };
        let (ink, verdict) = match self.outcome() {
            Outcome::Holds => (Ink::Good, "every guarantee held".to_owned()),
            open @ Outcome::Inconclusive => {
                (Ink::Notable, format!("no guarantee was violated; not judged: {}", named(open)))
            }
            bad @ Outcome::Violated => {
                (Ink::Bad, format!("a guarantee was violated: {}", named(bad)))
            }
        };
        let utilisation = &self.utilisation.summary;
        let verdict = palette.paint(ink, &verdict);
        format!("  utilisation: {utilisation}\n\n{guarantees}\n{verdict}\n")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::Finding;

    fn last_line(guarantees: Vec<Guarantee>) -> String {
        let conclusion = Conclusion { guarantees, utilisation: Utilisation::too_short() };
        assert_eq!(conclusion.outcomes()["utilisation"], Outcome::Inconclusive);
        conclusion.page(Palette::PLAIN).lines().last().unwrap().to_owned()
    }

    #[test]
    fn the_verdict_is_about_guarantees_and_names_those_that_did_not_pass() {
        let limit = Guarantee::timed("limit", Vec::new(), None);
        let doubt = Some("too short".to_owned());
        let open = Guarantee { name: "failover", doubt, ..limit.clone() };
        let broken = Guarantee::timed("order", vec![Finding::overall("swapped".to_owned())], None);
        assert!(last_line(vec![limit.clone()]).contains("every guarantee held"));
        assert!(last_line(vec![limit.clone(), open.clone()]).contains("not judged: failover"));
        assert!(last_line(vec![limit, open, broken]).contains("was violated: order"));
    }
}
