/** The sentences that tell operators what happened in the cluster, and why. */
import { durationText } from '../../kit/duration-text.ts'
import type { MemberRecord } from '../member.ts'
import type { Absence } from './condition-rules.ts'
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

export type Told = { readonly kind: EventKind; readonly node: string | null; readonly sentence: string }

// ---------------------------------------------------------------- members

/** The changes between two member lists, by name: an emptied node that joins again is the same one to an operator. */
export function memberChanges(before: readonly MemberRecord[], after: readonly MemberRecord[]): Told[] {
  // At its start a node reads the list for the first time.
  if (before.length === 0) return []
  const old = new Map(before.map((member) => [member.node, member]))
  const now = new Map(after.map((member) => [member.node, member]))
  const removed = before.filter(({ node }) => !now.has(node))
  return [
    ...after.flatMap((member) => changeOf(old.get(member.node), member) ?? []),
    ...removed.map(({ node }) => ({ kind: 'removed', node, sentence: `${node} was removed.` }) as const),
  ]
}

function changeOf(before: MemberRecord | undefined, { id, node, draining }: MemberRecord): Told | null {
  if (before === undefined) return { kind: 'joined', node, sentence: `${node} joined.` }
  if (before.id !== id)
    return { kind: 'replaced', node, sentence: `${node} joined anew, with an empty disk.` }
  if (before.draining === draining) return null
  if (!draining) return { kind: 'taking', node, sentence: `${node} takes shoppers again.` }
  return { kind: 'draining', node, sentence: `${node} drains: an operator asked for it.` }
}

const departures = { stopped: 'was stopped', dead: 'was killed or crashed', silent: 'is silent' } as const

export function departure(node: string, absence: Absence): Told {
  return { kind: absence, node, sentence: `${node} ${departures[absence]}.` }
}

export function comeback(node: string, awayMs: number): Told {
  return { kind: 'back', node, sentence: `${node} is back after ${durationText(awayMs)}.` }
}

// ---------------------------------------------------------------- what members say of themselves

/** Troubles that outlast a start or a stop: how they begin and how they end. */
const troubles: { readonly [trouble: string]: (node: string) => readonly [string, string] } = {
  'disk-full': (node) => [`The disk of ${node} is full.`, `The disk of ${node} has space again.`],
  'storage-failed': (node) => [
    `The files of ${node} were deleted, replaced or damaged.`,
    `The files of ${node} are usable again.`,
  ],
  halted: (node) => [`${node} applies nothing more from the log.`, `${node} applies the log again.`],
  behind: (node) => [`The catalog of ${node} is behind.`, `The catalog of ${node} has caught up.`],
  'no-route': (node) => [`${node} has no route to the primary.`, `${node} is in service again.`],
}

export function reportChanges(node: string, before: SelfReport, after: SelfReport): Told[] {
  const told: Told[] = []
  const began = after.trouble === before.trouble ? undefined : troubles[after.trouble ?? '']
  const ended = after.trouble === null ? troubles[before.trouble ?? ''] : undefined
  if (began !== undefined) told.push({ kind: 'trouble', node, sentence: began(node)[0] })
  if (ended !== undefined) told.push({ kind: 'trouble-over', node, sentence: ended(node)[1] })
  if (after.standstills > before.standstills)
    told.push({ kind: 'stood-still', node, sentence: `${standstill(node, after)}.` })
  if (after.repairs > before.repairs)
    told.push({
      kind: 'catalog-repaired',
      node,
      sentence: `${node} replaced its catalog, which was damaged.`,
    })
  if (after.failedBackups > before.failedBackups)
    told.push({
      kind: 'backup-failed',
      node,
      sentence: `${node} could not take a back-up; its log says why.`,
    })
  return told
}

function standstill(node: string, { lastStandstillMs }: SelfReport): string {
  return `${node} stood still for ${durationText(lastStandstillMs)}`
}

// ---------------------------------------------------------------- a new primary

/** The last primary, as this node knows it. */
export type FormerPrimary = {
  readonly node: string
  readonly term: number
  readonly absence: Absence | null
  /** Null for one that is no member any more. */
  readonly report: SelfReport | null
  /** It stood still a moment ago. */
  readonly stoodStill: boolean
  /** An operator had it drained, or took its vote. */
  readonly isDraining: boolean
  readonly isEligible: boolean
}

const handOvers: { readonly [trouble: string]: string } = {
  stopping: 'it is being stopped',
  'disk-full': 'its disk is full',
  halted: 'it applies nothing more from the log',
  behind: 'its catalog is behind',
}

/** Why there is another primary. Null when the reason may be heard in a moment, unless the time for that is over. */
export function successionReason(former: FormerPrimary, isOver: boolean): string | null {
  const { node, term, absence, report, stoodStill, isDraining, isEligible } = former
  const trouble = handOvers[report?.trouble ?? '']
  const handedOverTerm = report?.handedOverTerm ?? 0
  // A full disk ends a lease without a hand-over that is acknowledged.
  if (handedOverTerm >= term || (absence === null && trouble !== undefined)) {
    const wish = isDraining ? 'it drains' : isEligible ? 'an operator asked for it' : 'it votes no longer'
    return `${node} handed over, because ${trouble ?? wish}`
  }
  if (absence === 'dead' || absence === 'stopped') return `${node} ${departures[absence]}`
  if (stoodStill && report !== null) return standstill(node, report)
  if (!isOver) return null
  return absence === null ? `${node} did not answer in time` : `${node} ${departures.silent}`
}
