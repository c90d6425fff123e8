/**
 * Decides which permanent disk losses are within the guarantees: a majority of voters and one replica of each
 * cart must survive.
 */

import type { CartDocument } from '#crdt/cart.ts'
import type { MemberRecord } from '#node/core/cluster/member.ts'
import { serverSet } from '#node/core/homes/placement.ts'
import type { RaftConfig } from '#node/core/raft/types.ts'
import type { Stores } from '#node/core/state/databases.ts'
import { storedCart } from '#test/fixtures/stored-cart.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { MemberId, UserId } from '#util/ids.ts'
import type { ImageName } from '#util/image.ts'

/** Large enough to read any simulated log in one call. */
const entriesBytesMax = 64 * 1024 * 1024

/** Returns the latest configuration in the log, committed or not. */
function readLatestConfig({ log }: Stores): RaftConfig {
  const entries = log.entries(log.snapshotIndex() + 1, log.lastIndex(), entriesBytesMax)
  const newest = entries.findLast(({ kind }) => kind === 'config')
  return newest === undefined ? log.snapshotConfig() : (JSON.parse(newest.data) as RaftConfig)
}

/** Returns the hosts whose disks will survive: not being removed, and not rolled back to a stale copy. */
function findSurvivors(cluster: Cluster): Host[] {
  return cluster.inService.filter(({ isRemoved, isRolledBack }) => !isRemoved && !isRolledBack)
}

/** Returns the current voter set, and each voter set that promoting its one or two learners can produce. */
function listVoterSets({ voters, learners }: RaftConfig): (readonly MemberId[])[] {
  return [voters, ...learners.map((learner) => [...voters, learner]), [...voters, ...learners]]
}

/** Returns whether losing the host's disk would permanently cost some configuration its quorum. */
export function breaksMajority(cluster: Cluster, host: Host): boolean {
  const left = new Set(
    findSurvivors(cluster)
      .filter((other) => other !== host)
      .map(({ id }) => id),
  )
  return cluster.inService.some(
    (other) =>
      other.hasData &&
      other.stores.shop.replicationMode() === 'log' &&
      listVoterSets(readLatestConfig(other.stores)).some(
        (ids) => ids.includes(host.id) && ids.filter((id) => left.has(id)).length <= ids.length / 2,
      ),
  )
}

/** Returns the most recent member list of any running node. */
export function newestMembers(cluster: Cluster): readonly MemberRecord[] {
  const lists = cluster.incarnations().map(({ incarnation }) => incarnation.replica.parts.members)
  const newest = lists.reduce<(typeof lists)[number] | null>(
    (best, list) => (best === null || list.version() > best.version() ? list : best),
    null,
  )
  return newest?.list() ?? []
}

/**
 * Returns the users whose cart has changes on `host` that no other member of its server set has. Replicas
 * outside the set do not count: they are dropped as soon as a member of the set, possibly `host`, has
 * acknowledged them.
 */
export function findSoleReplicas(cluster: Cluster, host: Host, users: readonly UserId[]): UserId[] {
  const members = newestMembers(cluster)
  const left = findSurvivors(cluster).filter((other) => other !== host)
  return users.filter((user) => {
    const own = readReplica(host, user)
    if (own === null) return false
    const set = serverSet(user, members, host.nodeConfig.serverSetSize)
    const others = left.filter(({ id }) => set.includes(id))
    const copies = others.map((other) => readReplica(other, user)).filter((copy) => copy !== null)
    if (copies.some((copy) => copy.contentHash() === own.contentHash())) return false
    const [union, ...rest] = copies
    if (union === undefined) return true
    for (const copy of rest) union.merge(copy.encode())
    // A merge brings back the history that a compaction has dropped, although that history changes nothing.
    const describe = union.compactionCount > own.compactionCount ? describeOutcome : describeHistory
    const before = describe(union)
    union.merge(own.encode())
    return describe(union) !== before
  })
}

const describeHistory = (cart: CartDocument): string => cart.contentHash()

/** Returns what a compaction keeps of a cart: its entries, its undecided orders, and the account that has it. */
function describeOutcome(cart: CartDocument): string {
  const pending = cart.pendingIntents().map(({ id }) => id)
  return JSON.stringify([cart.checkout().tags.toSorted(), pending.toSorted(), cart.forwardedTo])
}

/** Returns true if a machine that stays in the cluster, other than `lost`, has the image on its disk. */
export function hasImageReplica(cluster: Cluster, name: ImageName, lost: Host | null = null): boolean {
  return findSurvivors(cluster).some((host) => host !== lost && host.images.files.has(name))
}

/** Makes each write of an image at this machine take `durationMs`. */
export function slowDownImages(host: Host, durationMs: number): void {
  host.images.writing = () =>
    new Promise((resolve) => void host.incarnation?.clock.timer(durationMs, resolve))
}

function readReplica(host: Host, user: UserId): CartDocument | null {
  return host.hasData ? storedCart(host.stores.local, user) : null
}
