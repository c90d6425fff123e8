import type { Environment } from '../kit/environment.ts'
import type { Announcer } from '../cluster/announcements.ts'
import type { Draining } from '../cluster/draining.ts'
import type { Voting } from '../cluster/primary.ts'
import type { Readiness } from '../cluster/readiness.ts'
import type { Replication } from '../cluster/replication.ts'
import type { Members } from '../cluster/members.ts'
import type { Presence } from '../cluster/presence.ts'
import type { Peers } from '../network/peers.ts'
import type { CatalogRows } from './rows.ts'
import { CatalogDivergence, applyVersion, decideFeed } from './versions-rule.ts'
import { Watermark } from '../kit/waits.ts'
import { isFault } from '../kit/faults.ts'
import { Lag } from '../kit/lag.ts'
import { Signal } from '../kit/signal.ts'
import { RecentMax } from '../kit/recent-max.ts'
import type { CatalogVersion, Digest, MemberId } from '../kit/ids.ts'
import type { CatalogVersionRecord } from './product.ts'
import type { GossipVerdict } from '../network/messages.ts'
import { versionsPerPullMax } from './messages.ts'
import type { CatalogState } from './versions-table.ts'
import type { Transport } from '../network/port.ts'
import { CatalogAudit } from './audit.ts'
import type { Consensus } from '../log/driver.ts'
import type { Applied } from '../log/commands.ts'

/** At most this much comes with one pull. The next one goes on from there. */
const pullSizeBytesMax = 2 * 1024 * 1024
const pullTimeoutMs = 5_000
const pullRetryDelayMs = 150
/** Pause between an announcement and a pull. The broadcast may be on its way, and is cheaper. */
const announcedDelayMs = 60
/** Members announce their version every second or two, so an older announcement counts no more. */
const heardLifeMs = 10_000
/** A catalog that lacks a version for longer is behind. Under steady changes every node lacks the newest for a moment. */
const behindAfterMs = 2_000
/** Digests heard for versions that the log has not brought yet, to be compared then. */
const heardDigestsMax = 256

export type CatalogFeedOptions = Environment & {
  transport: Pick<Transport, 'publish'>
  peers: Pick<Peers, 'answer' | 'ask' | 'hear'>
  shop: CatalogRows
  members: Pick<Members, 'get' | 'heard' | 'isRemoved' | 'list'>
  presence: Pick<Presence, 'alive' | 'get' | 'heard' | 'says'>
  voting: Pick<Voting, 'followsLog' | 'primary' | 'voters'>
  consensus: Pick<Consensus, 'applied' | 'haltDiverged' | 'isPrimary'>
  announcer: Pick<Announcer, 'heard' | 'soon'>
  readiness: Readiness
  replication: Pick<Replication, 'register'>
  draining: Pick<Draining, 'because'>
  snapshots: {
    /** True while a copy that replaces this catalog is on its way. Nothing is applied until then. */
    holdsCatalog(): boolean
    /** `isRight` may refuse the state that is offered. */
    pullCatalog(from: MemberId, isRight?: (offer: CatalogState) => Promise<boolean>): Promise<void>
  }
  /** Ends this node, because its store failed. */
  fatal: (error: unknown) => void
}

/** Keeps this node's catalog at the newest version, from the log or from the broadcast. */
export class CatalogFeed {
  readonly #options: CatalogFeedOptions
  readonly audit: CatalogAudit
  readonly #heardDigests = new Map<CatalogVersion, Digest>()
  readonly version: Watermark
  /** This node's catalog has another version or digest. */
  readonly changed = new Signal()
  #state: CatalogState
  readonly #heard: RecentMax
  #lacking: { readonly version: CatalogVersion; readonly sinceMs: number } | null = null
  #pulling = false
  #isPullDue = false

