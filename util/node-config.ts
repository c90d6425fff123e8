import type { NodeName } from './ids.ts'

/** A node's configuration, parsed from its command-line flags. */
export type NodeConfig = {
  readonly node: NodeName
  /** The base URL of this node's own HTTP server, as opposed to the shop's public URL. */
  readonly nodeUrl: string
  /** The `host:port` at which peers reach this node. */
  readonly p2p: string
  /**
   * Whether the node may become a voter. It is read only when the node joins; an operator can change it
   * later.
   */
  readonly eligible: boolean
  readonly capacity: number
  /** The node's failure domain, or null if none was given. */
  readonly zone: string | null
  /** The p2p addresses of the seed nodes. They may include this node's own. */
  readonly join: readonly string[]
  /** The number of empty nodes that must meet to bootstrap a cluster. Null if this node only joins. */
  readonly expect: number | null
  /** The value of `--currency`, or null without the flag. */
  readonly currency: string | null
  readonly serverSetSize: number
  /**
   * The number of replicas, including the home server, that must persist a cart change before the response.
   */
  readonly cartAcks: number
  readonly cartSyncIntervalMs: number
  readonly orderWaitMs: number
  readonly idleAfterMs: number
  readonly guestCartDays: number
  readonly heartbeatMs: number
  readonly electionTimeoutMinMs: number
  readonly electionTimeoutMaxMs: number
  readonly replaceVoterAfterMs: number
  /** The shortest pause between two comparisons of all rows with those of the voters. */
  readonly scrubIntervalMs: number
}
