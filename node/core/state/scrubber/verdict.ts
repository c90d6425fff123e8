/** Compares the digests of one range of rows across nodes that are at different positions of the log. */

import { agreedByMajority } from '#node/core/raft/quorum.ts'
import type { Digest, MemberId } from '#util/ids.ts'

/** The digest of a range, read when the node was at `position` (a log index or a catalog version). */
export type Sample = { readonly position: number; readonly digest: Digest }
/**
 * The samples of one round of requests. `voters` includes this node if it is a voter; null means no response.
 */
export type Round = { readonly own: Sample; readonly voters: ReadonlyMap<MemberId, Sample | null> }

/**
 * The result of comparing a range:
 * - `confirmed`: a majority of the voters has the same rows.
 * - `outvoted`: a majority has different rows, and replication lag does not explain it.
 * - `disputed`: a voter has different rows, lag does not explain it, and no majority agrees.
 * - `unknown`: the rows changed meanwhile, or the nodes' positions are too far apart.
 */
export type Verdict = 'confirmed' | 'outvoted' | 'disputed' | 'unknown'

/**
 * If two nodes never read a range at the same log index or catalog version, their digests must differ in this
 * many rounds to count as a real mismatch. A single difference may come from a row that changed and changed
 * back (ABA).
 */
const repeatsMin = 6

/** Returns the verdict on this node's rows, given the rounds so far, oldest first. */
export function evaluateRange(rounds: readonly Round[]): Verdict {
  const last = rounds.at(-1)
  if (last === undefined) return 'unknown'
  const agreed = agreedByMajority([...last.voters.keys()], (voter) => last.voters.get(voter)?.digest ?? null)
  if (agreed === last.own.digest) return 'confirmed'
  const stable = rounds.slice(rounds.findLastIndex(({ own }) => own.digest !== last.own.digest) + 1)
  if (agreed !== null) return differs(stable, agreed) ? 'outvoted' : 'unknown'
  const others = [...last.voters.values()].filter(
    (sample) => sample !== null && sample.digest !== last.own.digest,
  )
  return others.some((sample) => sample !== null && differs(stable, sample.digest)) ? 'disputed' : 'unknown'
}

/**
 * Returns whether a voter's `digest` differs from this node's for a reason other than lag. That is certain if
 * both nodes read the range at the same position (log index or catalog version). It is assumed if, in
 * `repeatsMin` rounds, the voter's position lay between this node's first and last position.
 */
function differs(rounds: readonly Round[], digest: Digest): boolean {
  const positions = rounds.map(({ own }) => own.position)
  const from = Math.min(...positions)
  const through = Math.max(...positions)
  const held = rounds.map(({ voters }) =>
    [...voters.values()].flatMap((sample) => (sample?.digest === digest ? [sample.position] : [])),
  )
  if (held.flat().some((position) => positions.includes(position))) return true
  const between = held.filter((round) => round.some((position) => position > from && position < through))
  return between.length >= repeatsMin
}
