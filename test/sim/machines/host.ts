import { currentActor } from '#http/core/auth/actor.ts'
import { currentTrace } from '#http/core/server/trace.ts'
import type { Limits } from '#node/core/log/limits.ts'
import type { ClusterNode } from '#node/core/node.ts'
import { openStores } from '#node/core/state/databases.ts'
import type { SerializedStores } from '#node/core/state/storage.ts'
import { SoukNode, type NodeOptions } from '#node/node.ts'
import type { SmtpClient } from '#node/shop/mail/port.ts'
import { featureParts } from '#server/features.ts'
import { application } from '#server/modules.ts'
import type { OpenedStores } from '#test/fixtures/stores.ts'
import type { Logger } from '#util/clock.ts'
import { StaleDataError } from '#util/errors.ts'
import { createIncarnationId, type IncarnationId, type MemberId, type NodeName } from '#util/ids.ts'
import type { NodeConfig } from '#util/node-config.ts'
import { quickHasher } from './crypto.ts'
import { FaultyDisk, type DiskHooks, type FlushedStores } from './disk.ts'
import { FlushTimes } from './flush-times.ts'
import { composePlainMail } from './mail-server.ts'
import { MemoryCacheStorage } from './memory-cache-storage.ts'
import { MemoryImageStorage } from './memory-image-storage.ts'
import { SimKeyring, type SimNetwork } from './network.ts'
import type { SeededRandom } from './random.ts'
import { GuardedClock, type SimClock } from './scheduler.ts'

/** The events that a host reports to its cluster. */
export type HostEvents = Omit<DiskHooks, 'killed' | 'failed'> & {
  /** The process exited after an I/O error. */
  diskFailed: () => void
  /** The process exited because its data directory is stale. */
  superseded: (reason: string) => void
  /** A power cut dropped the unsynced writes. */
  lostPower: () => void
  /** The disk was replaced by an empty one. */
  wiped: () => void
  /** The node threw an uncaught exception or reported a fatal error, which is a bug. */
  failed: (error: unknown) => void
  started: (incarnation: SimIncarnation) => void
  logged: (level: 'debug' | 'info' | 'warn' | 'error', data: object, message: string) => void
}

export type HostOptions = {
  /** The keys of the cluster secret. */
  keys: readonly string[]
  name: string
  nodeConfig: NodeConfig
  limits: Limits
  catalogVersionsMax: number
  /** The largest drift of a process's monotonic clock: 0.05 is 5% fast or slow. */
  drift: number
  /** Makes fsync instantaneous. */
  flushesAtOnce: boolean
  network: SimNetwork
  random: SeededRandom
  events: HostEvents
}

/** A node whose types include the optional modules, so that tests reach their services by name. */
type FullNode = Omit<SoukNode, 'api' | 'parts'> & {
  readonly api: SoukNode['api'] & ClusterNode<typeof application.modules>['services']
  readonly parts: ClusterNode<typeof application.modules>['parts']
}

const diskSizeBytes = 1_000_000_000

/** One run of a node's process, from start to exit. */
export class SimIncarnation {
  readonly clock: SimClock
  readonly stores: OpenedStores
  readonly disk: FaultyDisk
  readonly replica: FullNode
  readonly #exitListeners = new Set<() => void>()
  alive = true

  constructor(parts: { clock: SimClock; stores: OpenedStores; disk: FaultyDisk; replica: FullNode }) {
    this.clock = parts.clock
    this.stores = parts.stores
    this.disk = parts.disk
    this.replica = parts.replica
  }

  get api(): FullNode['api'] {
    return this.replica.api
  }

  /** Calls `listener` when the process exits. Returns a function that unsubscribes. */
  onEnd(listener: () => void): () => void {
    this.#exitListeners.add(listener)
    return () => this.#exitListeners.delete(listener)
  }

