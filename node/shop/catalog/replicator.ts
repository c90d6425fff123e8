import type { Core } from '#node/core/core.ts'
import type { CatalogState } from '#node/core/log/catalog-versions.ts'
import type { AppliedEntry } from '#node/core/log/commands.ts'
import { collectEffects } from '#node/core/module.ts'
import type { GossipVerdict } from '#node/core/network/messages.ts'
import { isDiskFull } from '#node/core/sqlite/disk-full.ts'
import { Emitter } from '#util/emitter.ts'
import { isSoukError } from '#util/errors.ts'
import type { CatalogVersion, MemberId } from '#util/ids.ts'
import { LagTracker } from '#util/lag.ts'
import { Watermark, pause, yieldToEventLoop } from '#util/timing.ts'
import { CatalogDivergenceError, applyVersion, classifyVersion } from './apply-broadcast.ts'
import { versionCreated } from './apply.ts'
import { catalogPullRpc, catalogTopic, versionsPerPullMax } from './messages.ts'
import type { CatalogVersionRecord } from './product.ts'
import { RecentMax } from './recent-max.ts'
import type { CatalogRows } from './rows.ts'

/**
 * Maximum total size of the catalog versions in one pull response, unless it has only one version. The
 * response is applied without yielding to the event loop, so it is limited to about 200 products.
 */
const pullSizeBytesMax = 128 * 1024
/**
 * If a node has no catalog yet and the retained versions are larger than this, it gets a snapshot instead of
 * replaying them. Worker threads install a snapshot, whereas replaying 100,000 products occupies the event
 * loop for half a minute.
 */
export const replayedSizeBytesMax = 4 * 1024 * 1024
const pullOptions = { timeoutMs: 5_000, lane: 'bulk' } as const
const pullRetryDelayMs = 150
/**
 * Delay before retrying a snapshot that failed for lack of disk space. It is long, because each attempt
 * briefly fills the disk again.
 */
const fullDiskRetryDelayMs = 5_000
/**
 * How long to wait before pulling a catalog version that a peer says it has. Its broadcast may still be in
 * flight, which makes the pull unnecessary.
 */
const announcedDelayMs = 60
/**
 * How long a catalog version that a peer reported counts toward the highest known version. Peers repeat their
 * reports every one or two seconds.
 */
const announcementTtlMs = 10_000
/**
 * How long the local catalog may lag before this node reports it as behind. Brief lags are normal under
 * writes.
 */
const behindAfterMs = 2_000
/**
 * If the catalog has at most this many versions, a new node pulls it immediately instead of waiting for a
 * full snapshot, because that costs little.
 */
const smallCatalogVersionsMax = 10
/** How long a new node waits for a full snapshot before it gives up and pulls the catalog separately. */
export const fullSnapshotWaitMsMax = 60_000

/**
 * Keeps the local catalog up to date. Voters and learners get catalog versions from the replicated log. Other
 * members get them from the primary's broadcasts, and fetch (pull) missed versions from a peer.
 */
export class CatalogReplicator {
  readonly #options: Core<CatalogRows>
  readonly version: Watermark
  /** Emitted when the local catalog's version or digest changes. */
  readonly changed = new Emitter()
  #state: CatalogState
  readonly #announcedVersion: RecentMax
  #lag: { readonly version: CatalogVersion; readonly sinceMs: number } | null = null
  /** True while a pull is scheduled or running. */
  #isPulling = false
  /**
   * Set once a snapshot has failed for lack of disk space. From then on, `#pickSource` no longer avoids the
   * primary.
   */
  #hasMetFullDisk = false
  #waitingSinceMs: number | null = null

