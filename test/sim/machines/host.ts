/** One simulated machine: a disk that outlives its process, and at most one life of the process at a time. */
import { hash } from 'node:crypto'
import { eventDocumentOf } from '../../../http/feed/document.ts'
import { currentTrace } from '../../../http/kit/trace.ts'
import type { ScheduleSettings } from '../../../node/backup/schedule.ts'
import { SupersededData } from '../../../node/kit/faults.ts'
import { lifeId } from '../../../node/kit/ids.ts'
import type { LifeId, MemberId, NodeName } from '../../../node/kit/ids.ts'
import { createReplica } from '../../../node/node.ts'
import type { ReplicaNode } from '../../../node/node.ts'
import type { Settings } from '../../../node/kit/settings.ts'
import { openStores } from '../../../node/state/databases.ts'
import type { OpenedStores, StoreImages } from '../../../node/state/databases.ts'
import { FaultyDisk } from './disk.ts'
import type { DiskHooks, FlushedStores } from './disk.ts'
import { FlushTimes } from './flush-times.ts'
import { PictureMemory } from './picture-memory.ts'
import { SimKeyring } from './network.ts'
import type { SimNetwork } from './network.ts'
import type { SeededRandom } from './random.ts'
import { SimClock } from './scheduler.ts'
import type { SimClockOptions } from './scheduler.ts'
import type { Logger, PasswordHasher } from '../../../node/kit/clock.ts'
import type { Bounds } from '../../../node/log/bounds.ts'

/** The events that a machine reports to its cluster. */
export type HostEvents = Omit<DiskHooks, 'killed' | 'failed'> & {
  /** The disk failed and the process ended itself because of it. */
  diskFailed: () => void
  /** The process ended because its directory must not be used any more. */
  superseded: (reason: string) => void
  /** Unflushed writes are gone. */
  lostPower: () => void
  /** The disk was replaced by an empty one. */
  wiped: () => void
  /** An exception outside of everything, or a replica that says that it can't go on: a bug. */
  failed: (error: unknown) => void
  started: (life: Life) => void
  logged: (level: 'debug' | 'info' | 'warn' | 'error', data: object, message: string) => void
}

export type HostOptions = {
  /** Of the cluster secret. */
  keys: readonly string[]
  name: string
  settings: Settings
  bounds: Bounds
  catalogVersionsMax: number
  /** How far the monotonic clock of a life may be off: 0.05 is 5 % fast or slow. */
  drift: number
  /** Its disk takes no time to flush. */
  flushesAtOnce: boolean
  network: SimNetwork
  random: SeededRandom
  events: HostEvents
}

/** A clock whose callbacks may throw: that ends the simulation, unless the process is dead anyway. */
class GuardedClock extends SimClock {
  readonly #failed: (error: unknown) => void

  constructor(network: SimNetwork, options: SimClockOptions, failed: (error: unknown) => void) {
    super(network.scheduler, options)
    this.#failed = failed
  }

  override run(callback: () => void): void {
    super.run(() => {
      try {
        callback()
      } catch (error) {
        this.#failed(error)
      }
    })
  }
}

const diskSizeBytes = 1_000_000_000

/** Passwords cost nothing here: scrypt would be nearly all of the time. */
const quickHasher: PasswordHasher = {
  hash: async (password) => `quick$${password}`,
  verify: async (password, hash) => hash === `quick$${password}`,
}

/** As production's in all but the arithmetic. */
export function signAs({ memberId }: { memberId: MemberId }, text: string): string {
  return hash('sha256', `${memberId} ${text}`)
}

/** One process: from its start to the moment it is killed. */
export class Life {
  readonly clock: SimClock
  readonly stores: OpenedStores
  readonly disk: FaultyDisk
  readonly replica: ReplicaNode
  readonly #endings = new Set<() => void>()
  alive = true

  constructor(parts: { clock: SimClock; stores: OpenedStores; disk: FaultyDisk; replica: ReplicaNode }) {
    this.clock = parts.clock
    this.stores = parts.stores
    this.disk = parts.disk
    this.replica = parts.replica
  }

  get api(): ReplicaNode['api'] {
    return this.replica.api
  }

  /** Called once when this process ends; returns a way to be left alone. */
  onEnd(listener: () => void): () => void {
    this.#endings.add(listener)
    return () => this.#endings.delete(listener)
  }