  end(): void {
    this.alive = false
    for (const listener of this.#exitListeners) listener()
    this.#exitListeners.clear()
  }
}

/** A simulated machine: a disk that outlives crashes, and at most one running process. */
export class Host {
  readonly name: NodeName
  nodeConfig: NodeConfig
  readonly #options: HostOptions
  #images: Partial<SerializedStores> = {}
  /** The stores of the last process, which hold the disk's contents while the host is down. */
  #lastStores: OpenedStores | null = null
  #flushed: FlushedStores = new Map()
  images = new MemoryImageStorage()
  readonly caches = new MemoryCacheStorage()
  incarnation: SimIncarnation | null = null
  starts = 0
  /** Whether the host was removed and shut down. */
  isRetired = false
  /** Whether an operator has requested its removal. */
  isRemoved = false
  /** The keys in its secret file. */
  keys: readonly string[]
  /** The keyring of the running process. */
  #keyring = new SimKeyring()
  /** Whether its disk was rolled back to an earlier copy. */
  isRolledBack = false
  /** Whether a log entry on its disk was ever damaged. */
  hasDamagedLog = false
  /** Renders its emails. A test node replaces it with its HTTP app's. */
  composeMail = composePlainMail
  /** Names the shop and its owners in alerts. A test node replaces it with its HTTP app's. */
  readShopProfile: NodeOptions['readShopProfile'] = () => ({
    name: 'Shop',
    url: 'https://shop.test',
    owners: [],
  })
  /** `--alert-after`, from the next start on. */
  alertAfterMs = 300_000
  heartbeatUrl: string | null = null
  /** The ports for payments, HTTPS, DNS, shared settings and extensions, from the next start on. */
  ports: Pick<NodeOptions, 'gatewayPorts' | 'https' | 'dns' | 'readSharedSettings' | 'extensionCode'> = {}
  /** The modules that it runs, from the next start on. */
  application = application
  /** `--machine-id`, from the next start on. */
  machineId: string | null
  /** The version that it reports, from the next start on. */
  release = '1.0.0'
  /** Turns a process into another release before it starts, by changing its rules. */
  install: ((stores: OpenedStores) => void) | null = null
  /** The time between building a node and starting it, as on a cold disk. */
  startDelayMs = 0
  /** The CPU load that it reports. */
  loadPercent = 5
  /** The time that each fsync takes in addition, also after a restart. */
  diskThrottleMs = 0
  /** The share of its disk that it reports as free. */
  freeDiskShare = 0.5
  /** How many disks it has had. It determines the member id, so a clone must take the original's number. */
  diskCount = 1
  /** Whether a graceful stop is in progress. A start requested meanwhile is deferred until it ends. */
  #stopping = false
  #startsAgain = false
  /** The wall clock's skew, which persists across restarts. */
  #clockAheadMs = 0

  constructor(options: HostOptions) {
    this.#options = options
    this.nodeConfig = options.nodeConfig
    this.name = options.nodeConfig.node
    this.keys = options.keys
    this.machineId = `machine of ${this.name}`
  }

  /** The member id, which changes when the disk is wiped. */
  get id(): MemberId {
    return this.#idOfDisk(this.diskCount)
  }

  /** Every member id that this host has had. */
  get ids(): MemberId[] {
    return Array.from({ length: this.diskCount }, (_, index) => this.#idOfDisk(index + 1))
  }

  #idOfDisk(number: number): MemberId {
    return (number === 1 ? `${this.name}peer` : `${this.name}peer${number}`) as MemberId
  }

  get isUp(): boolean {
    return this.incarnation !== null
  }

  /** The running process. Throws if the host is down. */
  get running(): SimIncarnation {
    if (this.incarnation === null) throw new Error(`${this.name} is down`)
    return this.incarnation
  }

  get api(): FullNode['api'] {
    return this.running.replica.api
  }

  /** The internal services of the running node. */
  get parts(): FullNode['parts'] {
    return this.running.replica.parts
  }

  get isPaused(): boolean {
    return this.incarnation?.clock.paused ?? false
  }

