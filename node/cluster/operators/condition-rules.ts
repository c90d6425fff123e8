/**
 * Says in one sentence how the cluster is, as one node knows it. `souk status`, the probes, the pages and the log all show
 * this sentence.
 */
import { majorityOf } from '../../raft/quorum.ts'
import type { Backlog } from '../backlog.ts'
import { targetVoterCount } from '../voters.ts'
import { findReplicatingTrouble, findReplicationTroubles } from './replication-rules.ts'
import type { BacklogReport } from './replication-rules.ts'

/** Kinds with which orders wait. */
const waitingKinds = ['not-a-member', 'no-majority', 'faulty-voter', 'electing'] as const
/** From the worst to the least. */
const lesserKinds = [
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

export type Trouble = {
  readonly kind:
    | (typeof waitingKinds | typeof lesserKinds)[number]
    | 'second-shop'
    | 'few-voters'
    | 'unavailable'
    | 'replicating'
    | 'cut-link'
  /** The nodes that it is about, or that must be started. */
  readonly nodes: readonly string[]
  readonly sentence: string
  /** Advice for the operator; null when there is nothing to do. */
  readonly remedy: string | null
}

export type Condition = {
  /** `waiting`: no order can be decided now. */
  readonly state: 'well' | 'troubled' | 'waiting'
  readonly sentence: string
  readonly remedy: string | null
  /** The worst first. The sentence and the remedy are those of the first. */
  readonly troubles: readonly Trouble[]
}

/** Why a member is not there: its process said goodbye, is gone without a word, or nothing is heard of it. */
export type Absence = 'stopped' | 'dead' | 'silent'
/** Why a member gives its shoppers to others by itself. */
export type OwnTrouble =
  | 'starting'
  | 'stopping'
  | 'storage-failed'
  | 'disk-full'
  | 'halted'
  | 'behind'
  | 'no-route'

/** `node` is null for a voter that was replaced: nobody can start it any more. */
export type Voter = { readonly node: string | null; readonly alive: boolean }

export type MemberState = {
  readonly node: string
  /** Null for one that is alive, and for one that this node can't have heard of yet. */
  readonly absence: Absence | null
  /** As the member says; a later version may know more troubles. */
  readonly trouble: string | null
  /** Carts that it looks after and that are on too few disks, and how long the oldest has waited. */
  readonly thinCarts: number
  readonly oldestThinMs: number
  /** It gets fewer shoppers for a while. */
  readonly isOverloaded: boolean
  /** Null until it has compared its data with the cluster's. Undefined for an earlier release, which reports none. */
  readonly backlogs?: readonly Backlog[] | null | undefined
}

/** The knowledge of one node, from the log or from announcements. */
export type Outlook = {
  readonly self: string
  readonly isMember: boolean
  /** An operator took it out of the cluster. */
  readonly isRemoved: boolean
  /** It was removed, and has data left to hand over. */
  readonly isHandingOver?: boolean
  /** Why no member accepts this node (acceptance.ts). */
  readonly refusal: string | null
  /** The primary whose lease is good as far as this node knows. */
  readonly primary: string | null
  /** Empty when this life of the node has heard no announcement. */
  readonly voters: readonly Voter[]
  /** Members that may vote. */
  readonly eligible: readonly Voter[]
  /** Why this node can't lead although it votes: its disk is full, or it applies nothing more. */
  readonly fault: string | null
  readonly members: readonly MemberState[]
  /** Describes nodes of other live shops with the same origin (timelines/siblings.ts). */
  readonly siblings: readonly string[]
  /** Pairs of live members that do not reach each other directly. */
  readonly cutLinks: readonly (readonly [string, string])[]
}

/** Copies travel every two seconds, and after the death of a node with many carts for some time. */
const thinForLongMs = 60_000

const lostForEver =
  'If their disks are lost, recover a survivor with souk recover (docs/operating.md, “A majority of the voters lost for ever”).'

export function conditionOf(outlook: Outlook): Condition {
  const wait =
    outlook.isMember && outlook.refusal === null && outlook.primary !== null ? null : waitOf(outlook)
  const troubles = [
    wait,
    secondShop(outlook),
    ...lesserTroubles(outlook),
    ...describeCutLinks(outlook),
    fewVoters(outlook),
    ...findReplicationTroubles(collectReports(outlook.members)),
  ].filter((trouble) => trouble !== null)
  const [worst] = troubles
  const state = wait !== null ? 'waiting' : worst === undefined ? 'well' : 'troubled'
  return { state, sentence: worst?.sentence ?? 'All is well.', remedy: worst?.remedy ?? null, troubles }
}

// ---------------------------------------------------------------- orders wait

function waitOf(outlook: Outlook): Trouble {
  const { self, isMember, isRemoved, isHandingOver = false, refusal, voters, eligible, fault } = outlook
  if (isRemoved) {
    const remedy = isHandingOver ? `Keep ${self} running: it is handing over its carts.` : `Stop ${self}.`
    return waiting('not-a-member', [self], `${self} was removed from the cluster`, remedy)
  }
  if (!isMember) return waiting('not-a-member', [self], `${self} is in no cluster`, null)
  // The other members are there, so an operator must not start or recover anything.
  if (refusal !== null) return waiting('not-a-member', [self], refusal, null)
  // Those that may vote stand for the voters that this node has not heard of yet.
  const electorate = voters.length === 0 ? eligible : voters
  const aliveCount = electorate.filter(({ alive }) => alive).length
  const dead = electorate.flatMap(({ node, alive }) => (alive || node === null ? [] : [node]))
  const missing = majorityOf(electorate.length) - aliveCount
  const count = `${aliveCount} of ${electorate.length} voters ${aliveCount === 1 ? 'is' : 'are'} alive`
  const start = dead.length === 0 ? '' : `. Start ${choice(dead, missing)}`
  if (missing > 0) return waiting('no-majority', dead, `${count}${start}`, lostForEver)
  const isNeeded = missing === 0 && voters.some(({ node }) => node === self)
  if (fault !== null && isNeeded)
    return waiting('faulty-voter', [self], `${fault} at ${self}`, `The log of ${self} says more.`)
  const names = electorate.flatMap(({ node }) => node ?? [])
  const remedy = `If it lasts, read the logs of ${list(names, 'and')}.`
  return waiting('electing', names, `${count} and elect a primary`, remedy)
}

function waiting(
  kind: (typeof waitingKinds)[number],
  nodes: readonly string[],
  why: string,
  remedy: string | null,
): Trouble {
  return { kind, nodes, sentence: `Orders are waiting: ${why}.`, remedy }
}

/** Which of the dead are needed: `n2`, `n2 or n3`, `n2 and n3`, `2 of n2, n3 and n4`. */
function choice(dead: readonly string[], missing: number): string {
  if (missing >= dead.length) return list(dead, 'and')
  return missing === 1 ? list(dead, 'or') : `${missing} of ${list(dead, 'and')}`
}

function list(names: readonly string[], word: 'and' | 'or'): string {
  const sorted = names.toSorted((one, other) => one.localeCompare(other, 'en', { numeric: true }))
  const last = sorted.pop() ?? ''
  return sorted.length === 0 ? last : `${sorted.join(', ')} ${word} ${last}`
}

// ---------------------------------------------------------------- orders go on

type Orders = Pick<Outlook, 'members' | 'primary' | 'voters'>
type LesserKind = (typeof lesserKinds)[number]

/** `names` are the nodes in question, `are` is the verb for them. */
const words: { readonly [Kind in LesserKind]: (names: string, are: string) => readonly [string, string] } = {
  'storage-failed': (names) => [
    `The files of ${names} were deleted, replaced or damaged`,
    `The log of ${names} names the file and says what to do.`,
  ],
  dead: (names, are) => [
    `${names} ${are} dead`,
    `Start ${names}. If a machine is lost for good: souk remove NODE.`,
  ],
  silent: (names, are) => [
    `${names} ${are} silent`,
    `Look at the machine and the network of ${names}. If it is lost for good: souk remove NODE.`,
  ],
  stopped: (names, are) => [
    `${names} ${are} stopped`,
    `Start ${names}. If that is for good: souk remove NODE.`,
  ],
  'disk-full': (names, are) => [
    `${are === 'is' ? 'The disk' : 'The disks'} of ${names} ${are} full`,
    'Make space under --data; nothing is lost, and shoppers come back by themselves.',
  ],
  halted: (names, are) => [
    `${names} ${are === 'is' ? 'applies' : 'apply'} nothing more from the log`,
    `The log of ${names} says why.`,
  ],
  damaged: (names) => [
    `The data of ${names} may be damaged, and can’t be repaired automatically`,
    `Read the log of ${names}, and docs/operating.md, “Damage that is not repaired”.`,
  ],
  'no-route': (names, are) => [
    `${names} ${are === 'is' ? 'has' : 'have'} no route to the primary, and ${are} out of service`,
    'Repair the links that are cut.',
  ],
  behind: (names, are) => [
    `${are === 'is' ? 'The catalog' : 'The catalogs'} of ${names} ${are} behind`,
    `It catches up by itself. If it lasts, read the log of ${names}.`,
  ],
  'few-disks': (names) => [
    `Some carts of ${names} are on too few disks`,
    'Copies are made by themselves. If it lasts, start or add nodes.',
  ],
  overloaded: (names, are) => [`${names} ${are} overloaded`, 'Add nodes.'],
}

function isIn(
  kind: LesserKind,
  { absence, trouble, thinCarts, oldestThinMs, isOverloaded }: MemberState,
): boolean {
  // Such a member leaves the cluster with its last heartbeat.
  if (trouble === 'storage-failed' && absence !== null) return kind === trouble
  if (kind === 'dead' || kind === 'silent' || kind === 'stopped') return absence === kind
  if (absence !== null) return false
  if (kind === 'few-disks') return thinCarts > 0 && oldestThinMs > thinForLongMs
  return kind === 'overloaded' ? isOverloaded : trouble === kind
}

/** The troubles of one member, regardless of their effect on the shop. */
export function troublesOf(member: MemberState): Trouble[] {
  const replicating = findReplicatingTrouble(collectReports([member]))
  return [
    ...lesserTroubles({ members: [member], primary: null, voters: [] }),
    ...(replicating === null ? [] : [replicating]),
  ]
}

/** Returns the backlogs of the members that are present and report them. */
export function collectReports(members: readonly MemberState[]): BacklogReport[] {
  return members.flatMap(({ node, absence, backlogs }) =>
    absence !== null || backlogs === undefined ? [] : [{ node, backlogs }],
  )
}

function lesserTroubles(outlook: Orders): Trouble[] {
  return lesserKinds.flatMap((kind) => {
    const nodes = outlook.members.filter((member) => isIn(kind, member)).map(({ node }) => node)
    if (nodes.length === 0) return []
    const [what, remedy] = words[kind](list(nodes, 'and'), nodes.length === 1 ? 'is' : 'are')
    return [{ kind, nodes, sentence: `${what}${outcomeOf(kind, nodes, outlook)}.`, remedy }]
  })
}

function secondShop({ siblings }: Outlook): Trouble | null {
  if (siblings.length === 0) return null
  return {
    kind: 'second-shop',
    nodes: [],
    sentence: `A second shop with the same origin is running: ${list(siblings, 'and')}.`,
    remedy:
      'Each takes its own orders. Export the orders of the wrong one, and stop it (docs/operating.md, “Two shops”).',
  }
}

function describeCutLinks({ cutLinks }: Outlook): Trouble[] {
  return cutLinks.map((nodes) => ({
    kind: 'cut-link',
    nodes: nodes.toSorted(),
    sentence: `The link between ${list(nodes, 'and')} is cut.`,
    remedy:
      'Check the network and the firewalls between them. Meanwhile, a member that reaches both relays their traffic.',
  }))
}

/** A node that joined gets its vote when it has caught up. Until then the cluster survives fewer deaths than it should. */
function fewVoters({ voters, eligible }: Outlook): Trouble | null {
  const count = voters.filter(({ node }) => node !== null).length
  const wanted = targetVoterCount(eligible.length)
  if (count === 0 || count >= wanted) return null
  const sentence = `Orders are on ${count} of ${wanted} disks.`
  return { kind: 'few-voters', nodes: [], sentence, remedy: 'The next node gets its vote by itself.' }
}

/** The effect of an absent member while orders still go on. */
function outcomeOf(kind: LesserKind, nodes: readonly string[], { primary, voters }: Orders): string {
  const isAbsence = kind === 'storage-failed' || kind === 'dead' || kind === 'silent' || kind === 'stopped'
  if (!isAbsence || primary === null) return ''
  const aliveCount = voters.filter(({ alive }) => alive).length
  const isVoter = voters.some(({ node }) => node !== null && nodes.includes(node))
  const isLast = isVoter && aliveCount <= majorityOf(voters.length)
  return isLast ? '. Orders go on, but will wait if another voter dies' : '. Orders go on'
}
