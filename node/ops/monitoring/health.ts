import type { BacklogReport } from '#node/core/cluster/backlog.ts'
import type { Absence } from '#node/core/cluster/failure-detector.ts'
import type { HoldCause } from '#node/core/cluster/timelines/hold-monitor.ts'
import { targetVoterCount } from '#node/core/cluster/voters.ts'
import { quorumSize } from '#node/core/raft/quorum.ts'
import type { BucketStatus } from '#node/ops/backup/bucket/status.ts'
import type { Damage } from '#node/ops/backup/messages.ts'
import { formatDuration } from '#util/durations.ts'
import { formatList } from '#util/format-list.ts'
import { generationIdSchema } from '#util/generations.ts'
import { formatMessage, withValues } from '#util/message.ts'
import { seePage } from '#util/pages.ts'
import { troubleKinds } from '#util/trouble-kinds.ts'
import type { Trouble } from '#util/troubles.ts'
import type { SelfReport } from './event.ts'
import { findLagIssues, findReplicationIssues } from './replication-issues.ts'

/** Per-member issues that don't block orders, most severe first. */
const memberIssueKinds = [
  'storage-failed',
  'dead',
  'silent',
  'disk-full',
  'halted',
  'damaged',
  'no-route',
  'stopped',
  'behind',
  'few-disks',
  'overloaded',
] as const

/** A trouble with its texts in English, as the API returns it. */
export type HealthIssue = Omit<Trouble, 'sentence' | 'remedy'> & {
  readonly sentence: string
  readonly remedy: string | null
  /** Only for the kind `wrong-clock`: the two dates that its sentence mentions. */
  readonly dates?: DoubtedDates
}

/** The last trusted date, and the date to which the clocks have jumped. */
type DoubtedDates = { readonly calendar: string; readonly clock: string }

/** The cluster's health as one node sees it. */
export type Health = {
  /** `waiting` means that no order can be committed now. */
  readonly state: 'well' | 'troubled' | 'waiting'
  readonly sentence: string
  readonly remedy: string | null
  /** Most severe first. `sentence` and `remedy` come from the first. */
  readonly troubles: readonly HealthIssue[]
}

/**
 * A voter and its liveness. `node` is its name, or null if it is no longer a member and so can't be
 * restarted.
 */
export type Voter = { readonly node: string | null; readonly alive: boolean }

/** What the health check knows about one member. */
export type MemberState = Pick<SelfReport, 'failedCommand'> & {
  readonly node: string
  /** Why the member is down. Null if it is alive, or if this node has not been up long enough to tell. */
  readonly absence: Absence | null
  /** The problem that the member reports about itself, such as `disk-full`. Later releases may add values. */
  readonly trouble: string | null
  /** The number of the member's under-replicated carts, and the age of the oldest. */
  readonly underReplicatedCarts: number
  readonly oldestUnderReplicatedMs: number
  /** True while the member is assigned fewer shoppers because it is overloaded. */
  readonly isOverloaded: boolean
  /**
   * What the member has yet to replicate, per kind of data. Null until it has compared its data with its
   * peers.
   */
  readonly backlogs: BacklogReport['backlogs']
}

/** The input of `computeHealth`: what one node knows from the log or from announcements. */
export type HealthInput = {
  readonly self: string
  readonly isMember: boolean
  readonly isRemoved: boolean
  /** True if this node was removed and still has data to hand off. */
  readonly isHandingOver?: boolean
  /** Why all reachable members reject this node, or null. */
  readonly refusal: string | null
  /** Why the shop is on hold (it elects no primary until `souk recover` is run), or null. */
  readonly hold?: HoldCause | null
  /** What the cluster waits for before it can work with this release, or null. */
  readonly upgradeWait?: string | null
  /** The primary, if this node knows one with a valid lease. */
  readonly primary: string | null
  /** The voters. On a non-voter, empty until it has heard from a primary since it started. */
  readonly voters: readonly Voter[]
  /** The members that are eligible to vote. */
  readonly eligible: readonly Voter[]
  /** Why this voter can't become primary: its disk is full, or its state machine has halted. */
  readonly fault: string | null
  readonly members: readonly MemberState[]
  /** The nodes of other live clusters that stem from the same shop, for example through a restored backup. */
  readonly siblings: readonly string[]
  /**
   * Set while the members' clocks contradict the date that the cluster has kept itself. It has both dates, in
   * the form `2027-01-31`.
   */
  readonly doubtedDates?: DoubtedDates | undefined
  readonly bucket?: BucketStatus | null
  /** The members that don't see the same backup directory as the others. */
  readonly unsharedBackups?: readonly string[]
  /**
   * The ids of other logs in the backup bucket, such as a replaced cluster's or a cloned host's, that have
   * changes which this shop lacks.
   */
  readonly abandoned?: readonly string[]
  readonly backupDamage?: Damage | null
  /** The troubles that modules have registered. */
  readonly added?: readonly Trouble[]
  /** Pairs of live members that can't reach each other directly. */
  readonly cutLinks: readonly (readonly [string, string])[]
}

