import type { NodeName } from './ids.ts'

/** Every flag of a node that its parts read; `main.ts` fills it from the command line. */
export type Settings = {
  readonly node: NodeName
  /** Where this node itself serves HTTP; the shop's address is the same at all nodes, and no matter of theirs. */
  readonly nodeUrl: string
  /** libp2p address that others reach this node at, `host:port`. */
  readonly p2p: string
  /** May become a voter (only said when it joins; an operator can change it later). */
  readonly eligible: boolean
  readonly capacity: number
  /** The failure domain of this node; null when none was given. */
  readonly zone: string | null
  /** p2p addresses of all nodes; this one's own may be among them. */
  readonly join: readonly string[]
  /** So many nodes without data begin a cluster when they have met; null: this one only joins. */
  readonly expect: number | null
  /** The code that `--currency` names; null without the flag. */
  readonly currency: string | null
  readonly serverSetSize: number
  /** Disks (home included) that must have a cart change before it is answered. */
  readonly cartAcks: number
  readonly cartSyncIntervalMs: number
  readonly orderWaitMs: number
  readonly idleAfterMs: number
  readonly guestCartDays: number
  readonly heartbeatMs: number
  readonly electionTimeoutMinMs: number
  readonly electionTimeoutMaxMs: number
  readonly replaceVoterAfterMs: number
}
