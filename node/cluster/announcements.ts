/** The primary announces itself by gossip, with the voters and the newest versions. Terms from gossip are never stored. */
import type { Environment } from '../kit/environment.ts'
import { every } from '../kit/waits.ts'
import { Signal } from '../kit/signal.ts'
import type { Consensus } from '../log/driver.ts'
import type { Peers } from '../network/peers.ts'
import type { ClusterRows } from './members-table.ts'
import type { Members } from './members.ts'
import { isFarAhead } from '../raft/types.ts'
import type { LogIndex, MemberId, Term } from '../kit/ids.ts'
import type { GossipMessage, GossipVerdict } from '../network/messages.ts'
import type { Transport } from '../network/port.ts'
import type { LogClock } from '../log/log-clock.ts'

/** An announcement is repeated for members that missed the last one. */
const announceIntervalMs = 1_000
/** Changes within this time share one announcement. */
const announceSoonDelayMs = 30
/** When a primary was silent for this long, it counts as unknown. */
const hintLifeMs = 4_000

type LeaseHint = {
  readonly primary: MemberId
  readonly term: Term
  readonly voters: readonly MemberId[]
  readonly learners: readonly MemberId[]
  readonly configIndex: LogIndex
  readonly configTerm: Term | undefined
  readonly heardAtMs: number
}

export type AnnouncerOptions = Environment & {
  transport: Pick<Transport, 'publish'>
  shop: ClusterRows
  members: Pick<Members, 'changed' | 'selfIsMember' | 'version'>
  logTime: Pick<LogClock, 'advance'>
  consensus: Pick<Consensus, 'changed' | 'isPrimary' | 'raft'>
  peers: Pick<Peers, 'hear'>
}

export class Announcer {
  /** A newer announcement was taken. */
  readonly heard = new Signal<[message: GossipMessage<'lease'>]>()
  /** This node announced itself as primary. */
  readonly announced = new Signal<[message: GossipMessage<'lease'>]>()
  readonly #options: AnnouncerOptions
  #hint: LeaseHint | null = null
  #isDue = false

  constructor(options: AnnouncerOptions) {
    this.#options = options
    options.peers.hear('lease', (message, from) => this.#receive(message, from))
    options.consensus.changed.on(() => {
      if (options.consensus.raft.role === 'primary') this.soon()
    })
    options.members.changed.on(() => this.soon())
  }

  start(): void {
    every(this.#options.clock, announceIntervalMs, () => this.#announce())
  }

  /** The newest announcement heard, while it is fresh. */
  hint(): LeaseHint | null {
    const hint = this.#hint
    if (hint === null || this.#options.clock.monotonicMs() - hint.heardAtMs > hintLifeMs) return null
    return hint
  }

  /** The newest announcement heard, however old. Its voters stay true until somebody announces other ones. */
  lastHeard(): LeaseHint | null {
    return this.#hint
  }

  /** A member is dead, so its announcement as primary is over. */
  died(member: MemberId): void {
    if (this.#hint?.primary === member) this.#hint = { ...this.#hint, heardAtMs: Number.NEGATIVE_INFINITY }
  }

  /** Something changed that the primary announces. A new primary gets its lease a moment later, so it is checked then. */
  soon(): void {
    if (this.#isDue) return
    this.#isDue = true
    this.#options.clock.timer(announceSoonDelayMs, () => {
      this.#isDue = false
      this.#announce()
    })
  }

  #announce(): void {
    const { shop, selfId, transport, consensus, members, logTime } = this.#options
    if (!members.selfIsMember()) return
    const { version, digest } = shop.versions.current()
    const { index, term, config } = shop.applied()
    const message: Omit<GossipMessage<'lease'>, 'logTimeMs'> = {
      term: consensus.raft.term,
      primary: selfId,
      catalogVersion: version,
      catalogDigest: digest,
      membersVersion: members.version(),
      ordersIndex: shop.orders.newestIndex(),
      accountsIndex: shop.accounts.newestIndex(),
      preferencesIndex: shop.preferences.newestIndex(),
      voters: [...config.voters],
      learners: [...config.learners],
      configIndex: index,
      configTerm: term,
    }
    // State first, then the clock, then the word.
    if (!consensus.isPrimary()) return
    const told = { ...message, logTimeMs: logTime.advance() }
    this.#take(told)
    transport.publish('lease', told)
    this.announced.tell(told)
  }

  #receive(message: GossipMessage<'lease'>, from: MemberId): GossipVerdict {
    const knownTerm = Math.max(this.#options.consensus.raft.term, this.#hint?.term ?? 0)
    if (message.primary !== from || isFarAhead(message.term, knownTerm)) return 'reject'
    if (this.#isOld(message)) return 'ignore'
    this.#take(message)
    this.heard.tell(message)
    return 'accept'
  }

  /** Gossip takes many ways, so an older announcement may arrive after the newest one. */
  #isOld({ term, configIndex }: GossipMessage<'lease'>): boolean {
    const hint = this.#hint
    return hint !== null && (term < hint.term || (term === hint.term && configIndex < hint.configIndex))
  }

  #take(message: GossipMessage<'lease'>): void {
    const { primary, term, voters, learners, configIndex, configTerm } = message
    const heardAtMs = this.#options.clock.monotonicMs()
    this.#hint = { primary, term, voters, learners, configIndex, configTerm, heardAtMs }
  }
}
