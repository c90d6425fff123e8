/** Formats the members' backlogs for operators, and derives replication health from them. */
import { describeDataKind } from '../backlog.ts'
import type { Backlog } from '../backlog.ts'

/** A live member's backlogs, or null until it has compared its data with its peers. */
export type BacklogReport = { readonly node: string; readonly backlogs: readonly Backlog[] | null }

type ReplicationIssue = {
  readonly kind: 'replicating' | 'unavailable'
  readonly nodes: readonly string[]
  readonly sentence: string
  readonly remedy: string
}

function formatBacklog({ kind, pending, total }: Backlog): string {
  const { label, isCounted } = describeDataKind(kind)
  if (!isCounted) return label
  if (pending === 0) return `comparing ${label}`
  return `${label}: ${pending}${total === undefined ? '' : ` of ${total}`} left`
}

/** Returns text such as `n4 (images: 415 of 1500 left), n5 (not compared yet)`. */
export function formatReports(reports: readonly BacklogReport[]): string {
  return reports
    .map(({ node, backlogs }) => `${node} (${backlogs?.map(formatBacklog).join('; ') ?? 'not compared yet'})`)
    .join(', ')
}

/** Returns the members that are behind, each with only its lagging backlogs. */
function findBehind(reports: readonly BacklogReport[]): BacklogReport[] {
  return reports
    .map(({ node, backlogs }) => ({ node, backlogs: backlogs?.filter(({ isBehind }) => isBehind) ?? null }))
    .filter(({ backlogs }) => backlogs?.length !== 0)
}

/** Returns the members that may still need data which only another member holds. */
export function findPulling(reports: readonly BacklogReport[]): BacklogReport[] {
  const isPulled = ({ kind }: Backlog): boolean => describeDataKind(kind).handOff === 'pull'
  return findBehind(
    reports.map(({ node, backlogs }) => ({ node, backlogs: backlogs?.filter(isPulled) ?? null })),
  )
}

/** Counts, by kind, the items that none of these members can get. Takes the minimum, because one member may be cut off. */
function countUnavailable(reports: readonly BacklogReport[]): Map<string, number> {
  const kinds = new Set(reports.flatMap(({ backlogs }) => backlogs?.map(({ kind }) => kind) ?? []))
  const countAt = ({ backlogs }: BacklogReport, kind: string): number =>
    backlogs?.find((backlog) => backlog.kind === kind)?.unavailable ?? 0
  const counts = [...kinds].map(
    (kind) => [kind, Math.min(...reports.map((one) => countAt(one, kind)))] as const,
  )
  return new Map(counts.filter(([, count]) => count > 0))
}

/** Returns text such as `images: 3` for the items that none of these members can get, or null if there are none. */
export function formatUnavailable(reports: readonly BacklogReport[]): string | null {
  const parts = [...countUnavailable(reports)].map(
    ([kind, count]) => `${describeDataKind(kind).label}: ${count}`,
  )
  return parts.length === 0 ? null : parts.join('; ')
}

/** Returns the health issue for members that are behind, or null if none is. */
export function findLagIssue(reports: readonly BacklogReport[]): ReplicationIssue | null {
  const behind = findBehind(reports)
  if (behind.length === 0) return null
  return {
    kind: 'replicating',
    nodes: behind.map(({ node }) => node),
    sentence: `Data is still being copied: ${formatReports(behind)}.`,
    remedy: 'Stop no node until this is done; souk status --wait waits for it.',
  }
}

/** Returns the replication issues of the whole cluster, most severe first. */
export function findReplicationIssues(reports: readonly BacklogReport[]): ReplicationIssue[] {
  const everywhere = countUnavailable(reports)
  // An item that only some members can't get does exist, so those members count as behind.
  const adjust = (backlog: Backlog): Backlog => {
    const excess = (backlog.unavailable ?? 0) - (everywhere.get(backlog.kind) ?? 0)
    return excess > 0 ? { ...backlog, pending: backlog.pending + excess, isBehind: true } : backlog
  }
  const replicating = findLagIssue(
    reports.map(({ node, backlogs }) => ({ node, backlogs: backlogs?.map(adjust) ?? null })),
  )
  const missing = formatUnavailable(reports)
  const unavailable: ReplicationIssue = {
    kind: 'unavailable',
    nodes: [],
    sentence: `Some data is on no live member (${missing}).`,
    remedy:
      'Start the members that are down. If none is, upload the images again or take them out of their products; the log of each node names the products.',
  }
  return [...(missing === null ? [] : [unavailable]), ...(replicating === null ? [] : [replicating])]
}
