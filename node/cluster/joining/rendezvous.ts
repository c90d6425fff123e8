/** Dials the `--join` addresses while this node is not in touch with its cluster, to join it, to begin one, or to find it again. */
import type { Environment } from '../../kit/environment.ts'
import type { Announcer } from '../announcements.ts'
import type { Readiness } from '../readiness.ts'
import { Signal } from '../../kit/signal.ts'
import type { LogClient } from '../../log/client.ts'
import type { Members } from '../members.ts'
import { describeSelf } from '../member.ts'
import type { Peers } from '../../network/peers.ts'
import type { PeerInfo, Transport } from '../../network/port.ts'
import type { ClusterStores } from '../members-table.ts'
import { initialCurrency } from '../../kit/currencies.ts'
import { isFault } from '../../kit/faults.ts'
import type { ClusterId, MemberId } from '../../kit/ids.ts'
import { prepareStores } from './start-up.ts'
import { Formation } from './formation-rules.ts'
import type { Answer, Proposal } from './formation-rules.ts'
import type { CancelTimer } from '../../kit/clock.ts'
import { whileThereIsSpace } from '../../sqlite/disk-full.ts'

/** Between two rounds, with jitter. Shorter without data, because an operator waits for that node. */
const lookingIntervalMs = 400
const reunionIntervalMs = 2_000
/** This node hears of a hello a moment before it is accepted. */
const wakeDelayMs = 10
const dialTimeoutMs = 3_000
const joinTimeoutMs = 6_000
const proposalTimeoutMs = 1_500
/** Nodes that start together have met by then. After that the log says every half a minute what is missing. */
const firstWordAfterMs = 5_000
const nextWordAfterMs = 30_000
const diskFullRetryDelayMs = 500
/** A node that started and hears nobody for so long is cut off, and serves what it has (P8). */
const cutOffAfterMs = 3_000
const clusterIdSizeBytes = 16
const silent: Answer = { kind: 'silent' }

type RendezvousOptions = Environment & {
  transport: Transport
  peers: Pick<Peers, 'answer' | 'ask'>
  stores: ClusterStores
  members: Members
  log: Pick<LogClient, 'primary'>
  announcer: Pick<Announcer, 'hint'>
  readiness: Readiness
}

export class Rendezvous {
  /** This node has begun a cluster, or joined one. */
  readonly clusterKnown = new Signal()
  readonly #options: RendezvousOptions
  readonly #formation: Formation
  /** The addresses behind each entry of `--join`. */
  readonly #addresses: Map<string, readonly string[]>
  #answers = new Map<string, Answer>()
  readonly #resolving = new Set<string>()
  readonly #dialling = new Set<string>()
  #cancelRound: CancelTimer = () => undefined
  #joining = false
  #joinTurn = 0
  #reason = 'looks for the other nodes'
  #wordDueMs = 0

  constructor(options: RendezvousOptions) {
    this.#options = options
    const { settings, selfId: self } = options
    this.#formation = new Formation({ ...settings, self, currency: initialCurrency(settings.currency).code })
    this.#addresses = new Map(settings.join.map((entry) => [entry, [entry]]))
    for (const address of settings.join)
      this.#answers.set(address, address === settings.p2p ? { kind: 'self' } : silent)
    options.peers.answer({
      'may-begin': async (from, proposal) => ({ refusal: this.#formation.refusal(from, proposal) }),
    })
    const createdAtMs = options.clock.monotonicMs()
    options.readiness.add(() => this.#outsideBecause(options.clock.monotonicMs() - createdAtMs))
  }

  /** Why this node is not ready; null when it is a member and in touch with the others. */
  #outsideBecause(upMs: number): string | null {
    const { members, announcer, selfId } = this.#options
    if (members.isRemoved(selfId)) return 'removed from the cluster'
    if (!members.selfIsMember()) return this.#hasData ? 'not a member yet' : this.#reason
    const refusal = members.refusal()
    if (refusal !== null) return refusal
    const hasHeard = members.list().length === 1 || members.hasHeard() || announcer.hint() !== null
    return hasHeard || upMs >= cutOffAfterMs ? null : 'has not heard from another member yet'
  }

  start(): void {
    this.#wordDueMs = this.#options.clock.monotonicMs() + firstWordAfterMs
    // After a start this node dials the addresses in its member list first. These are for when no member answers there.
    if (this.#hasData) {
      this.#formation.end()
      this.#roundIn(reunionIntervalMs)
    } else this.#round()
  }

  get #hasData(): boolean {
    return this.#options.stores.log.identity().clusterId !== null
  }

  /** This node is alone in its cluster, or hears other members and a primary. */
  #isInTouch(): boolean {
    const { members, transport, log } = this.#options
    if (members.list().length === 1 && members.selfIsMember()) return true
    return transport.connected().length > 0 && log.primary() !== null
  }

  /** A peer said hello. A node without data begins a round at once. */
  heardHello(): void {
    if (!this.#hasData) this.#roundIn(wakeDelayMs)
  }

  #roundIn(delayMs: number): void {
    this.#cancelRound()
    this.#cancelRound = this.#options.clock.timer(delayMs, () => this.#round())
  }

