import { z } from 'zod'
import type { Meta } from '#node/core/sqlite/meta.ts'
import { memberIdSchema, nodeNameSchema, text } from '#util/id-schemas.ts'
import type { ClusterId } from '#util/ids.ts'
import type { Timeline } from './timeline.ts'

/**
 * The maximum number of members remembered from before a restore or recovery. Each is dialed for as long as
 * the shop runs, to detect that the old cluster is still up.
 */
const formerMembersMax = 30

/** A member of the cluster as it was before a restore or recovery, and the address at which it listened. */
export const formerMemberSchema = z.object({ id: memberIdSchema, node: nodeNameSchema, p2p: text() })
/** A member of the cluster as it was before a restore or recovery, and the address at which it listened. */
export type FormerMember = z.infer<typeof formerMemberSchema>

/**
 * Stores the shop's timelines (one record for each restore or recovery) in the table `meta`. Non-voters get
 * them only through a snapshot.
 */
export class TimelineTable {
  readonly #meta: Meta

  constructor(meta: Meta) {
    this.#meta = meta
  }

  /** Returns all timelines, oldest first. Empty for a shop that was never restored or recovered. */
  all<Stored extends Timeline = Timeline>(): readonly Stored[] {
    return this.#meta.get<readonly Stored[]>('timelines', [])
  }

  /** Returns the current timeline, or null for a shop that was never restored or recovered. */
  current<Stored extends Timeline = Timeline>(): Stored | null {
    return this.all<Stored>().at(-1) ?? null
  }

  /**
   * Returns whether this cluster was restored or recovered as a copy, which runs beside the live shop and
   * does not replace it.
   */
  isCopy(): boolean {
    return this.current()?.isCopy === true
  }

  /**
   * Returns the record of the restore or recovery that created this cluster, or null if there was none. It
   * skips later `isInPlace` records, which non-voters may not have.
   */
  ofCluster<Stored extends Timeline = Timeline>(): Stored | null {
    return this.all<Stored>().findLast(({ isInPlace }) => isInPlace !== true) ?? null
  }

  /**
   * Returns the id of the shop's first cluster, which all its timelines share. Null before the node is in a
   * cluster.
   */
  origin(): ClusterId | null {
    return this.all()[0]?.parent ?? this.#meta.clusterId()
  }

  /** Returns the members from before each restore or recovery, most recent first. */
  formerMembers(): readonly FormerMember[] {
    return this.#meta.get<readonly FormerMember[]>('former_members', [])
  }

  /** Makes `timeline` current. `members` are the members of its parent cluster. */
  append(timeline: Timeline, members: readonly FormerMember[]): void {
    const added = members.map(({ id, node, p2p }) => ({ id, node, p2p }))
    this.#meta.set('timelines', [...this.all(), timeline])
    this.#meta.set('former_members', [...added, ...this.formerMembers()].slice(0, formerMembersMax))
  }
}