  constructor(options: CatalogFeedOptions) {
    this.#options = options
    this.version = new Watermark(options.clock, () => this.#state.version)
    this.#state = options.shop.versions.current()
    this.#heard = new RecentMax(heardLifeMs, () => options.clock.monotonicMs())
    this.audit = new CatalogAudit({
      ...options,
      state: () => this.#state,
      source: () => this.#source('same'),
    })
    options.consensus.applied.on((batch) => this.#applied(batch))
    options.shop.replaced.on(() => this.refresh())
    options.announcer.heard.on((said) => this.noticeVersion(said.catalogVersion, said.catalogDigest))
    options.presence.heard.on((said) => this.noticeVersion(said.catalogVersion, said.catalogDigest))
    options.members.heard.on((said) => this.noticeVersion(said.catalogVersion))
    options.presence.says(() => ({
      catalogVersion: this.#state.version,
      catalogDigest: this.#state.digest,
    }))
    options.readiness.add(() => this.audit.problem())
    options.readiness.add(() => {
      const highest = this.highestHeard()
      return this.#state.version < highest ? `at catalog version ${this.#state.version} of ${highest}` : null
    })
    options.draining.because(() => (this.#isBehind() ? 'behind' : null))
    const lag = new Lag(options.clock)
    options.replication.register('catalog', {
      backlog: () => lag.measure(this.#state.version, this.highestHeard()),
    })
    options.peers.hear('catalog', (record, from) => this.#hear(record, from))
    options.peers.answer({
      'catalog-pull': async (_from, { afterVersion, sizeBytesMax }) => {
        const versions = options.shop.versions.after(afterVersion, sizeBytesMax)
        const page = (versions ?? []).slice(0, versionsPerPullMax)
        return { versions: page, ...this.#state, tooOld: versions === null }
      },
    })
  }

  start(): void {
    this.audit.start()
  }

  /** This node's version and digest, as in `shop.db`. */
  state(): CatalogState {
    return this.#state
  }

  highestHeard(): CatalogVersion {
    return Math.max(this.#heard.value, this.#state.version)
  }

  /** After applying, or after a snapshot replaced the tables. */
  refresh(): void {
    const state = this.#options.shop.versions.current()
    if (state.version === this.#state.version && state.digest === this.#state.digest) return
    this.#state = state
    this.version.moved()
    this.changed.tell()
  }

  /** The log brought versions. The primary broadcasts them, and all voters compare them with the broadcast. */
  #applied(batch: readonly Applied[]): void {
    let changed = false
    for (const { outcome } of batch) {
      const record = outcome?.version
      if (record === undefined) continue
      changed = true
      this.#options.counters.add('catalog_versions_applied_total')
      this.#compare(record.version, record.digest)
      if (this.#options.consensus.isPrimary()) {
        this.#options.counters.add('catalog_broadcasts_total')
        this.#options.transport.publish('catalog', record)
        // A member that has only just connected may not be subscribed yet. The announcement makes it pull.
        this.#options.announcer.soon()
      }
    }
    if (changed) this.refresh()
  }

  #compare(version: CatalogVersion, digest: Digest): void {
    const heard = this.#heardDigests.get(version)
    this.#heardDigests.delete(version)
    if (heard !== undefined && heard !== digest) this.#diverged(version, 'a broadcast')
  }

  #diverged(version: CatalogVersion, against: string): void {
    this.#options.counters.add('catalog_divergences_total')
    this.#options.logger.error({ version, against }, 'the catalog digest does not agree')
  }

  /** Takes a broadcast version. Gossipsub punishes a peer for `reject`, so an honest forwarder never gets that verdict. */
  #hear(record: CatalogVersionRecord, from: MemberId): GossipVerdict {
    const { members } = this.#options
    if (members.isRemoved(from)) return 'reject'
    if (members.get(from) === null) return 'ignore'
    this.#heard.say(record.version)
    const feed = this.#options.voting.followsLog() ? 'log' : 'broadcast'
    const decision = decideFeed({ own: this.#state, feed, record })
    switch (decision) {
      case 'apply':
        return !this.#options.snapshots.holdsCatalog() && this.#apply(record) ? 'accept' : 'ignore'
      case 'agrees':
        return 'accept'
      case 'stale':
        return 'ignore'
      case 'gap':
        return this.#gap(record, feed)
      case 'diverged':
        this.#diverged(record.version, `a broadcast from ${from}`)
        if (feed === 'broadcast') this.audit.suspect()
        return 'ignore'
    }
  }

  #gap(record: CatalogVersionRecord, feed: 'log' | 'broadcast'): GossipVerdict {
    if (feed === 'broadcast') {
      this.#pullSoon(0)
      return 'ignore'
    }
    // The log brings this version, and it is compared then. Others may need the broadcast, so it is passed on.
    this.#heardDigests.set(record.version, record.digest)
    if (this.#heardDigests.size > heardDigestsMax) {
      const oldest = this.#heardDigests.keys().next().value
      if (oldest !== undefined) this.#heardDigests.delete(oldest)
    }
    return 'accept'
  }

  /** A member announced the version that it has, and its digest. */
  noticeVersion(version: CatalogVersion, digest?: string): void {
    this.#heard.say(version)
    if (version === this.#state.version && digest !== undefined && digest !== this.#state.digest)
      this.audit.suspect()
    if (version > this.#state.version && !this.#options.voting.followsLog()) this.#pullSoon(announcedDelayMs)
  }

  #isBehind(): boolean {
    const nowMs = this.#options.clock.monotonicMs()
    const [own, highest] = [this.#state.version, this.highestHeard()]
    if (own >= highest) this.#lacking = null
    else if (this.#lacking === null || own >= this.#lacking.version)
      this.#lacking = { version: highest, sinceMs: nowMs }
    return this.#lacking !== null && nowMs - this.#lacking.sinceMs > behindAfterMs
  }

  #apply(record: CatalogVersionRecord): boolean {
    try {
      // The voters have it on disk.
      this.#options.shop.transaction((tables) => applyVersion(tables, record), { isFlushed: false })
    } catch (error) {
      if (error instanceof CatalogDivergence) {
        this.#diverged(record.version, error.message)
        this.audit.suspect()
      } else if (isFault(error)) {
        // The disk is full. Nothing was changed, and the next announcement causes another attempt.
        this.#options.logger.error(
          { version: record.version, reason: error.message },
          'a catalog version could not be stored',
        )
      } else {
        this.#options.fatal(error)
      }
      return false
    }
    this.#options.counters.add('catalog_versions_applied_total')
    this.refresh()
    return true
  }

  #pullSoon(delayMs: number): void {
    if (this.#pulling || this.#isPullDue) return
    this.#isPullDue = true
    this.#options.clock.timer(delayMs, () => {
      this.#isPullDue = false
      this.#pull()
    })
  }

  #pull(): void {
    if (this.#pulling || this.#options.voting.followsLog()) return
    if (this.highestHeard() <= this.#state.version) return
    const source = this.#options.snapshots.holdsCatalog() ? null : this.#source()
    if (source === null) {
      this.#pullSoon(pullRetryDelayMs)
      return
    }
    this.#pulling = true
    this.#pullFrom(source)
      .catch((error: unknown) => {
        this.#options.logger.debug(
          { source, reason: String(error) },
          'a catalog pull failed; another member is asked',
        )
      })
      .finally(() => {
        this.#pulling = false
        if (this.highestHeard() > this.#state.version) {
          this.#pullSoon(pullRetryDelayMs * (0.5 + this.#options.random.next()))
        }
      })
  }

  /** Pulls until this node has every version of `source`. */
  async #pullFrom(source: MemberId): Promise<void> {
    const { peers, counters } = this.#options
    for (;;) {
      counters.add('catalog_pulls_total')
      const afterVersion = this.#state.version
      const request = { kind: 'catalog-pull', afterVersion, sizeBytesMax: pullSizeBytesMax } as const
      const answer = await peers.ask(source, request, { timeoutMs: pullTimeoutMs, lane: 'bulk' })
      if (
        this.#options.clock.isStopped ||
        this.#options.voting.followsLog() ||
        this.#options.snapshots.holdsCatalog()
      )
        return
      if (answer.tooOld) {
        await this.#options.snapshots.pullCatalog(source)
        // Only this member has retained the versions that followed its snapshot.
        if (this.#state.version > afterVersion) continue
        return
      }
      for (const record of answer.versions) {
        const decision = decideFeed({ own: this.#state, feed: 'broadcast', record })
        if (decision === 'stale') continue
        if (decision === 'diverged') {
          this.#diverged(record.version, `a pull from ${source}`)
          this.audit.suspect()
          return
        }
        if (decision !== 'apply' || !this.#apply(record)) return
      }
      if (this.#state.version === afterVersion || this.#state.version >= answer.version) return
    }
  }

  /** A random live member that has more, or as much. The primary is asked only when there is no other. */
  #source(wanted: 'more' | 'same' = 'more'): MemberId | null {
    const { members, presence, selfId } = this.#options
    const primary = this.#options.voting.primary()?.id ?? null
    const least = this.#state.version + (wanted === 'more' ? 1 : 0)
    const ahead = members
      .list()
      .map((member) => member.id)
      .filter((id) => id !== selfId && presence.alive(id))
      .filter((id) => id === primary || (presence.get(id)?.catalogVersion ?? 0) >= least)
    const others = ahead.filter((id) => id !== primary)
    const candidates = others.length > 0 ? others : ahead
    return candidates[Math.floor(this.#options.random.next() * candidates.length)] ?? null
  }
}