/**
 * How long a cart may be under-replicated before that is a health issue. Anti-entropy runs every two seconds,
 * but needs much longer after a node with many carts has died.
 */
const underReplicatedThresholdMs = 60_000

const recoveryRemedy = 'If their disks are lost, recover a survivor with souk recover.'
const upgradeRemedy = 'If a member is gone for good, remove it with souk remove.'
const holdRemedy =
  'To make this host the shop, stop all nodes and run souk recover here. For a test clone, add --copy.'
const holdTexts = {
  outdated: 'its backup has changes that this disk lacks',
  moved: 'its data was last used on another machine',
}

const rankedKinds = Object.keys(troubleKinds)

/** Sorts troubles as the status lists them. */
export function byRank(one: Trouble, other: Trouble): number {
  return rankedKinds.indexOf(one.kind) - rankedKinds.indexOf(other.kind)
}

function canCommit({ isMember, refusal, primary, upgradeWait }: HealthInput): boolean {
  return isMember && refusal === null && primary !== null && !upgradeWait
}

/** A member reports its own unfinished removal, and that report outlasts a cancellation by a moment. */
function isCanceledRemoval({ eligible }: HealthInput, { kind, nodes }: Trouble): boolean {
  return kind === 'unfinished-removal' && eligible.some(({ node }) => node === nodes[0])
}

/** Returns everything that is wrong, most severe first. */
export function listTroubles(input: HealthInput): Trouble[] {
  // The members don't talk to a removed node, so it can't tell how they are.
  if (input.isRemoved) return [describeRemoval(input)]
  return [
    canCommit(input) ? null : findBlockingIssue(input),
    findSplitBrain(input),
    findClockJump(input),
    ...groupMemberIssues({ ...input, takesOrders: canCommit(input) }, input.primary !== null),
    ...describeCutLinks(input),
    findVoterShortage(input),
    findBackupDamage(input),
    findBackupLag(input),
    findUnsharedBackup(input),
    findAbandonedBackup(input),
    ...findReplicationIssues(collectReports(input.members)),
    ...(input.added ?? []).filter((trouble) => !isCanceledRemoval(input, trouble)),
    findFailedCommand(input),
  ]
    .filter((trouble) => trouble !== null)
    .sort(byRank)
}

/** Returns the cluster's health, as shown by `souk status`, the probes, the pages and the log. */
export function computeHealth(input: HealthInput): Health {
  const troubles = listTroubles(input).map(withPage)
  const [worst] = troubles
  const state = !canCommit(input) ? 'waiting' : worst === undefined ? 'well' : 'troubled'
  return {
    state,
    sentence: worst?.sentence ?? 'The cluster is healthy.',
    remedy: worst?.remedy ?? null,
    troubles,
  }
}

/**
 * Appends the link to a trouble's documentation page to its remedy, so that the status, the console, the log
 * and alerts all show the link.
 */
function withPage(trouble: Trouble): HealthIssue {
  const reference = seePage(`troubles/${troubleKinds[trouble.kind].page}`)
  const remedy = trouble.remedy === null ? reference : `${formatMessage(trouble.remedy)} ${reference}`
  return { ...trouble, sentence: formatMessage(trouble.sentence), remedy }
}

function describeRemoval({ self, isHandingOver }: HealthInput): HealthIssue {
  const remedy = isHandingOver ? `Keep ${self} running: it is handing over its carts.` : 'You can stop it.'
  return { kind: 'not-a-member', nodes: [self], sentence: `${self} was removed from the cluster.`, remedy }
}

