import { z } from 'zod'
import { text } from '#util/id-schemas.ts'

/**
 * One kind of replicated data, such as carts or files. A module registers it so that its replication lag is
 * reported.
 */
export type DataKind = {
  /** The name on the wire and in metrics. */
  readonly kind: string
  /** The name in messages to operators. */
  readonly label: string
  /**
   * How the data survives a member's removal. `log`: a majority of voters has it, and the member's vote is
   * replaced first. `pull`: other members fetch it before the removal. `push`: the member sends it to the new
   * owners after the removal.
   */
  readonly handOff: 'log' | 'pull' | 'push'
}

const count = z.int().min(0)

const backlogSchema = z.object({
  kind: text().max(40),
  /** The number of items that the member lacks, or has yet to send to other members. */
  pending: count,
  /** The total number of items of this kind, if the member knows it. */
  total: count.optional(),
  /**
   * Items that no reachable member has. They don't count as `pending`, because waiting will not bring them.
   */
  unavailable: count.optional(),
  /**
   * Whether the member lags behind for this kind of data. It is true until the member has compared its data
   * with its peers. After that, if members fetch this kind of data themselves (`handOff: 'pull'`), it is true
   * while any item is missing. For other kinds, recent writes are ignored, because some are always pending
   * under load.
   */
  isBehind: z.boolean(),
})

/** The backlogs of one member on the wire. Kinds with nothing to report are left out. */
export const backlogsSchema = z.array(backlogSchema).max(32)

/** The replication work that one member has left for one kind of data. */
export type Backlog = z.infer<typeof backlogSchema>

/**
 * A live member's name and backlogs. `backlogs` is null until the member has compared its data with its
 * peers.
 */
export type BacklogReport = {
  readonly node: string
  readonly backlogs: readonly (Backlog & DataKind)[] | null
}

function formatBacklog({ label, handOff, pending, total }: Backlog & DataKind): string {
  // Show no count for data that is replicated through the log: a number of entries means nothing to an
  // operator.
  if (handOff === 'log') return label
  if (pending === 0) return `comparing ${label}`
  return `${label}: ${pending}${total === undefined ? '' : ` of ${total}`} left`
}

/** Returns text such as `n4 (files: 415 of 1500 left), n5 (not compared yet)`. */
export function formatReports(reports: readonly BacklogReport[]): string {
  return reports
    .map(({ node, backlogs }) => `${node} (${backlogs?.map(formatBacklog).join('; ') ?? 'not compared yet'})`)
    .join(', ')
}

/** Returns the members that are behind, each with only its lagging backlogs. */
export function findBehind(reports: readonly BacklogReport[]): BacklogReport[] {
  return reports
    .map(({ node, backlogs }) => ({ node, backlogs: backlogs?.filter(({ isBehind }) => isBehind) ?? null }))
    .filter(({ backlogs }) => backlogs?.length !== 0)
}

/** Returns the members that may still need data which only another member holds. */
export function findPulling(reports: readonly BacklogReport[]): BacklogReport[] {
  const isPulled = ({ handOff }: DataKind): boolean => handOff === 'pull'
  return findBehind(
    reports.map(({ node, backlogs }) => ({ node, backlogs: backlogs?.filter(isPulled) ?? null })),
  )
}

/**
 * Counts the items that none of these members can fetch, for each kind of data (by label). Uses the lowest
 * count that any member reports, because a member that is cut off from its peers reports too many.
 */
export function countUnavailable(reports: readonly BacklogReport[]): Map<string, number> {
  const labels = new Set(reports.flatMap(({ backlogs }) => (backlogs ?? []).map((backlog) => backlog.label)))
  const countAt = ({ backlogs }: BacklogReport, label: string): number =>
    backlogs?.find((backlog) => backlog.label === label)?.unavailable ?? 0
  const counts = [...labels].map(
    (label) => [label, Math.min(...reports.map((one) => countAt(one, label)))] as const,
  )
  return new Map(counts.filter(([, count]) => count > 0))
}

/**
 * Returns text such as `files: 3` for the items that none of these members can get, or null if there are
 * none.
 */
export function formatUnavailable(reports: readonly BacklogReport[]): string | null {
  const parts = [...countUnavailable(reports)].map(([label, count]) => `${label}: ${count}`)
  return parts.length === 0 ? null : parts.join('; ')
}
