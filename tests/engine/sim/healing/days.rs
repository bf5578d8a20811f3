//! Ordinary days of a Deployment: 20 rollouts and 50 scalings each, with the troubles that come
//! with them. No day has a disaster, so a connected majority must never stop granting. On
//! every third day, the pods ask Kubernetes for their peers.
//!
//! Only the time around the changes is simulated. The rest of a day counts as that in which grants
//! flow, if they do when it begins.

use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use turnstile_engine::cluster::healing::DEFAULT_DELAY;
use turnstile_engine::cluster::membership::{HAND_OVER_TIMEOUT, awaits_voters};

use super::faults::Fault;
use super::fleet::{Fleet, TICK};
use super::judge::Violation;
use super::kubernetes::Source;
use crate::sim::clock::{MILLISECOND, Moment, SECOND, nanos};
use crate::support::seeds::{env_number, on_all_cores};
use crate::support::size::short_or_long;

/// How many days a round of the long suite covers.
const DAYS: u64 = 6;

const DAY: Moment = 86_400 * SECOND;
const ROLLOUTS: usize = 20;
const SCALINGS: usize = 50;
const MAX_PODS: usize = 12;
const TTL: Moment = 30 * SECOND;

/// With the time to live, these are shorter than the delay.
const SLOWEST_START: Moment = 80 * SECOND;
const LONGEST_OUTAGE_OF_DNS: Moment = 60 * SECOND;

/// The longest time for which a leader with its majority may grant nothing.
const LONGEST_STOP: Moment = 2 * SECOND;

/// A change that takes longer has left the fleet down.
const LONGEST_CHANGE: Moment = 1_800 * SECOND;

/// Elections fall differently in two runs of one day. So healing may cost this much more.
const NOISE: Moment = 20 * SECOND;

struct Day {
    fleet: Fleet,
    /// Draws the changes, so that they are the same with and without healing.
    plan: StdRng,
    has_rejecting_policy: bool,
    /// The time without grants.
    down: Moment,
    /// For how long a leader with its majority has granted nothing.
    stopped_for: Moment,
    gives_up_at: Moment,
}

impl Day {
    fn new(seed: u64, heals: bool) -> Self {
        let mut plan = StdRng::seed_from_u64(seed);
        let mut fleet = Fleet::with(StdRng::seed_from_u64(seed), 4, TTL, nanos(DEFAULT_DELAY));
        fleet.pods.iter_mut().for_each(|pod| pod.heals = heals);
        fleet.heals = heals;
        fleet.is_meshed = plan.random_ratio(1, 3);
        if heals && seed.is_multiple_of(3) {
            fleet.deploy_with(Source::Kubernetes);
        }
        let has_rejecting_policy = plan.random_ratio(1, 3);
        Self { fleet, plan, has_rejecting_policy, down: 0, stopped_for: 0, gives_up_at: 0 }
    }

    fn run(&mut self) -> Result<(), Violation> {
        self.fleet.settle()?;
        self.fleet.pass(TTL)?;
        let mut rolls_out = [[true; ROLLOUTS].as_slice(), &[false; SCALINGS]].concat();
        rolls_out.shuffle(&mut self.plan);
        for rolls_out in rolls_out {
            self.gives_up_at = self.fleet.now + LONGEST_CHANGE;
            // The steps of a change depend on the fleet, and must not shift the later changes.
            let mut random = StdRng::seed_from_u64(self.plan.random());
            let size = self.plan.random_range(1..=MAX_PODS);
            let pause = self.plan.random_range(0..60);
            self.trouble(&mut random)?;
            if rolls_out { self.roll_out(&mut random) } else { self.scale(size, &mut random) }?;
            self.until(|fleet| fleet.is_settled() && fleet.planned.is_empty())?;
            self.pass(pause * SECOND)?;
        }
        Ok(())
    }

