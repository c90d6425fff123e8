import { z } from 'zod'
import { memberIdSchema, nodeNameSchema, text } from '../../kit/id-schemas.ts'
import type { ClusterId } from '../../kit/ids.ts'
import type { Meta } from '../../sqlite/meta.ts'
import type { Timeline } from './timeline-rules.ts'

/** Each is dialed for as long as the shop runs. One live node is enough to find a cluster. */
const formerMembersMax = 30

/** A member of an ancestor cluster, and the address at which it listened. */
export const formerMemberSchema = z.object({ id: memberIdSchema, node: nodeNameSchema, p2p: text() })
export type FormerMember = z.infer<typeof formerMemberSchema>

/** The shop's ancestry, in table `meta`. Only a restore or a recovery changes it; other members get it with their first snapshot. */
export class TimelineTable {
  readonly #meta: Meta

  constructor(meta: Meta) {
    this.#meta = meta
  }

  /** Oldest first. Empty for a shop that was never restored or recovered. */
  all(): readonly Timeline[] {
    return this.#meta.get<readonly Timeline[]>('timelines', [])
  }

  /** Null for a shop that was never restored or recovered. */
  current(): Timeline | null {
    return this.all().at(-1) ?? null
  }

  /** The cluster with which the shop began, which all its timelines have in common. Null before the node is in a cluster. */
  origin(): ClusterId | null {
    return this.all()[0]?.parent ?? this.#meta.clusterId()
  }

  /** Members of ancestor clusters, those of the parent first. */
  formerMembers(): readonly FormerMember[] {
    return this.#meta.get<readonly FormerMember[]>('former_members', [])
  }

  /** Makes `timeline` the current one. `members` are those of its parent. */
  append(timeline: Timeline, members: readonly FormerMember[]): void {
    const added = members.map(({ id, node, p2p }) => ({ id, node, p2p }))
    this.#meta.set('timelines', [...this.all(), timeline])
    this.#meta.set('former_members', [...added, ...this.formerMembers()].slice(0, formerMembersMax))
  }
}
