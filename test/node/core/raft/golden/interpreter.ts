/** Interprets the commands of the golden transcripts, which README.md describes. */

import { encodeConfig } from '#node/core/raft/config.ts'
import { appendBytesMax } from '#node/core/raft/replication.ts'
import type { LogEntry, RaftEffects, RaftInput, RaftMessage } from '#node/core/raft/types.ts'
import { memberId, RaftCluster, type DriverMutant, type Envelope } from '#test/node/core/raft/cluster.ts'
import type { ClusterNode } from '#test/node/core/raft/member.ts'
import type { MemberId } from '#util/ids.ts'

/** Bounds one `settle`, to detect a livelock. */
const deliveriesMax = 10_000
const ticksMax = 100

type Command = (words: string[]) => void

/** A Raft cluster that is controlled by transcript commands. */
export class GoldenCluster {
  #cluster = new RaftCluster({ ids: [] })
  #queue: Envelope[] = []
  #held: Envelope[] = []
  #lines: string[] = []
  #seen = new Map<MemberId, string>()
  readonly #commands: ReadonlyMap<string, Command>

  readonly #driverMutant: DriverMutant | undefined

  constructor(driverMutant?: DriverMutant) {
    this.#driverMutant = driverMutant
    this.#commands = new Map<string, Command>([
      ['voters', (names) => this.#create(names)],
      ['log', ([name = '', ...terms]) => this.#log(name, terms)],
      ['term', ([name = '', term]) => this.#setTerm(name, Number(term))],
      ['config', ([name = '', ...words]) => this.#appendConfig(name, words)],
      ['start', (names) => this.#start(names)],
      ['crash', ([name = '']) => this.#cluster.crash(this.#node(name))],
      ['crash-after-send', ([name = '']) => this.#crashAfterSend(name)],
      ['tick', ([name = '', times = '1']) => this.#tick(name, Number(times))],
      ['campaign', ([name = '']) => this.#campaign(name)],
      ['time', ([ms]) => void (this.#cluster.nowMs += Number(ms))],
      ['deliver', (words) => this.#deliver(words)],
      ['drop', (words) => void this.#take(words)],
      ['hold', (words) => void this.#held.push(...this.#take(words))],
      ['release', () => void this.#queue.push(...this.#held.splice(0))],
      ['settle', (names) => this.#settle(names)],
      [
        'propose',
        ([name = '', ...data]) => this.#input(name, { kind: 'propose', ref: 0, data: data.join(' ') }),
      ],
      ['read', ([name = '', ref]) => this.#read(name, Number(ref))],
      ['transfer', ([name = '', to]) => this.#transfer(name, to)],
      ['change', ([name = '', ...words]) => this.#change(name, words)],
      [
        'gone',
        ([name = '', member = '']) => this.#input(name, { kind: 'peer-gone', member: memberId(member) }),
      ],
      ['compact', ([name = '', index]) => this.#cluster.compact(this.#node(name), Number(index))],
      ['snapshot', ([name = '', to = '', lost]) => this.#snapshot(name, to, lost === 'lost')],
      ['lease', ([name = '']) => this.#showLease(name)],
      ['configuration', ([name = '']) => this.#showConfiguration(name)],
      ['show', (names) => this.#show(names)],
    ])
  }

  run(line: string): string[] {
    this.#lines = []
    const [name = '', ...words] = line.trim().split(/\s+/)
    const command = this.#commands.get(name)
    if (command === undefined) throw new Error(`unknown command: ${line}`)
    command(words)
    return this.#lines
  }

  #node(name: string): ClusterNode {
    return this.#cluster.node(name)
  }

  #create(names: string[]): void {
    const split = names.indexOf('others')
    const voters = (split < 0 ? names : names.slice(0, split)).map(memberId)
    const ids = names.filter((name) => name !== 'others')
    this.#cluster = new RaftCluster({
      ids,
      config: { voters, learners: [] },
      random: () => 0.5,
      driverMutant: this.#driverMutant,
    })
    this.#queue = []
    this.#held = []
    this.#seen.clear()
    this.#cluster.onSend = (envelope) => void this.#queue.push(envelope)
    this.#cluster.onEffects = (node, effects) => this.#report(node, effects)
  }

  #log(name: string, terms: string[]): void {
    const { disk } = this.#node(name)
    for (const word of terms) {
      const data = word.endsWith('*') ? ' '.repeat(appendBytesMax) : ''
      const term = Number.parseInt(word, 10)
      disk.log.append({ index: disk.log.lastIndex() + 1, term, kind: 'command', data })
      disk.hardState = { term, vote: null }
    }
  }

  #setTerm(name: string, term: number): void {
    this.#node(name).disk.hardState = { term, vote: null }
  }

  #appendConfig(name: string, [term = '', ...words]: string[]): void {
    const { log } = this.#node(name).disk
    const entry: LogEntry = {
      index: log.lastIndex() + 1,
      term: Number(term),
      kind: 'config',
      data: encodeConfig(parseConfig(words)),
    }
    log.append(entry)
  }

  #start(names: string[]): void {
    const chosen =
      names.length === 0 ? [...this.#cluster.nodes.values()] : names.map((name) => this.#node(name))
    for (const node of chosen) {
      this.#cluster.start(node)
      this.#seen.set(node.id, describeStatus(node))
    }
  }

  #input(name: string, input: RaftInput): void {
    this.#cluster.turn(this.#node(name), [input])
  }

  #crashAfterSend(name: string): void {
    this.#cluster.crashesAt = (node, moment) => node.id === name && moment === 'sent'
  }

  #tick(name: string, times: number): void {
    for (let time = 0; time < times; time += 1) this.#input(name, { kind: 'tick' })
  }

  /** Ticks a member until it requests votes. */
  #campaign(name: string): void {
    const isAsking = () =>
      this.#queue.some(({ from, message }) => from === name && message.kind.endsWith('vote'))
    for (let times = 0; times < ticksMax && !isAsking(); times += 1) this.#input(name, { kind: 'tick' })
    if (!isAsking()) throw new Error(`${name} does not campaign`)
  }

  #read(name: string, ref: number): void {
    this.#cluster.checks.readBegins(ref)
    this.#input(name, { kind: 'read', ref })
  }

  #transfer(name: string, to: string | undefined): void {
    this.#input(name, { kind: 'transfer', ref: 0, to: to === undefined ? null : memberId(to) })
  }

  #change(name: string, words: string[]): void {
    this.#input(name, { kind: 'change-config', ref: 0, config: parseConfig(words) })
  }

  /** Transfers a snapshot atomically, or loses it, and reports the result to the sender. */
  #snapshot(name: string, to: string, isLost: boolean): void {
    const { log } = this.#node(name).disk
    const index = log.snapshotIndex()
    if (!isLost)
      this.#cluster.installSnapshot(this.#node(to), index, log.snapshotTerm(), log.snapshotConfig())
    this.#input(name, { kind: 'snapshot-sent', to: memberId(to), ok: !isLost, index })
  }

  /** Removes and returns the queued messages that match `n1 > n2`, `n1 >` or `> n2`. */
  #take(words: string[]): Envelope[] {
    const arrow = words.indexOf('>')
    const matches = (names: string[], name: string) => names.length === 0 || names.includes(name)
    const froms = arrow < 0 ? words : words.slice(0, arrow)
    const tos = arrow < 0 ? [] : words.slice(arrow + 1)
    const taken = this.#queue.filter(({ from, to }) => matches(froms, from) && matches(tos, to))
    this.#queue = this.#queue.filter((envelope) => !taken.includes(envelope))
    return taken
  }

  /** Delivers and prints the queued messages, but not the replies that they cause. */
  #deliver(words: string[]): void {
    for (const { from, to, message } of this.#take(words)) {
      this.#lines.push(`${from} > ${to} ${describe(message)}`)
      this.#input(to, { kind: 'message', from, message })
    }
  }

  /** Delivers messages among these members until none is left. Messages to other members are dropped. */
  #settle(names: string[]): void {
    const among = names.length === 0 ? [...this.#cluster.nodes.keys()] : names.map(memberId)
    for (let times = 0; times < deliveriesMax; times += 1) {
      const envelope = this.#queue.shift()
      if (envelope === undefined) return
      const { from, to, message } = envelope
      const isInside = among.includes(from) && among.includes(to)
      if (isInside) this.#input(to, { kind: 'message', from, message })
    }
    throw new Error('the messages never end')
  }

  #report(node: ClusterNode, effects: RaftEffects): void {
    const now = describeStatus(node)
    if (this.#seen.get(node.id) !== now) this.#lines.push(`  ${node.id} is ${now}`)
    this.#seen.set(node.id, now)
    for (const result of effects.proposals) {
      this.#lines.push(
        result.accepted ? `  ${node.id} appends ${result.index}` : `  ${node.id} refuses: ${result.reason}`,
      )
    }
    for (const { ref, index } of effects.reads)
      this.#lines.push(`  ${node.id} serves read ${ref} at ${index}`)
    for (const ref of effects.readsFailed) this.#lines.push(`  ${node.id} can't serve read ${ref}`)
    for (const { ok } of effects.transfers)
      this.#lines.push(`  ${node.id} hand-over ${ok ? 'done' : 'failed'}`)
    for (const to of effects.snapshotsWanted) this.#lines.push(`  ${node.id} wants a snapshot sent to ${to}`)
  }

  #showLease(name: string): void {
    this.#cluster.checks.leases(this.#cluster.nodes, this.#cluster.nowMs)
    const { leaseUntilMs } = this.#cluster.raft(name)
    this.#lines.push(leaseUntilMs > this.#cluster.nowMs ? `until ${leaseUntilMs}` : 'none')
  }

  #showConfiguration(name: string): void {
    const { voters, learners } = this.#cluster.raft(name).config
    this.#lines.push([...voters, ...(learners.length > 0 ? ['learners', ...learners] : [])].join(' '))
  }

  /**
   * Prints each log as its terms, with a bar after the committed entries. A compacted prefix appears in
   * parentheses as its last index and term.
   */
  #show(names: string[]): void {
    const chosen = names.length === 0 ? [...this.#cluster.nodes.keys()] : names.map(memberId)
    for (const id of chosen) {
      const node = this.#node(id)
      const { log } = node.disk
      const commitIndex = node.raft?.commitIndex ?? 0
      const first = log.snapshotIndex() + 1
      const words = log
        .entries(first, log.lastIndex(), Infinity)
        .map(({ kind, term }) => (kind === 'config' ? `${term}c` : `${term}`))
      words.splice(Math.max(0, commitIndex - log.snapshotIndex()), 0, '|')
      if (first > 1) words.unshift(`(${log.snapshotIndex()}@${log.snapshotTerm()})`)
      this.#lines.push(`${id}: ${words.join(' ')}`)
    }
  }
}

function describeStatus({ raft, disk }: ClusterNode): string {
  return `${raft?.role ?? 'down'} in term ${disk.hardState.term}`
}

/** Parses a configuration such as `n1 n2 learners n3`. */
function parseConfig(words: string[]): { voters: MemberId[]; learners: MemberId[] } {
  const split = words.indexOf('learners')
  const voters = split < 0 ? words : words.slice(0, split)
  return { voters: voters.map(memberId), learners: split < 0 ? [] : words.slice(split + 1).map(memberId) }
}

function describe(message: RaftMessage): string {
  switch (message.kind) {
    case 'pre-vote':
    case 'vote': {
      const how = message.kind === 'vote' && message.transfer ? ', handed over' : ''
      const end = `${message.lastIndex}@${message.lastTerm}`
      return `${message.kind} in term ${message.term}, log ends ${end}${how}`
    }
    case 'pre-vote-reply':
    case 'vote-reply':
      return `${message.granted ? 'grants' : 'refuses'} ${message.kind.slice(0, -6)} in term ${message.term}`
    case 'append': {
      const terms = message.entries.map(({ index, term }) => `${index}@${term}`).join(' ')
      const previous = `${message.previousIndex}@${message.previousTerm}`
      return `append after ${previous}: ${terms || 'nothing'}, commit ${message.commitIndex}`
    }
    case 'append-reply': {
      if (message.ok) return `has ${message.matchIndex}`
      const conflict = `${message.conflictIndex}@${message.conflictTerm}`
      return `refuses after ${message.matchIndex}, try ${conflict}, term ${message.term}`
    }
    case 'heartbeat':
      return `heartbeat, commit ${message.commitIndex}`
    case 'heartbeat-reply':
      return `answers heartbeat, term ${message.term}`
    case 'timeout-now':
      return 'campaign now'
    default: {
      const never: never = message
      return never
    }
  }
}
