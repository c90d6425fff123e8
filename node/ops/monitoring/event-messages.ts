/** Builds the messages of cluster events. */

import type { Absence } from '#node/core/cluster/failure-detector.ts'
import type { MemberRecord } from '#node/core/cluster/member.ts'
import { formatDuration } from '#util/durations.ts'
import type { SelfReport } from './event.ts'

type EventKind =
  | 'primary'
  | 'joined'
  | 'replaced'
  | 'removed'
  | 'draining'
  | 'taking'
  | 'stopped'
  | 'dead'
  | 'silent'
  | 'back'
  | 'stood-still'
  | 'trouble'
  | 'trouble-over'
  | 'catalog-repaired'
  | 'backup-failed'
  | 'orders-waiting'
  | 'orders-taken'

/** A cluster event before it gets its timestamp. */
export type EventMessage = {
  readonly kind: EventKind
  readonly node: string | null
  readonly sentence: string
}

/**
 * Returns the events that describe how the member list changed. Matches members by name, not id, because a
 * node that rejoins with an empty disk is the same node to an operator.
 */
export function describeMemberChanges(
  before: readonly MemberRecord[],
  after: readonly MemberRecord[],
): EventMessage[] {
  // The first member list after startup produces no events, because there is nothing to compare it with.
  if (before.length === 0) return []
  const old = new Map(before.map((item) => [item.node, item]))
  const now = new Map(after.map((item) => [item.node, item]))
  const removed = before.filter(({ node }) => !now.has(node))
  return [
    ...after.flatMap((member) => describeChange(old.get(member.node), member) ?? []),
    ...removed.map(({ node }) => ({ kind: 'removed', node, sentence: `${node} was removed.` }) as const),
  ]
}

function describeChange(
  before: MemberRecord | undefined,
  { id, node, draining }: MemberRecord,
): EventMessage | null {
  if (before === undefined) return { kind: 'joined', node, sentence: `${node} joined.` }
  if (before.id !== id) return { kind: 'replaced', node, sentence: `${node} rejoined with an empty disk.` }
  if (before.draining === draining) return null
  if (!draining) return { kind: 'taking', node, sentence: `${node} is no longer draining.` }
  return { kind: 'draining', node, sentence: `${node} is draining at an operator’s request.` }
}

const departures = {
  stopped: 'was stopped',
  dead: 'was killed or crashed',
  silent: 'is unresponsive',
} as const

/** Returns the event for a member that went down. */
export function describeDeparture(node: string, absence: Absence): EventMessage {
  return { kind: absence, node, sentence: `${node} ${departures[absence]}.` }
}

/** Returns the event for a member that is back after `awayMs` of downtime. */
export function describeReturn(node: string, awayMs: number): EventMessage {
  return { kind: 'back', node, sentence: `${node} is back after ${formatDuration(awayMs)}.` }
}

/** The start and end message of each lasting issue that a member reports. */
const issueTexts: { readonly [trouble: string]: (node: string) => readonly [string, string] } = {
  'disk-full': (node) => [`The disk of ${node} is full.`, `The disk of ${node} has space again.`],
  'storage-failed': (node) => [
    `The files of ${node} were deleted, replaced or damaged.`,
    `The files of ${node} are usable again.`,
  ],
  halted: (node) => [`${node} has stopped applying the log.`, `${node} has resumed applying the log.`],
  behind: (node) => [`The catalog of ${node} is behind.`, `The catalog of ${node} has caught up.`],
  slow: (node) => [`${node} is far slower than the other nodes.`, `${node} is in service again.`],
  'no-route': (node) => [`${node} has no route to the primary.`, `${node} is in service again.`],
}

/** Returns the events that describe what changed between two of a member's heartbeat reports about itself. */
export function describeReportChanges(node: string, before: SelfReport, after: SelfReport): EventMessage[] {
  const events: EventMessage[] = []
  const add = (kind: EventKind, sentence: string): void => void events.push({ kind, node, sentence })
  const began = after.trouble === before.trouble ? undefined : issueTexts[after.trouble ?? '']
  const ended = after.trouble === null ? issueTexts[before.trouble ?? ''] : undefined
  if (began !== undefined) add('trouble', began(node)[0])
  if (ended !== undefined) add('trouble-over', ended(node)[1])
  if (after.stalls > before.stalls) add('stood-still', `${describeStall(node, after)}.`)
  if (after.repairs > before.repairs)
    add('catalog-repaired', `${node} replaced its catalog, which was damaged.`)
  if (after.failedBackups > before.failedBackups)
    add('backup-failed', `${node} could not take a backup; its log says why.`)
  return events
}

function describeStall(node: string, { lastStallMs }: SelfReport): string {
  return `${node} stalled for ${formatDuration(lastStallMs)}`
}

/** What this node knows about the previous primary. */
export type FormerPrimary = {
  readonly node: string
  readonly term: number
  readonly absence: Absence | null
  /**
   * What the former primary reported about itself in its last heartbeat. Null if it is no longer a member.
   */
  readonly report: SelfReport | null
  /** True if the former primary's process paused recently. */
  readonly hasStalled: boolean
  readonly isDraining: boolean
  readonly isEligible: boolean
}

const transferReasons: Readonly<Record<string, string>> = {
  stopping: 'it is being stopped',
  'disk-full': 'its disk is full',
  halted: 'it has stopped applying the log',
  behind: 'its catalog is behind',
  slow: 'it is far slower than the other nodes',
}

/**
 * Returns why the primary changed, or null if that is not known yet. With `isFinal`, guesses instead of null.
 */
export function explainPrimaryChange(former: FormerPrimary, isFinal: boolean): string | null {
  const { node, term, absence, report, hasStalled, isDraining, isEligible } = former
  const trouble = transferReasons[report?.trouble ?? '']
  const transferredTerm = report?.transferredTerm ?? 0
  // Describe the change as a handover if the former primary has recorded a transfer of its role, or if it is
  // alive and reports a problem. A primary with a full disk can lose its role without recording a transfer.
  if (transferredTerm >= term || (absence === null && trouble !== undefined)) {
    if (report?.movedTerm === term) return `${node} handed over, because orders commit sooner there`
    const ineligible = isEligible ? null : 'it is no longer eligible to vote'
    const cause = trouble ?? (isDraining ? 'it is draining' : ineligible)
    // If no cause is known yet, wait for one. This node may apply the log entry that caused the handover only
    // after the election.
    if (cause === null && !isFinal) return null
    return `${node} handed over, because ${cause ?? 'an operator asked for it'}`
  }
  if (absence === 'dead' || absence === 'stopped') return `${node} ${departures[absence]}`
  if (hasStalled && report !== null) return describeStall(node, report)
  if (!isFinal) return null
  return absence === null ? `${node} did not respond in time` : `${node} ${departures.silent}`
}
