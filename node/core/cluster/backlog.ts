/** Describes one kind of replicated data. */
import { z } from 'zod'
import { text } from '../../util/id-schemas.ts'

type DataKindInfo = {
  /** The name used in messages to operators. */
  readonly label: string
  /** Whether a backlog counts items of this kind. Otherwise it counts log entries or catalog versions. */
  readonly isCounted: boolean
  /**
   * How the data survives a member's removal. `log`: a majority of voters has it, and the member's vote is replaced first.
   * `pull`: other members fetch it before the removal. `push`: the member sends it to the new owners after the removal.
   */
  readonly handOff: 'log' | 'pull' | 'push'
}

/** Every kind of data that a member can lag in. A node refuses to start unless a module registers a backlog for each. */
export const dataKinds = {
  log: { label: 'orders and accounts', isCounted: false, handOff: 'log' },
  catalog: { label: 'the catalog', isCounted: false, handOff: 'log' },
  settings: { label: 'settings and API keys', isCounted: false, handOff: 'log' },
  revocations: { label: 'revoked sessions', isCounted: false, handOff: 'log' },
  'order-outcomes': { label: 'order outcomes', isCounted: false, handOff: 'log' },
  'order-intents': { label: 'undecided orders', isCounted: true, handOff: 'push' },
  carts: { label: 'carts', isCounted: true, handOff: 'push' },
  images: { label: 'images', isCounted: true, handOff: 'pull' },
} as const satisfies { readonly [kind: string]: DataKindInfo }

/** A key of `dataKinds`. */
export type DataKind = keyof typeof dataKinds

/** Describes a data kind named by a peer. Kinds from a later release are treated as `pull`. */
export function describeDataKind(kind: string): DataKindInfo {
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
  /** Items that no reachable member has. They don't count as `pending`, because waiting will not bring them. */
  unavailable: count.optional(),
  /**
   * True until the member has compared its data with its peers, and while it lacks any item of a `pull` kind. For other
   * kinds recent writes are ignored, because some are always pending under load.
   */
  isBehind: z.boolean(),
})

/** The backlogs of one member on the wire. Kinds with nothing to report are left out. */
export const backlogsSchema = z.array(backlogSchema).max(32)

/** The replication work that one member has left for one kind of data. */
export type Backlog = z.infer<typeof backlogSchema>
