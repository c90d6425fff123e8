/** The kinds of data that members replicate, and what a member reports about each. */
import { z } from 'zod'
import { text } from '../kit/id-schemas.ts'

type DataKindFacts = {
  /** The name in a sentence. */
  readonly label: string
  /** Whether a backlog counts items of this kind. Otherwise it counts log entries or catalog versions. */
  readonly isCounted: boolean
  /**
   * What keeps the data when a member is removed. `log`: a majority of the voters has it, and the member's vote is replaced first.
   * `pull`: the other members fetch it before the removal. `push`: the member sends it to its new owners after the removal.
   */
  readonly handOff: 'log' | 'pull' | 'push'
}

/** Every kind of data that a member can lack. A node does not start unless a module reports on each (`replication.ts`). */
export const dataKinds = {
  log: { label: 'orders and accounts', isCounted: false, handOff: 'log' },
  catalog: { label: 'the catalog', isCounted: false, handOff: 'log' },
  settings: { label: 'settings and API keys', isCounted: false, handOff: 'log' },
  revocations: { label: 'revoked sessions', isCounted: false, handOff: 'log' },
  'order-outcomes': { label: 'order outcomes', isCounted: false, handOff: 'log' },
  'order-intents': { label: 'undecided orders', isCounted: true, handOff: 'push' },
  carts: { label: 'carts', isCounted: true, handOff: 'push' },
  images: { label: 'images', isCounted: true, handOff: 'pull' },
} as const satisfies { readonly [kind: string]: DataKindFacts }

/** A key of `dataKinds`. */
export type DataKind = keyof typeof dataKinds

/** Returns the facts of a kind that a peer named. A later release may know more kinds; those are treated as `pull`. */
export function describeDataKind(kind: string): DataKindFacts {
  return Object.hasOwn(dataKinds, kind)
    ? dataKinds[kind as DataKind]
    : { label: kind, isCounted: false, handOff: 'pull' }
}

const count = z.int().min(0)

const backlogSchema = z.object({
  kind: text().max(40),
  /** What the member lacks, or has yet to send to other members. */
  pending: count,
  /** How many items there are in all, if the member knows. */
  total: count.optional(),
  /** Items that no member within reach has. They are not `pending`, because waiting does not bring them. */
  unavailable: count.optional(),
  /**
   * True until the member has compared its data, and while it lacks any item of a `pull` kind. For the other kinds, recent writes
   * don't count, because some are always pending under load.
   */
  isBehind: z.boolean(),
})

/** The backlogs of one member on the wire. Kinds with nothing to report are left out. */
export const backlogsSchema = z.array(backlogSchema).max(32)

/** The replication work that one member has left for one kind of data. */
export type Backlog = z.infer<typeof backlogSchema>