  /** Starts a process on the disk's current contents, or returns the running one. */
  start(): SimIncarnation {
    if (this.incarnation !== null) {
      this.#startsAgain = this.#stopping
      return this.incarnation
    }
    const { network, random, events, limits, drift, catalogVersionsMax } = this.#options
    this.starts += 1
    const processRandom = random.fork(`life ${this.starts}`)
    const rate = processRandom.between(1 - drift, 1 + drift)
    const wallOffsetMs = processRandom.between(-2_000, 2_000) + this.#clockAheadMs
    const clock = new GuardedClock(network.scheduler, { rate, wallOffsetMs }, (error) =>
      this.#failed(clock, error),
    )
    const stores = this.#open(createIncarnationId(processRandom.fork('id').bytes(16)))
    this.install?.(stores)
    const hooks = {
      ...events,
      killed: (how: { dark: boolean }) => this.kill(how),
      failed: () => {
        this.kill()
        events.diskFailed()
      },
    }
    const flushTimes = this.#options.flushesAtOnce ? null : new FlushTimes(processRandom.fork('flushes'))
    const disk = new FaultyDisk(stores, hooks, {
      catalogVersionsMax,
      clock,
      flushTimes,
      throttleMs: () => this.diskThrottleMs,
      flushed: this.#flushed,
    })
    const logger = this.#logger(clock)
    this.#keyring = new SimKeyring(this.keys)
    const transport = network.transport({
      id: this.id,
      p2p: this.nodeConfig.p2p,
      clock,
      random: processRandom.fork('transport'),
      signer: this.#keyring,
      logger,
    })
    const smtp: SmtpClient = {
      get connectionsMax() {
        return network.mailServer.connectionsMax
      },
      send: (mail) => network.sendMail(mail, clock),
    }
    const replica = new SoukNode(this.application, {
      nodeConfig: this.nodeConfig,
      release: this.release,
      machineId: this.machineId,
      clock,
      random: processRandom.fork('replica'),
      transport,
      stores: disk.stores,
      imageStorage: this.images,
      cacheStorage: this.caches,
      hasher: quickHasher,
      logger,
      loadPercent: () => this.loadPercent,
      cpuTimeMs: () => (clock.monotonicMs() * this.loadPercent) / 100,
      diskSpace: () => ({
        freeBytes: disk.isFull ? 0 : diskSizeBytes * this.freeDiskShare,
        sizeBytes: diskSizeBytes,
      }),
      post: (request) => network.post(request, clock),
      checkUrl: async (url) => network.refusedUrls.get(url) ?? null,
      download: (url) => network.imageHosts.download(url, clock),
      ...this.ports,
      resizeImage: (bytes) => network.imageHosts.resize(bytes),
      serializeEvent: (event): object =>
        featureParts.events.serialize(event, replica.api.catalog.currency(), null),
      smtp: () => (network.hasSmtp(this.name) ? smtp : null),
      mailedEvents: featureParts.mailedEvents,
      composeMail: (...request) => this.composeMail(...request),
      alertAfterMs: this.alertAfterMs,
      heartbeatUrl: () => this.heartbeatUrl,
      readShopProfile: () => this.readShopProfile(),
      signer: this.#keyring,
      currentTrace,
      currentActor,
      onFatal: (error) => this.#fatal(clock, error),
      limits,
      continuous: network.connectBucket(this.name, clock),
    }) as unknown as FullNode
    const incarnation = new SimIncarnation({ clock, stores, disk, replica })
    this.incarnation = incarnation
    events.started(incarnation)
    const start = () => void replica.start().catch((error: unknown) => this.#failed(clock, error))
    if (this.startDelayMs === 0) start()
    else clock.timer(this.startDelayMs, start)
    return incarnation
  }

  /** Replaces the secret file. A running process reloads it at once, as on SIGHUP. */
  changeKeys(keys: readonly string[]): void {
    this.keys = keys
    if (this.isUp) this.#keyring.setKeys(keys)
  }

  /** Sets the wall clock's skew. 0 is the correct time. */
  setClock(aheadMs: number): void {
    this.incarnation?.clock.jumpWall(aheadMs - this.#clockAheadMs)
    this.#clockAheadMs = aheadMs
  }

  /**
   * Kills the process, like `kill -9`. With `dark` the machine loses power: unsynced writes are lost and its
   * address stops responding.
   */
  kill(options: { dark?: boolean } = {}): void {
    const incarnation = this.incarnation
    if (incarnation === null) return
    this.incarnation = null
    this.#stopping = false
    this.#lastStores = incarnation.stores
    this.#flushed = incarnation.disk.flushed
    incarnation.disk.freeze()
    this.#options.network.crash(this.id, options)
    incarnation.replica.crash()
    if (options.dark === true) {
      this.#lastStores = incarnation.disk.losePower()
      this.#options.events.lostPower()
    }
    incarnation.end()
    // Read from the disk, because the process may have been killed before it reported the stale directory.
    const sql = 'SELECT stale_reason AS reason FROM node'
    const reason = incarnation.stores.connections.log.one<{ reason: string | null }>(sql)?.reason ?? null
    if (reason !== null) this.#options.events.superseded(reason)
  }

  /** Returns a copy of the disk, whether or not the process is running. */
  image(): SerializedStores {
    return this.stores.serialize()
  }

  /** Rolls the disk back to an earlier copy, an operator error that nodes must detect. */
  restore(images: SerializedStores): void {
    this.#lastStores?.close()
    this.#lastStores = null
    this.#images = images
    this.#flushed = new Map()
    this.isRolledBack = true
    this.#options.events.wiped()
  }

  /** Stops the process gracefully. */
  async stop(): Promise<void> {
    const incarnation = this.incarnation
    if (incarnation === null) return
    this.#stopping = true
    this.#startsAgain = false
    try {
      await incarnation.replica.stop()
    } catch (error) {
      // An error is expected if the process was killed during the stop.
      if (incarnation.alive) this.#options.events.failed(error)
    }
    if (this.incarnation !== incarnation) return
    this.kill()
    if (this.#startsAgain) this.start()
  }

  get hasData(): boolean {
    return this.incarnation !== null || this.#lastStores !== null
  }

  /** The stores of the running process, or of the last one. */
  get stores(): OpenedStores {
    const stores = this.incarnation?.stores ?? this.#lastStores
    if (stores === null) throw new Error(`${this.name} has no data yet`)
    return stores
  }

  /** Replaces the disk with an empty one. The next process joins as a new member. */
  wipe(join: readonly string[]): void {
    this.kill()
    this.#lastStores?.close()
    this.#lastStores = null
    this.#images = {}
    this.#flushed = new Map()
    this.images = new MemoryImageStorage()
    this.caches.files.clear()
    this.diskCount += 1
    this.isRemoved = false
    this.nodeConfig = { ...this.nodeConfig, join }
    this.isRolledBack = false
    this.#options.events.wiped()
  }

  /** Kills the process and frees the databases. */
  close(): void {
    this.kill()
    this.#lastStores?.close()
    this.#lastStores = null
  }

  #open(incarnation: IncarnationId): OpenedStores {
    if (this.#lastStores !== null) {
      this.#images = this.#lastStores.serialize()
      this.#lastStores.close()
      this.#lastStores = null
    }
    return openStores(
      { memory: this.#images },
      {
        application: this.application,
        createIdentity: () => ({ memberId: this.id, privateKey: new Uint8Array([1]) }),
        createIncarnationId: () => incarnation,
      },
    )
  }

  #fatal(clock: SimClock, error: unknown): void {
    if (error instanceof StaleDataError) this.kill()
    else this.#failed(clock, error)
  }

  #failed(clock: SimClock, error: unknown): void {
    if (!clock.isStopped) this.#options.events.failed(error)
  }

  #logger(clock: SimClock): Logger {
    const { events } = this.#options
    const at =
      (level: 'debug' | 'info' | 'warn' | 'error') =>
      (data: object, message: string): void => {
        if (!clock.isStopped) events.logged(level, data, message)
      }
    return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') }
  }
}