  end(): void {
    this.alive = false
    for (const listener of this.#endings) listener()
    this.#endings.clear()
  }
}

export class Host {
  readonly name: NodeName
  settings: Settings
  readonly #options: HostOptions
  #images: Partial<StoreImages> = {}
  /** The stores of the life that ended; its bytes are what is on the disk. */
  #remains: OpenedStores | null = null
  #flushed: FlushedStores = new Map()
  /** Pictures on its disk. */
  pictures = new PictureMemory()
  life: Life | null = null
  starts = 0
  /** Out of service: removed by an operator, and not set up again. */
  isRetired = false
  /** An operator asked to remove this member. */
  isRemoved = false
  /** The keys in its secret file. */
  keys: readonly string[]
  /** Of its process. */
  #keyring = new SimKeyring()
  /** Its disk was replaced by a copy of itself from earlier. */
  isOldCopy = false
  /** Back-ups that its next process takes by itself. */
  schedule: ScheduleSettings | null = null
  /** The processor load that it reports. */
  loadPercent = 5
  #disks = 1
  /** A clean stop is under way; a start that is asked for meanwhile follows it. */
  #stopping = false
  #startsAgain = false
  /** By how much the clock of this machine is wrong, whatever process runs. */
  #clockAheadMs = 0

  constructor(options: HostOptions) {
    this.#options = options
    this.settings = options.settings
    this.name = options.settings.node
    this.keys = options.keys
  }

  /** Bound to the disk. */
  get id(): MemberId {
    return this.#idOfDisk(this.#disks)
  }