    fn tick(&mut self) -> Result<(), Violation> {
        self.fleet.tick()?;
        let is_down = self.fleet.judge.granting.is_none();
        self.down += Moment::from(is_down) * TICK;
        let is_stopped = is_down && self.fleet.judge.has_quorum;
        self.stopped_for = if is_stopped { self.stopped_for + TICK } else { 0 };
        if self.stopped_for > LONGEST_STOP {
            return Err(("a connected majority grants", self.fleet.describe_nodes()));
        }
        if self.fleet.now > self.gives_up_at {
            return Err(("the fleet does not stay down", self.fleet.describe_nodes()));
        }
        Ok(())
    }

    fn pass(&mut self, span: Moment) -> Result<(), Violation> {
        (0..span / TICK).try_for_each(|_| self.tick())
    }

    fn until(&mut self, holds: impl Fn(&Fleet) -> bool) -> Result<(), Violation> {
        while !holds(&self.fleet) {
            self.tick()?;
        }
        Ok(())
    }

    /// Sometimes stalls a pod, lets one crash repeatedly, or makes lookups fail or come back empty.
    /// The API is then down, too.
    fn trouble(&mut self, random: &mut StdRng) -> Result<(), Violation> {
        let pods: Vec<_> = self.fleet.wanted(|_| true).iter().collect();
        let kind = random.random_range(0..12);
        let pod = pods[random.random_range(0..pods.len())];
        let now = self.fleet.now;
        match kind {
            0 | 1 => {
                self.fleet.tell(format!("pod {pod} stalls"));
                self.fleet.strike(Fault::Pause, pod, now + 2_500 * MILLISECOND, true);
                self.pass(4 * SECOND)?;
            }
            2 => {
                for backoff in [1, 10, 20] {
                    if self.is_dispensable(&[pod]) {
                        self.fleet.tell(format!("the container of pod {pod} crashes"));
                        let until = self.fleet.now + backoff * SECOND;
                        self.fleet.strike(Fault::RestartWithoutData, pod, until, true);
                        self.until(|fleet| is_ready(fleet, pod))?;
                    }
                }
            }
            3 => {
                let until = now + random.random_range(0..LONGEST_OUTAGE_OF_DNS);
                self.fleet.tell(format!("lookups fail until {} s", until / SECOND));
                self.fleet.names.down_until.fill(until);
            }
            4 if self.fleet.api.is_used() => self.fleet.delete_lease(),
            _ => {}
        }
        Ok(())
    }

    /// Replaces all pods: one at a time as the manual advises, or by Kubernetes' defaults.
    fn roll_out(&mut self, random: &mut StdRng) -> Result<(), Violation> {
        let size = self.fleet.size;
        let is_advised = random.random();
        let drains = random.random();
        let (surge, unavailable) = if is_advised { (1, 0) } else { (size.div_ceil(4), size / 4) };
        self.fleet.tell(format!("ROLLOUT with a surge of {surge}, and {unavailable} unavailable"));
        let mut old: Vec<_> = self.fleet.wanted(|_| true).iter().collect();
        let mut new = Vec::new();
        let slowest = random.random_range(2..8) * SECOND;
        while let Some(&next) = old.last() {
            let ready = new.iter().filter(|pod| is_ready(&self.fleet, **pod)).count();
            if new.len() < size && old.len() + new.len() < size + surge {
                new.push(self.create(slowest, random));
            } else if old.len() + ready + unavailable > size {
                // The kubelet has to probe the new pod, and to report it.
                self.pass(SECOND)?;
                self.remove(&[next], drains || !is_advised);
                old.pop();
            } else {
                self.pass(SECOND)?;
            }
        }
        for _ in new.len()..size {
            self.create(slowest, random);
        }
        Ok(())
    }

    /// Changes the size of the fleet in one step. New machines have to pull the image.
    fn scale(&mut self, size: usize, random: &mut StdRng) -> Result<(), Violation> {
        let former = std::mem::replace(&mut self.fleet.size, size);
        self.fleet.tell(format!("SCALING from {former} to {size}"));
        let slowest = if random.random_ratio(1, 5) { SLOWEST_START } else { 8 * SECOND };
        for _ in former..size {
            self.create(slowest, random);
        }
        let mut surplus: Vec<_> = self.fleet.wanted(|_| true).iter().collect();
        let drains = random.random_ratio(2, 3);
        surplus.shuffle(random);
        self.remove(&surplus[..former.saturating_sub(size)], drains);
        self.tick()
    }