  #round(): void {
    const { random, settings } = this.#options
    const isLooking = !this.#hasData
    // Also addresses at which this node itself answered: a host name may lead to another node next time.
    if (isLooking || !this.#isInTouch())
      for (const entry of this.#addresses.keys()) if (entry !== settings.p2p) this.#dialAll(entry)
    if (isLooking) this.#proceed()
    this.#roundIn((isLooking ? lookingIntervalMs : reunionIntervalMs) * (0.5 + random.next()))
  }

  /** Dials every node behind an entry of `--join`. */
  #dialAll(entry: string): void {
    if (this.#resolving.has(entry)) return
    this.#resolving.add(entry)
    const resolved = this.#options.transport.resolve(entry).catch((): readonly string[] => [])
    void resolved.then((found) => {
      this.#resolving.delete(entry)
      if (this.#options.clock.isStopped) return
      // A name that does not resolve stays silent.
      const addresses = found.length === 0 ? [entry] : found
      this.#addresses.set(entry, addresses)
      const all = [...this.#addresses.values()].flat()
      this.#answers = new Map(all.map((address) => [address, this.#answers.get(address) ?? silent]))
      for (const address of addresses) this.#dial(address)
    })
  }

  #dial(address: string): void {
    if (this.#dialling.has(address)) return
    this.#dialling.add(address)
    const answered = (answer: Answer): void => {
      this.#dialling.delete(address)
      if (this.#answers.has(address)) this.#answers.set(address, answer)
      this.#options.members.vouchFor(
        [...this.#answers.values()].flatMap((one) => (one.kind === 'member' ? [one.id] : [])),
      )
      if (!this.#options.clock.isStopped) this.#proceed()
    }
    this.#options.transport.dial(address, dialTimeoutMs).then(
      ({ id, hello }: PeerInfo) => answered({ kind: hello.clusterId === null ? 'empty' : 'member', id }),
      (error: unknown) => {
        this.#options.logger.debug({ address, reason: String(error) }, 'a --join address does not answer')
        answered({ kind: isFault(error) && error.data['self'] === true ? 'self' : 'silent' })
      },
    )
  }

  #proceed(): void {
    if (this.#hasData) return
    this.#formation.see(this.#answers)
    const step = this.#formation.next()
    switch (step.kind) {
      case 'join':
        this.#joinThrough(step.through)
        return
      case 'ask':
        this.#ask(step.others, step.proposal)
        return
      case 'wait':
        this.#waits(step.reason)
    }
  }

  /** Shows the reason at /readyz, and in the log when it lasts. */
  #waits(reason: string): void {
    this.#reason = reason
    const nowMs = this.#options.clock.monotonicMs()
    if (nowMs < this.#wordDueMs) return
    this.#wordDueMs = nowMs + nextWordAfterMs
    this.#options.logger.warn({ reason }, 'this node is in no cluster yet; it keeps trying')
  }

  // ---------------------------------------------------------------- beginning

  #ask(others: readonly MemberId[], proposal: Proposal): void {
    const attempt = this.#formation.attempt()
    if (attempt === null) return
    const { peers } = this.#options
    const asked = others.map(async (id) => {
      const request = { kind: 'may-begin' as const, ...proposal, nodes: [...proposal.nodes] }
      const { refusal } = await peers.ask(id, request, { timeoutMs: proposalTimeoutMs })
      if (refusal !== null) throw new Error(refusal)
    })
    Promise.all(asked).then(
      () => {
        if (this.#options.clock.isStopped || !this.#formation.isCurrent(attempt)) return
        this.#begin(attempt)
      },
      (error: unknown) => {
        this.#formation.abandon(attempt)
        this.#waits(`waits to begin a cluster: ${error instanceof Error ? error.message : String(error)}`)
      },
    )
  }

  #begin(attempt: object): void {
    const { stores, random, logger } = this.#options
    const cluster = Buffer.from(random.bytes(clusterIdSizeBytes)).toString('hex') as ClusterId
    const isOnDisk = whileThereIsSpace(logger, 'no cluster begins', () => stores.log.begin(cluster))
    if (!isOnDisk) return this.#formation.abandon(attempt)
    this.#formation.end()
    logger.info({ cluster }, 'this node begins a new cluster')
    this.#complete(() => stores.shop.replaced.tell('full'))
  }

  /** The cluster id is in log.db. The other two files get it as soon as there is space. */
  #complete(done: () => void): void {
    const { stores, logger, clock } = this.#options
    const isDone = whileThereIsSpace(logger, 'this node is not in its cluster yet', () => {
      prepareStores(stores)
      this.clusterKnown.tell()
      done()
    })
    if (isDone) return
    clock.timer(diskFullRetryDelayMs, () => this.#complete(done))
  }

  // ---------------------------------------------------------------- joining

  #joinThrough(members: readonly MemberId[]): void {
    if (this.#joining) return
    this.#joining = true
    const through = members[this.#joinTurn % members.length] as MemberId
    this.#joinTurn += 1
    this.#join(through)
      .catch((error: unknown) => this.#waits(isFault(error) ? error.message : String(error)))
      .finally(() => {
        this.#joining = false
      })
  }

  async #join(through: MemberId): Promise<void> {
    const { peers, members, logger, stores, settings } = this.#options
    const member = describeSelf(this.#options)
    const currency = settings.currency ?? undefined
    const list = await peers.ask(through, { kind: 'join', member, currency }, { timeoutMs: joinTimeoutMs })
    if (this.#options.clock.isStopped || this.#hasData) return
    stores.log.setClusterId(list.clusterId)
    this.#formation.end()
    this.#complete(() => members.take(list))
    logger.info({ cluster: list.clusterId, through }, 'joined the cluster')
  }
}