  /** Of all disks that this machine ever had. */
  get ids(): MemberId[] {
    return Array.from({ length: this.#disks }, (_, index) => this.#idOfDisk(index + 1))
  }

  #idOfDisk(number: number): MemberId {
    return (number === 1 ? `${this.name}peer` : `${this.name}peer${number}`) as MemberId
  }

  get isUp(): boolean {
    return this.life !== null
  }

  /** The process that runs now. */
  get running(): Life {
    if (this.life === null) throw new Error(`${this.name} is down`)
    return this.life
  }

  get api(): ReplicaNode['api'] {
    return this.running.replica.api
  }

  /** The rooms of the node. */
  get parts(): ReplicaNode['parts'] {
    return this.running.replica.parts
  }

  get isPaused(): boolean {
    return this.life?.clock.paused ?? false
  }

  /** Starts the process on what is on the disk. */
  start(): Life {
    if (this.life !== null) {
      this.#startsAgain = this.#stopping
      return this.life
    }
    const { network, random, events, bounds, drift, catalogVersionsMax } = this.#options
    this.starts += 1
    const lifeRandom = random.fork(`life ${this.starts}`)
    const rate = lifeRandom.between(1 - drift, 1 + drift)
    const wallOffsetMs = lifeRandom.between(-2_000, 2_000) + this.#clockAheadMs
    const clock = new GuardedClock(network, { rate, wallOffsetMs }, (error) => this.#failed(clock, error))
    const stores = this.#open(lifeId(lifeRandom.fork('id').bytes(16)))
    const hooks = {
      ...events,
      killed: (how: { dark: boolean }) => this.kill(how),
      failed: () => {
        this.kill()
        events.diskFailed()
      },
    }
    const flushTimes = this.#options.flushesAtOnce ? null : new FlushTimes(lifeRandom.fork('flushes'))
    const disk = new FaultyDisk(stores, hooks, {
      catalogVersionsMax,
      clock,
      flushTimes,
      flushed: this.#flushed,
    })
    const logger = this.#logger(clock)
    this.#keyring = new SimKeyring(this.keys)
    const transport = network.transport({
      id: this.id,
      p2p: this.settings.p2p,
      clock,
      random: lifeRandom.fork('transport'),
      signer: this.#keyring,
      logger,
    })
    const replica = createReplica({
      settings: this.settings,
      clock,
      random: lifeRandom.fork('replica'),
      transport,
      stores: disk.stores,
      pictureDisk: this.pictures,
      hasher: quickHasher,
      logger,
      loadPercent: () => this.loadPercent,
      diskSpace: () => ({ freeBytes: disk.isFull ? 0 : diskSizeBytes / 2, sizeBytes: diskSizeBytes }),
      post: (request) => network.post(request, clock),
      checkUrl: async (url) => network.refusedUrls.get(url) ?? null,
      eventDocument: (event): object => eventDocumentOf(event, replica.api.catalog.currency(), null),
      isSignedBy: (member, text, signature) => signature === signAs({ memberId: member }, text),
      currentTrace,
      onFatal: (error) => this.#fatal(clock, error),
      bounds,
      schedule: this.schedule,
    })
    const life = new Life({ clock, stores, disk, replica })
    this.life = life
    events.started(life)
    replica.start().catch((error: unknown) => this.#failed(clock, error))
    return life
  }

  /** Changes the secret file. A process that runs reads it at once (SIGHUP), any other when it starts. */
  changeKeys(keys: readonly string[]): void {
    this.keys = keys
    if (this.isUp) this.#keyring.become(keys)
  }

  /** Sets the clock of this machine; 0 is the right time. */
  setClock(aheadMs: number): void {
    this.life?.clock.jumpWall(aheadMs - this.#clockAheadMs)
    this.#clockAheadMs = aheadMs
  }

  /** kill -9. `dark`: the whole machine loses its power, so nothing answers at its address. */
  kill(options: { dark?: boolean } = {}): void {
    const life = this.life
    if (life === null) return
    this.life = null
    this.#stopping = false
    this.#remains = life.stores
    this.#flushed = life.disk.flushed
    life.disk.freeze()
    this.#options.network.crash(this.id, options)
    life.replica.crash()
    if (options.dark === true) {
      this.#remains = life.disk.losePower()
      this.#options.events.lostPower()
    }
    life.end()
    // Also when it was killed before it could say so: the next start would.
    const sql = 'SELECT superseded AS reason FROM node'
    const reason = life.stores.connections.log.one<{ reason: string | null }>(sql)?.reason ?? null
    if (reason !== null) this.#options.events.superseded(reason)
  }

  /** A copy of the disk as it is now, whether the process runs or not. */
  image(): StoreImages {
    return this.stores.image()
  }

  /** Puts a copy of an earlier disk in the place of this one, as an operator must not. */
  restore(images: StoreImages): void {
    this.#remains?.close()
    this.#remains = null
    this.#images = images
    this.#flushed = new Map()
    this.isOldCopy = true
    this.#options.events.wiped()
  }

  /** A clean stop, then gone. */
  async stop(): Promise<void> {
    const life = this.life
    if (life === null) return
    this.#stopping = true
    this.#startsAgain = false
    try {
      await life.replica.stop()
    } catch (error) {
      // Killed in the middle of it: then there is nobody to say anything.
      if (life.alive) this.#options.events.failed(error)
    }
    if (this.life !== life) return
    this.kill()
    if (this.#startsAgain) this.start()
  }

  get hasData(): boolean {
    return this.life !== null || this.#remains !== null
  }

  /** The databases of the running process, or of the one that ended. */
  get stores(): OpenedStores {
    const stores = this.life?.stores ?? this.#remains
    if (stores === null) throw new Error(`${this.name} has no data yet`)
    return stores
  }

  /** The disk is lost, carts, log, identity and all; what starts here next joins as a new member. */
  wipe(join: readonly string[]): void {
    this.kill()
    this.#remains?.close()
    this.#remains = null
    this.#images = {}
    this.#flushed = new Map()
    this.pictures = new PictureMemory()
    this.#disks += 1
    this.isRemoved = false
    this.settings = { ...this.settings, join }
    this.isOldCopy = false
    this.#options.events.wiped()
  }

  /** Frees the databases; the world is over. */
  close(): void {
    this.kill()
    this.#remains?.close()
    this.#remains = null
  }

  #open(life: LifeId): OpenedStores {
    if (this.#remains !== null) {
      this.#images = this.#remains.image()
      this.#remains.close()
      this.#remains = null
    }
    return openStores(
      { memory: this.#images },
      {
        createIdentity: () => ({ memberId: this.id, privateKey: new Uint8Array([1]) }),
        drawLife: () => life,
      },
    )
  }

  #fatal(clock: SimClock, error: unknown): void {
    if (error instanceof SupersededData) this.kill()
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
