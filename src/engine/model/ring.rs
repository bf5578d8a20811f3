//! A consistent hash ring that maps connection keys to shards.
//!
//! Promises: equal members give equal owners, in every process and every version; a member that
//! joins or leaves moves only the keys that it gains or loses. A ring is always built from the
//! sorted members and never changed in place.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, Hash, Hasher};

use hashring::{DefaultHashBuilder, HashRing};

use crate::model::grant::{Epoch, NodeId, ShardCount, ShardId};
use crate::model::key::ConnectionKey;

/// Points of each shard on the ring. With 128, shares differ by a few percent only.
const POINTS_PER_SHARD: u16 = 128;

/// A point on the ring. It is hashed as explicit bytes, independent of the memory layout.
#[derive(Debug, Clone, Copy, PartialEq)]
struct Point {
    shard: ShardId,
    replica: u16,
}

impl Hash for Point {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let mut bytes = [0; 12];
        let (node, rest) = bytes.split_at_mut(8);
        let (index, replica) = rest.split_at_mut(2);
        node.copy_from_slice(&self.shard.node.get().to_be_bytes());
        index.copy_from_slice(&self.shard.index.to_be_bytes());
        replica.copy_from_slice(&self.replica.to_be_bytes());
        state.write(&bytes);
    }
}

/// Hashes a key as the length of the platform name (two bytes, big-endian), then both names.
struct HashedKey<'a>(&'a ConnectionKey);

impl Hash for HashedKey<'_> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let platform = self.0.platform().as_bytes();
        let connection = self.0.connection().as_bytes();
        // Names are shorter than `MAX_PART_BYTES`, so the length fits.
        state.write(&u16::try_from(platform.len()).unwrap_or(u16::MAX).to_be_bytes());
        state.write(platform);
        state.write(connection);
    }
}

/// The points of a ring in the order of their hashes, with an index.
///
/// A node finds the owner of each request, and the binary search of [`HashRing::get`] waits for
/// memory at most of its steps. The index divides the hashes into equal sectors of about one point
/// each, so that a search begins next to its result.
#[derive(Debug, Clone, PartialEq)]
struct IndexedPoints {
    points: Box<[HashedPoint]>,
    /// For each sector, the number of points in all previous sectors.
    points_before: Box<[usize]>,
}

#[derive(Debug, Clone, Copy, PartialEq)]
struct HashedPoint {
    hash: u64,
    shard: ShardId,
}

impl IndexedPoints {
    fn of(ring: HashRing<Point>) -> Self {
        let hashed = |point: Point| HashedPoint {
            hash: DefaultHashBuilder.hash_one(point),
            shard: point.shard,
        };
        let points: Box<[HashedPoint]> = ring.into_iter().map(hashed).collect();
        let sectors = points.len();
        let points_before = (0..sectors)
            .map(|sector| points.partition_point(|point| sector_of(point.hash, sectors) < sector))
            .collect();
        Self { points, points_before }
    }

    /// The shard of the first point at or after `hash`. The last point is followed by the first.
    fn shard_at(&self, hash: u64) -> Option<ShardId> {
        let before = *self.points_before.get(sector_of(hash, self.points_before.len()))?;
        let next = self.points.iter().skip(before).find(|point| point.hash >= hash);
        next.or(self.points.first()).map(|point| point.shard)
    }
}

/// The sector of a hash, in `0..sectors`. A greater hash never has a smaller sector.
fn sector_of(hash: u64, sectors: usize) -> usize {
    let scaled = (u128::from(hash) * sectors as u128) >> u64::BITS;
    usize::try_from(scaled).unwrap_or(usize::MAX)
}

/// The ring of one epoch.
#[derive(Debug, Clone, PartialEq)]
pub struct Ring {
    epoch: Epoch,
    members: BTreeMap<NodeId, ShardCount>,
    points: IndexedPoints,
}

impl Ring {
    /// The ring of these members, each with its number of shards.
    #[must_use]
    pub fn new(epoch: Epoch, members: BTreeMap<NodeId, ShardCount>) -> Self {
        let points = IndexedPoints::of(place_points(&members));
        Self { epoch, members, points }
    }

    /// The epoch of this ring.
    #[must_use]
    pub const fn epoch(&self) -> Epoch {
        self.epoch
    }

    /// Whether this node is a member.
    #[must_use]
    pub fn has(&self, node: NodeId) -> bool {
        self.members.contains_key(&node)
    }

    /// The members, each with its number of shards.
    #[must_use]
    pub const fn members(&self) -> &BTreeMap<NodeId, ShardCount> {
        &self.members
    }