  constructor(options: Core<CatalogRows>) {
    this.#options = options
    this.version = new Watermark(options.clock, () => this.#state.version)
    this.#state = options.shop.versions.current()
    this.#announcedVersion = new RecentMax(announcementTtlMs, () => options.clock.monotonicMs())
    options.raftDriver.applied.on((batch) => this.#onApplied(batch))
    options.shop.replaced.on(() => this.refresh())
    for (const { received } of [options.announcer, options.failureDetector, options.members])
      received.on((message) => this.#observeVersion(message.catalogVersion))
    options.failureDetector.report(() => ({
      catalogVersion: this.#state.version,
      catalogDigest: this.#state.digest,
    }))
    options.readiness.add(() => {
      const highest = this.highestKnownVersion()
      return this.#state.version < highest ? `at catalog version ${this.#state.version} of ${highest}` : null
    })
    options.draining.addReason(() => (this.#isBehind() ? 'behind' : null))
    const lag = new LagTracker(options.clock)
    const data = { kind: 'catalog', label: 'the catalog', handOff: 'log' } as const
    options.replication.register(data, {
      backlog: () => lag.measure(this.#state.version, this.highestKnownVersion()),
    })
    options.rpc.subscribe(catalogTopic, (record, from) => this.#onBroadcast(record, from))
    options.rpc.handle(catalogPullRpc, async (_from, { afterVersion, sizeBytesMax }) => {
      const table = options.shop.versions
      const needsSnapshot = afterVersion === 0 && table.sizeBytes() > replayedSizeBytesMax
      const versions = needsSnapshot ? null : table.after<CatalogVersionRecord>(afterVersion, sizeBytesMax)
      const page = (versions ?? []).slice(0, versionsPerPullMax)
      return { versions: page, ...this.#state, tooOld: versions === null }
    })
  }

  /** Returns the version and digest of the local catalog. */
  state(): CatalogState {
    return this.#state
  }

  highestKnownVersion(): CatalogVersion {
    return Math.max(this.#announcedVersion.value, this.#state.version)
  }

  /** Reloads the version and digest from storage, after a version was applied or a snapshot was installed. */
  refresh(): void {
    const state = this.#options.shop.versions.current()
    if (state.version === this.#state.version && state.digest === this.#state.digest) return
    this.#state = state
    this.version.notify()
    this.changed.emit()
  }

  /** Counts the catalog versions that the log has delivered. On the primary, broadcasts them. */
  #onApplied(batch: readonly AppliedEntry[]): void {
    let changed = false
    for (const { version } of collectEffects(batch, versionCreated)) {
      changed = true
      this.#options.metrics.add('catalog_versions_applied_total')
      if (this.#options.raftDriver.raft.role === 'primary' && this.#options.members.list().length > 1) {
        this.#options.metrics.add('catalog_broadcasts_total')
        for (const record of this.#options.shop.versions.after<CatalogVersionRecord>(version - 1, 1) ?? [])
          this.#options.rpc.publish(catalogTopic, record)
        // A newly connected member may miss the broadcast, so also announce the version number. The member
        // then fetches the version itself.
        this.#options.announcer.announceSoon()
      }
    }
    if (changed) this.refresh()
  }

  #reportDivergence(version: CatalogVersion, against: string): void {
    this.#options.metrics.add('catalog_divergences_total')
    this.#options.logger.error(
      { version, against },
      'catalog digest mismatch: this node’s catalog or the received version is corrupt',
    )
  }

  /**
   * Handles a broadcast catalog version. Returns `reject` only if the sender was removed from the cluster,
   * because gossipsub penalizes the sender of a rejected message.
   */
  #onBroadcast(record: CatalogVersionRecord, from: MemberId): GossipVerdict {
    const { members, primaryTracker, snapshots } = this.#options
    if (members.isRemoved(from)) return 'reject'
    if (members.get(from) === null) return 'ignore'
    this.#announcedVersion.observe(record.version)
    const feed = primaryTracker.followsLog() ? 'log' : 'broadcast'
    const action = classifyVersion({ own: this.#state, feed, record })
    switch (action) {
      case 'apply':
        return !snapshots.holdsCatalog() && this.#apply(record, 'broadcast') ? 'accept' : 'ignore'
      case 'agrees':
        return 'accept'
      case 'stale':
        return 'ignore'
      case 'gap':
        // A node that follows the log will get this version from the log, so it need not pull. Accept the
        // broadcast, so that gossipsub still forwards it to other nodes.
        if (feed === 'log') return 'accept'
        this.#schedulePull(0)
        return 'ignore'
      case 'diverged':
        this.#reportDivergence(record.version, `a broadcast from ${from}`)
        return 'ignore'
    }
  }

  /** Handles a version that a peer has announced, and pulls if this node is behind. */
  #observeVersion(version: CatalogVersion): void {
    this.#announcedVersion.observe(version)
    if (version > this.#state.version && !this.#options.primaryTracker.followsLog())
      this.#schedulePull(announcedDelayMs)
  }

  #isBehind(): boolean {
    const nowMs = this.#options.clock.monotonicMs()
    const own = this.#state.version
    const highest = this.highestKnownVersion()
    if (own >= highest) this.#lag = null
    else if (this.#lag === null || own >= this.#lag.version) this.#lag = { version: highest, sinceMs: nowMs }
    return this.#lag !== null && nowMs - this.#lag.sinceMs > behindAfterMs
  }

  /**
   * Stores the next catalog version, and returns whether that succeeded.
   *
   * If a broadcast version does not match the local catalog's digest, it is dropped and later fetched from a
   * peer. If the fetched version does not match either, the local catalog is considered damaged and is
   * replaced. The scrubber (the background check for damaged data) would miss this damage, because it can't
   * compare a catalog that is stuck at an older version than the voters'.
   */
  #apply(record: CatalogVersionRecord, via: 'broadcast' | 'pull'): boolean {
    const { shop, logger, metrics, scrubber, fatal } = this.#options
    try {
      // No fsync is needed: the version is durable on the voters and can be pulled again.
      shop.transaction((tables) => applyVersion(tables, record), { isFlushed: false })
    } catch (error) {
      if (error instanceof CatalogDivergenceError) {
        this.#reportDivergence(record.version, error.message)
        if (via === 'pull') scrubber.replaceDamagedCatalog(error.message)
      } else if (isSoukError(error)) {
        // The disk is full. The transaction was rolled back, and the next announcement triggers a retry.
        logger.error({ version: record.version, reason: error.message }, 'failed to store a catalog version')
      } else fatal(error)
      return false
    }
    metrics.add('catalog_versions_applied_total')
    if (via === 'broadcast') metrics.add('catalog_broadcasts_applied_total')
    this.refresh()
    return true
  }

  #schedulePull(delayMs: number): void {
    if (this.#isPulling) return
    this.#isPulling = true
    this.#options.clock.timer(delayMs, () => {
      this.#isPulling = false
      this.#pull()
    })
  }

  #pull(): void {
    const { clock, primaryTracker, scrubber, snapshots, logger, random } = this.#options
    if (primaryTracker.followsLog() || this.highestKnownVersion() <= this.#state.version) return
    const isWaiting =
      snapshots.holdsCatalog() || scrubber.catalogDamage() !== null || this.#expectsFullSnapshot()
    const source = isWaiting ? null : this.#pickSource(this.#state.version + 1)
    if (source === null) return this.#schedulePull(pullRetryDelayMs)
    this.#isPulling = true
    this.#pullFrom(source)
      .catch(async (error: unknown) => {
        const details = { source, reason: String(error) }
        if (!isDiskFull(error)) return logger.debug(details, 'failed to pull catalog versions; retrying')
        logger.warn(details, 'no disk space for a snapshot of the catalog; retrying')
        this.#hasMetFullDisk = true
        await pause(clock, fullDiskRetryDelayMs)
      })
      .finally(() => {
        this.#isPulling = false
        if (this.highestKnownVersion() > this.#state.version)
          this.#schedulePull(pullRetryDelayMs * (0.5 + random.next()))
      })
  }

  /**
   * Returns whether this node should wait for a full snapshot instead of pulling the catalog. A new node that
   * joins a cluster with a single voter is about to get a full snapshot, which includes the catalog. Pulling
   * the catalog in parallel would slow that snapshot down, and the orders have only one copy until it is
   * installed.
   */
  #expectsFullSnapshot(): boolean {
    const { clock, members, primaryTracker, selfId } = this.#options
    if (this.#state.version > 0 || this.highestKnownVersion() <= smallCatalogVersionsMax) return false
    if (members.get(selfId)?.eligible === false || primaryTracker.voters().length > 1) return false
    this.#waitingSinceMs ??= clock.monotonicMs()
    return clock.monotonicMs() - this.#waitingSinceMs < fullSnapshotWaitMsMax
  }

  /** Pulls until this node has caught up with `source`, using a snapshot if it is too far behind. */
  async #pullFrom(source: MemberId): Promise<void> {
    const { rpc, metrics, clock, primaryTracker, snapshots } = this.#options
    for (;;) {
      metrics.add('catalog_pulls_total')
      const afterVersion = this.#state.version
      const request = { afterVersion, sizeBytesMax: pullSizeBytesMax }
      const response = await rpc.request(source, catalogPullRpc, request, pullOptions)
      await yieldToEventLoop(clock)
      if (clock.isStopped || primaryTracker.followsLog() || snapshots.holdsCatalog()) return
      if (response.tooOld) {
        await snapshots.pullCatalog(source)
        // If the snapshot advanced the catalog, pull the later versions from the same peer, which has
        // retained them.
        if (this.#state.version > afterVersion) continue
        return
      }
      for (const record of response.versions) {
        const action = classifyVersion({ own: this.#state, feed: 'broadcast', record })
        if (action === 'stale') continue
        if (action === 'agrees' || action === 'gap' || !this.#apply(record, 'pull')) return
      }
      if (this.#state.version === afterVersion || this.#state.version >= response.version) return
    }
  }

  /** Picks a random live member that has at least version `least`. The primary is the last resort. */
  #pickSource(least: CatalogVersion): MemberId | null {
    const { failureDetector, primaryTracker, random } = this.#options
    const primary = primaryTracker.primary()?.id ?? null
    const ahead = failureDetector
      .livePeers()
      .filter((id) => id === primary || (failureDetector.get(id)?.catalogVersion ?? 0) >= least)
    const others = ahead.filter((id) => id !== primary)
    const candidates = others.length > 0 && !this.#hasMetFullDisk ? others : ahead
    return candidates[Math.floor(random.next() * candidates.length)] ?? null
  }
}
