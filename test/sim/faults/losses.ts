/**
 * The permanent losses that the cluster can afford. The promises are about disks that come back, or about one that does not:
 * a majority of the voters' disks, or the last copy of a cart, may not go.
 */
import type { CartDocument } from '../../../crdt/cart.ts'
import type { MemberRecord } from '../../../node/cluster/member.ts'
import { serverSet } from '../../../node/homes/placement.ts'
import type { RaftConfig } from '../../../node/raft/types.ts'
import type { MemberId, UserId } from '../../../node/kit/ids.ts'
import type { PictureName } from '../../../node/pictures/picture.ts'
import type { Stores } from '../../../node/state/databases.ts'
import type { Cluster } from '../machines/cluster.ts'
import type { Host } from '../machines/host.ts'
import { storedCart } from '../../worlds/stored-cart.ts'

/** Entries are read in one go: the logs here are short. */
const entriesBytesMax = 64 * 1024 * 1024

/** The configuration in force by this disk: the newest in its log, committed or not. */
function configOf({ log }: Stores): RaftConfig {
  const entries = log.entries(log.snapshotIndex() + 1, log.lastIndex(), entriesBytesMax)
  const newest = entries.findLast(({ kind }) => kind === 'config')
  return newest === undefined ? log.snapshotConfig() : (JSON.parse(newest.data) as RaftConfig)
}

/** Those whose disks count: removed ones, and copies that will be refused, are as good as gone. */
function staying(cluster: Cluster): Host[] {
  return cluster.inService.filter(({ isRemoved, isOldCopy }) => !isRemoved && !isOldCopy)
}

/** The voters of a configuration, and those that there will be when its learners, one or two, have caught up. */
function electorates({ voters, learners }: RaftConfig): (readonly MemberId[])[] {
  return [voters, ...learners.map((learner) => [...voters, learner]), [...voters, ...learners]]
}

/** Would the voters of some configuration have no majority any more, for ever, without this machine's disk? */
export function breaksMajority(cluster: Cluster, host: Host): boolean {
  const left = new Set(
    staying(cluster)
      .filter((other) => other !== host)
      .map(({ id }) => id),
  )
  return cluster.inService.some(
    (other) =>
      other.hasData &&
      other.stores.shop.feed() === 'log' &&
      electorates(configOf(other.stores)).some(
        (ids) => ids.includes(host.id) && ids.filter((id) => left.has(id)).length <= ids.length / 2,
      ),
  )
}

/** The newest list that anybody has. */
export function newestMembers(cluster: Cluster): readonly MemberRecord[] {
  const lists = cluster.lives().map(({ life }) => life.replica.parts.members)
  const newest = lists.reduce<(typeof lists)[number] | null>(
    (best, list) => (best === null || list.version() > best.version() ? list : best),
    null,
  )
  return newest?.list() ?? []
}

/**
 * Users of whose cart this disk holds something that no other member of their set holds. A copy elsewhere (at a
 * member that has left the set) goes as soon as its holder believes that the set has the cart, and whoever
 * it believes that of may be the one who is lost here.
 */
export function soleCopies(cluster: Cluster, host: Host, users: readonly UserId[]): UserId[] {
  const members = newestMembers(cluster)
  const left = staying(cluster).filter((other) => other !== host)
  return users.filter((user) => {
    const own = copyOf(host, user)
    if (own === null) return false
    const set = serverSet(user, members, host.settings.serverSetSize)
    const others = left.filter(({ id }) => set.includes(id))
    const copies = others.map((other) => copyOf(other, user)).filter((copy) => copy !== null)
    if (copies.some((copy) => copy.contentHash() === own.contentHash())) return false
    const [union, ...rest] = copies
    if (union === undefined) return true
    for (const copy of rest) union.merge(copy.encode())
    const before = union.contentHash()
    union.merge(own.encode())
    return union.contentHash() !== before
  })
}

/** Returns true if a machine that stays in the cluster, other than `lost`, has the image on its disk. */
export function isImageKept(cluster: Cluster, name: PictureName, lost: Host | null = null): boolean {
  return staying(cluster).some((host) => host !== lost && host.pictures.files.has(name))
}

/** Makes each write of an image at this machine take `durationMs`. */
export function slowDownImages(host: Host, durationMs: number): void {
  host.pictures.writing = () => new Promise((resolve) => void host.life?.clock.timer(durationMs, resolve))
}

function copyOf(host: Host, user: UserId): CartDocument | null {
  return host.hasData ? storedCart(host.stores.local, user) : null
}