function findBlockingIssue(input: HealthInput): HealthIssue {
  const { self, isMember, hold, refusal, voters, eligible, fault } = input
  if (!isMember) return blockingIssue('not-a-member', [self], `${self} is in no cluster`, null)
  // Until the voters are known, assume that they are the eligible members.
  const electorate = voters.length === 0 ? eligible : voters
  const dead = electorate.flatMap(({ node, alive }) => (alive || node === null ? [] : [node]))
  if (hold) return describeHold(hold, dead)
  // The other members are up but reject this node. Suggest no remedy, since nothing needs to be started or
  // recovered.
  if (refusal !== null) return blockingIssue('not-a-member', [self], refusal, null)
  const aliveCount = electorate.filter(({ alive }) => alive).length
  const missing = quorumSize(electorate.length) - aliveCount
  const count = `${aliveCount} of ${electorate.length} voters ${aliveCount === 1 ? 'is' : 'are'} alive`
  const start = dead.length === 0 ? '' : `. Start ${formatChoice(dead, missing)}`
  if (missing > 0) return blockingIssue('no-majority', dead, `${count}${start}`, recoveryRemedy)
  if (input.upgradeWait) return blockingIssue('upgrading', [], input.upgradeWait, upgradeRemedy)
  const isNeeded = missing === 0 && voters.some(({ node }) => node === self)
  if (fault !== null && isNeeded)
    return blockingIssue('faulty-voter', [self], `${fault} at ${self}`, `The log of ${self} says more.`)
  const names = electorate.flatMap(({ node }) => node ?? [])
  const remedy = `If this persists, read the logs of ${formatList(names, 'and')}.`
  return blockingIssue('electing', names, `${count} and are electing a primary`, remedy)
}

function describeHold(cause: HoldCause, dead: readonly string[]): HealthIssue {
  const stale = typeof cause === 'string' ? [] : cause.staleNodes
  const why =
    typeof cause === 'string'
      ? holdTexts[cause]
      : `an old copy of the disk was started at ${formatList(stale, 'and')}`
  // If some voters are just down, and not known to have an old disk, advise starting them before running
  // `souk recover`. One of them may have the current data, and then the shop resumes without a recovery.
  const absent = dead.filter((node) => !stale.includes(node))
  const first = absent.length === 0 ? '' : `First try to start ${formatList(absent, 'and')}. `
  return blockingIssue('on-hold', [], `the shop is on hold, because ${why}`, first + holdRemedy)
}

function blockingIssue(
  kind: Trouble['kind'],
  nodes: readonly string[],
  why: string,
  remedy: string | null,
): HealthIssue {
  return { kind, nodes, sentence: `Orders are waiting: ${why}.`, remedy }
}

/** Formats which dead voters must be started: `n2`, `n2 or n3`, `n2 and n3`, `2 of n2, n3 and n4`. */
function formatChoice(dead: readonly string[], missing: number): string {
  if (missing >= dead.length) return formatList(dead, 'and')
  return missing === 1 ? formatList(dead, 'or') : `${missing} of ${formatList(dead, 'and')}`
}

type MemberIssueInput = Pick<HealthInput, 'members' | 'voters'> & { readonly takesOrders: boolean }
type MemberIssueKind = (typeof memberIssueKinds)[number]

/**
 * The texts of an issue. `removal` is appended to the remedy only while there is a primary, because removing
 * a member needs one.
 */
type IssueTexts = readonly [what: string, remedy: string, removal?: string]

/** The texts for each kind. `names` lists the affected nodes, and `are` is "is" or "are". */
const issueTexts: Record<MemberIssueKind, (names: string, are: string) => IssueTexts> = {
  'storage-failed': (names) => [
    `The files of ${names} were deleted, replaced or damaged`,
    `The log of ${names} names the file and says what to do.`,
  ],
  dead: (names, are) => [
    `${names} ${are} dead`,
    `Start ${names}.`,
    'If a machine is permanently lost: souk remove {node}.',
  ],
  silent: (names, are) => [
    `${names} ${are} unresponsive`,
    `Check the machine and the network of ${names}.`,
    'If it is permanently lost: souk remove {node}.',
  ],
  stopped: (names, are) => [
    `${names} ${are} stopped`,
    `Start ${names}.`,
    'If it will not return: souk remove {node}.',
  ],
  'disk-full': (names, are) => [
    `${are === 'is' ? 'The disk' : 'The disks'} of ${names} ${are} full`,
    'Free up space under --data. Nothing is lost, and the node resumes automatically.',
  ],
  halted: (names, are) => [
    `${names} ${are === 'is' ? 'has' : 'have'} stopped applying the log`,
    `The log of ${names} says why.`,
  ],
  damaged: (names) => [
    `The data of ${names} may be damaged, and can’t be repaired automatically`,
    `Read the log of ${names}.`,
  ],
  'no-route': (names, are) => [
    `${names} ${are === 'is' ? 'has' : 'have'} no route to the primary, and ${are} out of service`,
    'Repair the links that are cut.',
  ],
  behind: (names, are) => [
    `${are === 'is' ? 'The catalog' : 'The catalogs'} of ${names} ${are} behind`,
    `It catches up automatically. If this persists, read the log of ${names}.`,
  ],
  'few-disks': (names) => [
    `Some carts of ${names} are on too few disks`,
    'Replicas are repaired automatically. If this persists, start or add nodes.',
  ],
  overloaded: (names, are) => [`${names} ${are} overloaded`, 'Add nodes.'],
}