    /// A network policy may learn of a new pod only some seconds after its start.
    fn create(&mut self, slowest: Moment, random: &mut StdRng) -> usize {
        let address = self.fleet.create_pod(None);
        let starts_at = self.fleet.now + random.random_range(slowest / 2..=slowest);
        let lag = random.random_range(0..8 * SECOND);
        let pod = &mut self.fleet.pods[address];
        pod.starts_at = Some(starts_at);
        pod.rejected_until = if self.has_rejecting_policy { starts_at + lag } else { 0 };
        address
    }

    /// Pods end without a drain only if a majority of the voters stays.
    fn remove(&mut self, pods: &[usize], drains: bool) {
        let is_killed = !drains && self.is_dispensable(pods);
        for &pod in pods {
            if is_killed {
                self.fleet.delete_pod(pod);
            } else {
                self.fleet.terminate(pod, nanos(HAND_OVER_TIMEOUT));
            }
        }
    }

    fn is_dispensable(&self, pods: &[usize]) -> bool {
        let fleet = &self.fleet;
        let stays = |pod: &usize| !pods.contains(pod) && fleet.awake().has(*pod);
        let staying = fleet.voters().iter().filter(stays).count();
        fleet
            .judge
            .granting
            .is_some_and(|id| staying > fleet.clusters[id].replicas.voters.len() / 2)
    }
}

/// What `/readyz` answers.
fn is_ready(fleet: &Fleet, address: usize) -> bool {
    let pod = &fleet.pods[address];
    let granting = fleet.judge.granting.filter(|id| pod.storage.cluster == Some(*id));
    pod.node.as_ref().zip(granting).is_some_and(|(node, id)| {
        let is_staying = |other| {
            node.reports(fleet.now)
                .any(|(_, report)| report.incarnation.node == other && !report.is_leaving)
        };
        !awaits_voters(pod.storage.id, &fleet.clusters[id].replicas, is_staying)
    })
}

/// The time without grants, or the story of the day if it breaks a promise.
fn live(seed: u64, heals: bool) -> Result<Moment, String> {
    let mut day = Day::new(seed, heals);
    let Err((promise, what)) = day.run() else { return Ok(day.down) };
    let story = &day.fleet.story[day.fleet.story.len().saturating_sub(60)..];
    Err(format!("{}\nday {seed} breaks \"{promise}\":{what}", story.join("\n")))
}

#[test]
fn no_ordinary_day_stops_a_connected_majority() {
    let first = env_number("TURNSTILE_TEST_FIRST").unwrap_or(1);
    let count = env_number("TURNSTILE_TEST_SEEDS").unwrap_or(short_or_long(2, DAYS));
    let days = on_all_cores(first..first + count, |seed| {
        let healing = live(seed, true)?;
        let without = live(seed, false).unwrap_or(DAY);
        if healing > without + NOISE {
            return Err(format!(
                "day {seed} is down for {healing} ns, or {without} without healing"
            ));
        }
        Ok([healing, without])
    });
    let broken: Vec<_> = (first..).zip(&days).filter(|(_, day)| day.is_err()).collect();
    broken.iter().take(2).for_each(|(_, day)| println!("{}", day.as_ref().unwrap_err()));
    let seeds: Vec<_> = broken.iter().map(|(seed, _)| seed).collect();
    assert!(
        seeds.is_empty(),
        "make test SUITE=engine ONLY=no_ordinary_day SEED=… repeats {seeds:?}"
    );
    let [healing, without] = [0, 1].map(|kind| {
        let down: Vec<Moment> = days.iter().flatten().map(|day| day[kind]).collect();
        let share = 100.0 - 100.0 * down.iter().sum::<Moment>() as f64 / (count * DAY) as f64;
        (share, down.into_iter().max().unwrap() / SECOND)
    });
    println!("{count} days: grants flow for {:.4} %, at worst not for {} s", healing.0, healing.1);
    println!("without healing: {:.4} %, and {} s", without.0, without.1);
    assert!(healing.0 >= 99.9);
}
