/** A node's record of a cart that some member lacks. The figures for operators come from it. */
export type Waiting = {
  /** The set has not heard of this content from its home, even if everybody has it. */
  isNews: boolean
  /** Since when somebody lacks it, by the monotonic clock; null while nobody does. */
  readonly lackedSinceMs: number | null
  /** Since when it is known to be on too few disks. */
  readonly underReplicatedSinceMs: number | null
  /** This node answers for it. Others may know less of who has the cart. */
  readonly isOurs: boolean
  attempts: number
  nextAtMs: number
}

/** Numbers of carts, and the age of the oldest of each kind; 0 when there is none. */
export type DeliveryCounts = {
  readonly undelivered: number
  readonly underReplicated: number
  readonly oldestUndeliveredMs: number
  readonly oldestUnderReplicatedMs: number
}

export function countsOf(waiting: readonly Waiting[], nowMs: number): DeliveryCounts {
  const ours = waiting.filter(({ isOurs }) => isOurs)
  const agesOf = (since: 'lackedSinceMs' | 'underReplicatedSinceMs'): number[] =>
    ours.flatMap((one) => (one[since] === null ? [] : [nowMs - one[since]]))
  const undelivered = agesOf('lackedSinceMs')
  const underReplicated = agesOf('underReplicatedSinceMs')
  const oldest = (ages: number[]): number => Math.round(ages.reduce((most, age) => Math.max(most, age), 0))
  return {
    undelivered: undelivered.length,
    underReplicated: underReplicated.length,
    oldestUndeliveredMs: oldest(undelivered),
    oldestUnderReplicatedMs: oldest(underReplicated),
  }
}