function hasIssue(
  kind: MemberIssueKind,
  { absence, trouble, underReplicatedCarts, oldestUnderReplicatedMs, isOverloaded }: MemberState,
): boolean {
  // If a member that is down reported a storage failure in its last heartbeat, show that failure instead of
  // "down".
  if (trouble === 'storage-failed' && absence !== null) return kind === trouble
  if (kind === 'dead' || kind === 'silent' || kind === 'stopped') return absence === kind
  if (absence !== null) return false
  if (kind === 'few-disks')
    return underReplicatedCarts > 0 && oldestUnderReplicatedMs > underReplicatedThresholdMs
  return kind === 'overloaded' ? isOverloaded : trouble === kind
}

/** Returns the health issues of one member. Their messages don't say whether orders are affected. */
export function findMemberIssues(member: MemberState, hasPrimary: boolean): HealthIssue[] {
  const issues = groupMemberIssues({ members: [member], takesOrders: false, voters: [] }, hasPrimary)
  return [...issues, ...findLagIssues(collectReports([member]))].map(withPage)
}

/** Returns the backlogs of all live members. */
export function collectReports(members: readonly MemberState[]): BacklogReport[] {
  return members.flatMap(({ node, absence, backlogs }) => (absence !== null ? [] : [{ node, backlogs }]))
}

function groupMemberIssues(input: MemberIssueInput, hasPrimary: boolean): HealthIssue[] {
  return memberIssueKinds.flatMap((kind) => {
    const nodes = input.members.filter((member) => hasIssue(kind, member)).map(({ node }) => node)
    if (nodes.length === 0) return []
    const are = nodes.length === 1 ? 'is' : 'are'
    const [what, advice, removal] = issueTexts[kind](formatList(nodes, 'and'), are)
    const remedy =
      hasPrimary && removal !== undefined ? `${advice} ${removal.replace('{node}', nodes[0]!)}` : advice
    return [{ kind, nodes, sentence: `${what}${describeImpact(kind, nodes, input)}.`, remedy }]
  })
}

function findFailedCommand({ members }: HealthInput): HealthIssue | null {
  const [kind] = members.flatMap(({ absence, failedCommand }) => (absence === null && failedCommand) || [])
  if (kind === undefined) return null
  return {
    kind: 'failed-command',
    nodes: [],
    sentence: `A request (${kind}) failed because of an error in Souk, so its change was not made.`,
    remedy: 'The primary’s log has the error; report it as a bug. If it began with an upgrade, downgrade.',
  }
}

function findClockJump({ doubtedDates: dates }: HealthInput): (Trouble & Pick<HealthIssue, 'dates'>) | null {
  if (dates === undefined) return null
  return {
    kind: 'wrong-clock',
    nodes: [],
    dates,
    sentence: withValues('Invoices are on hold: the clocks have jumped from {calendar} to {clock}.', dates),
    remedy: 'Correct the clocks, or confirm that they are right.',
  }
}

function findBackupLag({ bucket }: HealthInput): HealthIssue | null {
  if (bucket?.isBehind !== true) return null
  const { ageMs, error } = bucket
  const copy =
    ageMs === null ? 'no copy of this shop is known' : `the newest copy is ${formatDuration(ageMs)} old`
  return {
    kind: 'backup-behind',
    nodes: [],
    sentence: `The backup to the bucket is ${error === null ? 'behind' : 'failing'}: ${copy}.`,
    remedy:
      `${error === null ? 'An upload is slow' : `Cause: ${error}`}. ` +
      'The nodes keep trying, and the shop is not affected.',
  }
}