    /// The shard that owns `key`; `None` if the ring has no members.
    #[must_use]
    pub fn owner(&self, key: &ConnectionKey) -> Option<ShardId> {
        self.points.shard_at(DefaultHashBuilder.hash_one(HashedKey(key)))
    }
}

impl Default for Ring {
    fn default() -> Self {
        Self::new(Epoch::default(), BTreeMap::new())
    }
}

/// Places the points of all shards of these members on a ring.
fn place_points(members: &BTreeMap<NodeId, ShardCount>) -> HashRing<Point> {
    let mut points = HashRing::new();
    let all = members.iter().flat_map(|(&node, shards)| {
        let shards = (0..shards.get()).map(move |index| ShardId { node, index });
        shards.flat_map(|shard| (0..POINTS_PER_SHARD).map(move |replica| Point { shard, replica }))
    });
    points.batch_add(all.collect());
    points
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::grant::LogIndex;

    const SHARDS: u16 = 2;
    /// The expected owners of the keys 0, 1, 2, …, one line each for 1, 2, 3 and 5 nodes. `a` is
    /// shard 0 of the first node, `b` its shard 1, `c` shard 0 of the second node, and so on. This
    /// file must never change, because different versions in one cluster must agree.
    const GOLDEN: &str = include_str!("../../../tests/compatibility/golden/ring.txt");
    const SIZES: [u64; 4] = [1, 2, 3, 5];

    /// Node ids spread over the whole range, like random ones.
    fn node(number: u64) -> NodeId {
        NodeId::new((number + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15))
    }

    fn ring(nodes: u64) -> Ring {
        let members =
            (0..nodes).map(|number| (node(number), ShardCount::new(SHARDS).unwrap())).collect();
        Ring::new(Epoch(LogIndex(nodes)), members)
    }

    fn owners(nodes: u64) -> String {
        let ring = ring(nodes);
        let letter = |number: u64| {
            let key = ConnectionKey::new("golden", &format!("key {number}")).unwrap();
            let owner = ring.owner(&key).unwrap();
            let position = (0..nodes).position(|number| node(number) == owner.node).unwrap()
                * usize::from(SHARDS);
            char::from(b'a' + u8::try_from(position + usize::from(owner.index)).unwrap())
        };
        (0..1000).map(letter).collect()
    }

    fn owning_node(letter: char) -> u64 {
        (u64::from(letter) - u64::from('a')) / u64::from(SHARDS)
    }

    #[test]
    fn owners_never_change_between_versions() {
        let owners: Vec<String> = SIZES.iter().map(|&nodes| owners(nodes)).collect();
        assert_eq!(owners.join("\n"), GOLDEN.trim_end());
    }

    #[test]
    fn the_index_finds_the_same_owners_as_a_search_of_all_points() {
        for nodes in 0..6 {
            let ring = ring(nodes);
            let searched = place_points(ring.members());
            for number in 0..5_000 {
                let key = ConnectionKey::new("index", &number.to_string()).unwrap();
                let expected = searched.get(&HashedKey(&key)).map(|point| point.shard);
                assert_eq!(ring.owner(&key), expected, "{key} with {nodes} nodes");
            }
        }
    }

    #[test]
    fn a_point_owns_its_own_hash_and_the_first_point_owns_the_hashes_after_the_last() {
        let indexed = ring(3).points;
        for point in &indexed.points {
            assert_eq!(indexed.shard_at(point.hash), Some(point.shard));
        }
        let first = Some(indexed.points[0].shard);
        assert_eq!([indexed.shard_at(0), indexed.shard_at(u64::MAX)], [first; 2]);
    }

    #[test]
    fn keys_are_spread_evenly_over_nodes_and_shards() {
        let owners = owners(3);
        for number in 0..3 {
            let share = owners.chars().filter(|&letter| owning_node(letter) == number).count();
            assert!((250..=420).contains(&share), "node {number} owns {share} of 1,000");
            let first = owners
                .chars()
                .filter(|&letter| u64::from(letter) == u64::from('a') + 2 * number)
                .count();
            assert!(
                (share / 3..=share * 2 / 3).contains(&first),
                "its first shard owns {first} of {share}"
            );
        }
    }

    #[test]
    fn a_node_that_joins_only_moves_keys_to_itself() {
        for nodes in 1..6 {
            let before = owners(nodes);
            let after = owners(nodes + 1);
            let moved: Vec<char> = before
                .chars()
                .zip(after.chars())
                .filter(|(before, after)| before != after)
                .map(|(_, after)| after)
                .collect();
            assert!(moved.iter().all(|&owner| owning_node(owner) == nodes), "of {nodes} nodes");
            assert!(!moved.is_empty());
        }
    }
}
