import type { MemberId } from '#util/ids.ts'

/** Returns the size of a majority of `voterCount` voters. */
export function quorumSize(voterCount: number): number {
  return Math.floor(voterCount / 2) + 1
}

/**
 * Returns the highest value, such as a match index or a round, that a majority of voters has reached. Returns
 * 0 without voters.
 */
export function reachedByMajority(
  voters: readonly MemberId[],
  reachedBy: (voter: MemberId) => number,
): number {
  const reached = voters.map(reachedBy).sort((a, b) => b - a)
  return reached[quorumSize(voters.length) - 1] ?? 0
}

/**
 * Returns the highest index stored on a majority. It may be committed only if it is from the current term
 * (Raft 5.4.2).
 */
export function committedIndex(
  voters: readonly MemberId[],
  getMatchIndex: (voter: MemberId) => number,
): number {
  return reachedByMajority(voters, getMatchIndex)
}

/** Tallies the votes of `voters`. The result is `lost` once a majority is impossible. */
export function voteResult(
  voters: readonly MemberId[],
  votes: ReadonlyMap<MemberId, boolean>,
): 'won' | 'lost' | 'pending' {
  const needed = quorumSize(voters.length)
  let granted = 0
  let refused = 0
  for (const voter of voters) {
    const vote = votes.get(voter)
    if (vote === true) granted += 1
    if (vote === false) refused += 1
  }
  if (granted >= needed) return 'won'
  return voters.length - refused < needed ? 'lost' : 'pending'
}

/** Returns whether `predicate` is true for a majority of voters. */
export function isMajority(voters: readonly MemberId[], predicate: (voter: MemberId) => boolean): boolean {
  return voters.filter(predicate).length >= quorumSize(voters.length)
}

/** Returns the value that a majority of voters reports, or null. A null value never counts as agreement. */
export function agreedByMajority<T>(
  voters: readonly MemberId[],
  getValue: (voter: MemberId) => T | null,
): T | null {
  const values = voters.map(getValue)
  const agreed = values.find(
    (value) =>
      value !== null && values.filter((other) => other === value).length >= quorumSize(voters.length),
  )
  return agreed ?? null
}