function findBackupDamage({ backupDamage: damage }: HealthInput): HealthIssue | null {
  if (!damage) return null
  if (damage.repairedAtMs !== null)
    return {
      kind: 'backup-repaired',
      nodes: [],
      sentence: `The backup was damaged, and has been repaired. Cause: ${damage.reason}.`,
      remedy:
        'The newest state can be restored again, but earlier ones may be lost. Find out what ' +
        'changed --backup-to. This is shown for an hour.',
    }

  return {
    kind: 'backup-damaged',
    nodes: [],
    sentence: `The backup is damaged. Cause: ${damage.reason}.`,
    remedy: 'The nodes are replacing it. Meanwhile, save a copy with souk backup FILE.',
  }
}

function findUnsharedBackup({ unsharedBackups: nodes = [] }: HealthInput): HealthIssue | null {
  if (nodes.length === 0) return null
  return {
    kind: 'backup-unshared',
    nodes,
    sentence: `The backup directory is not shared with ${formatList(nodes, 'and')}.`,
    remedy: 'Mount the same directory at --backup-to on every host, or use an s3:// URL.',
  }
}

function findSplitBrain({ siblings }: HealthInput): HealthIssue | null {
  if (siblings.length === 0) return null
  return {
    kind: 'second-shop',
    nodes: [],
    sentence: `A second shop with the same origin is running: ${formatList(siblings, 'and')}.`,
    remedy: 'Both shops take orders. Export the orders of the shop that should not be running, and stop it.',
  }
}

function findAbandonedBackup({ abandoned: clusters = [] }: HealthInput): HealthIssue | null {
  const history = clusters.find((name) => generationIdSchema.safeParse(name).success)
  if (history !== undefined)
    return {
      kind: 'two-histories',
      nodes: [],
      sentence: `The backup has a second history of this shop, ${history}, after a snapshot or a clone.`,
      remedy: `Both are kept. To list the orders that this shop lacks, run souk backup discard ${history}.`,
    }
  if (clusters.length === 0) return null
  const names = clusters.map((cluster) => `cluster ${cluster}`)
  return {
    kind: 'backup-abandoned',
    nodes: [],
    sentence: `The backups of ${formatList(names, 'and')} have changes that this shop lacks.`,
    remedy:
      `They may be the only copy of some orders, so they are kept. ` +
      `To see them, run souk backup discard ${clusters[0]}.`,
  }
}

function describeCutLinks({ cutLinks }: HealthInput): HealthIssue[] {
  return cutLinks.map((nodes) => ({
    kind: 'cut-link',
    nodes: nodes.toSorted(),
    sentence: `The link between ${formatList(nodes, 'and')} is cut.`,
    remedy:
      'Check the network and the firewalls between them. ' +
      'Meanwhile, a member that reaches both relays their traffic.',
  }))
}

/**
 * Returns an issue if there are fewer voters than the cluster should have, as while a new node catches up.
 * The cluster then tolerates fewer failures.
 */
function findVoterShortage({ voters, eligible }: HealthInput): HealthIssue | null {
  const count = voters.filter(({ node }) => node !== null).length
  const wanted = targetVoterCount(eligible.length)
  if (count === 0 || count >= wanted) return null
  const sentence = `Orders are stored on only ${count} of ${wanted} voters.`
  return {
    kind: 'few-voters',
    nodes: [],
    sentence,
    remedy: 'Another node becomes a voter automatically once it has caught up.',
  }
}

/** Returns the sentence that describes how absent members affect orders, or '' if that does not apply. */
function describeImpact(
  kind: MemberIssueKind,
  nodes: readonly string[],
  { takesOrders, voters }: MemberIssueInput,
): string {
  const isAbsence = kind === 'storage-failed' || kind === 'dead' || kind === 'silent' || kind === 'stopped'
  if (!isAbsence || !takesOrders) return ''
  const aliveCount = voters.filter(({ alive }) => alive).length
  const isVoter = voters.some(({ node }) => node !== null && nodes.includes(node))
  const isLast = isVoter && aliveCount <= quorumSize(voters.length)
  return isLast ? '. Orders continue, but will wait if another voter dies' : '. Orders continue'
}
