import {
  countUnavailable,
  findBehind,
  formatReports,
  formatUnavailable,
  type Backlog,
  type BacklogReport,
  type DataKind,
} from '#node/core/cluster/backlog.ts'
import type { Trouble } from '#util/troubles.ts'

/** Returns one health issue for all members that are behind, or none if no member is. */
export function findLagIssues(reports: readonly BacklogReport[]): Trouble[] {
  const behind = findBehind(reports)
  if (behind.length === 0) return []
  const sentence = `Data is still being copied: ${formatReports(behind)}.`
  const remedy = 'Stop no node until this is done; souk status --wait waits for it.'
  return [{ kind: 'replicating', nodes: behind.map((report) => report.node), sentence, remedy }]
}

/** Returns the replication issues of the whole cluster, most severe first. */
export function findReplicationIssues(reports: readonly BacklogReport[]): Trouble[] {
  const everywhere = countUnavailable(reports)
  // Data that one member can't fetch counts as lost only if no member can fetch it. Otherwise, count it as
  // data that the member still has to copy.
  const adjust = (backlog: Backlog & DataKind): Backlog & DataKind => {
    const excess = (backlog.unavailable ?? 0) - (everywhere.get(backlog.label) ?? 0)
    return excess > 0 ? { ...backlog, pending: backlog.pending + excess, isBehind: true } : backlog
  }
  const replicating = findLagIssues(
    reports.map(({ node, backlogs }) => ({ node, backlogs: backlogs?.map(adjust) ?? null })),
  )
  const missing = formatUnavailable(reports)
  if (missing === null) return replicating
  const unavailable: Trouble = {
    kind: 'unavailable',
    nodes: [],
    sentence: `Some data is on no live member (${missing}).`,
    remedy:
      'Start the members that are down. If none is, upload the images again or take them out of their ' +
      'products; the log of each node names the products.',
  }
  return [unavailable, ...replicating]
}
