import { randomUUID } from 'node:crypto'
import { mapValues } from 'es-toolkit/object'
import { monotonicNowMs } from '#http/core/limits.ts'
import { ConcurrencyLimiter } from '#http/core/server/concurrency-limiter.ts'
import { SoukError } from '#util/errors.ts'

/**
 * The keep-alive interval of event streams. It prevents idle timeouts in proxies and detects dead clients.
 */
export const heartbeatMs = 15_000
/** How often streams revalidate their session, so that they close within a second of a logout. */
export const sessionCheckMs = 500
/**
 * The limits of open event streams per node, for each kind of client. Separate limits keep anonymous clients
 * from using up the streams of accounts and staff. A `visitor` is an anonymous client that watches cluster
 * events.
 */
export const streamsMax = { guest: 1_500, account: 1_000, visitor: 200, administrator: 100 } as const
/** The limit of open event streams per user: a few tabs on a few devices. */
const streamsPerUserMax = 16
/**
 * After a user's last event stream has closed, their recent events stay buffered for a reconnect. This is the
 * most users for whom that is done.
 */
const idleChannelsMax = 2_000
/** The most events that are buffered for a client that reconnects with Last-Event-ID. */
export const replayEventsMax = 32
/**
 * The most characters of events that are buffered per user for replay. Each cart event contains the whole
 * cart.
 */
export const replayLengthMax = 64 * 1024
/** How long a user's recent events stay buffered for replay after the user's last event stream has closed. */
export const replayLifetimeMs = 60_000
/** How many bytes may queue on a client's event stream before the node closes the stream as too slow. */
export const streamQueueSizeBytesMax = 256 * 1024

const encoder = new TextEncoder()

/** A server-sent event. A client cannot resume from an event whose `id` is null. */
export type ServerSentEvent = { readonly id: string | null; readonly event: string; readonly data: string }

function formatEvent(frame: ServerSentEvent): string {
  const id = frame.id === null ? '' : `id: ${frame.id}\n`
  return `${id}event: ${frame.event}\ndata: ${frame.data}\n\n`
}

/** A stream of server-sent events to one client, with a bounded queue. */
export class EventStream {
  readonly body: ReadableStream<Uint8Array>
  #controller: ReadableStreamDefaultController<Uint8Array> | null = null
  readonly #ended: () => void
  readonly #waiting: (() => void)[] = []

  constructor(ended: () => void) {
    this.#ended = ended
    const strategy = new ByteLengthQueuingStrategy({ highWaterMark: streamQueueSizeBytesMax })
    this.body = new ReadableStream<Uint8Array>(
      {
        start: (controller) => void (this.#controller = controller),
        pull: () => this.#wake(),
        cancel: () => this.#end(false),
      },
      strategy,
    )
  }

  send(frame: ServerSentEvent): void {
    this.#write(formatEvent(frame))
  }

  /** Sends the events as one chunk, even if together they exceed the queue limit. */
  sendAll(frames: readonly ServerSentEvent[]): void {
    if (frames.length > 0) this.#write(frames.map(formatEvent).join(''))
  }

  /** Waits until the queue has capacity (backpressure). Resolves to false if the stream has ended. */
  async waitForCapacity(): Promise<boolean> {
    while (this.#controller !== null && (this.#controller.desiredSize ?? 0) <= 0)
      await new Promise<void>((resolve) => this.#waiting.push(resolve))
    return this.#controller !== null
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve()
  }

  /** Sends an SSE comment as a keep-alive, unless the queue is full. */
  sendKeepAlive(): void {
    if ((this.#controller?.desiredSize ?? 0) > 0) this.#write(': alive\n\n')
  }

  close(): void {
    this.#end(true)
  }

  #write(text: string): void {
    const controller = this.#controller
    if (controller === null) return
    // Disconnect a client whose queue is full. When it reconnects, it catches up on the current state.
    if ((controller.desiredSize ?? 0) <= 0) return this.#end(true)
    controller.enqueue(encoder.encode(text))
  }

  #end(closing: boolean): void {
    const controller = this.#controller
    if (controller === null) return
    this.#controller = null
    if (closing) controller.close()
    this.#wake()
    this.#ended()
  }
}

/** The kind of client of a stream. Each kind has its own limit. */
export type StreamKind = keyof typeof streamsMax

/** The client of an event stream. */
export type StreamClient = {
  readonly kind: StreamKind
  readonly address: string
  /** The stream's topic: a user id, or a name such as `cluster` or `feed`. */
  readonly subject: string
  /** Polled every `sessionCheckMs`. The stream closes when it returns false. */
  readonly isAuthorized: () => boolean
}

type Slot = { readonly limiter: ConcurrencyLimiter; readonly key: string; readonly error: SoukError }

const tooMany = new SoukError('overloaded', 'too many event streams')
const tooManyPerIp = new SoukError('too-many-requests', 'too many event streams from this IP address')
const tooManyPerUser = new SoukError(
  'too-many-requests',
  `a user may have ${streamsPerUserMax} event streams`,
)

/**
 * Limits the node's event streams, sends keep-alives, and closes streams whose credentials have become
 * invalid.
 */
export class StreamRegistry {
  readonly #open = new Map<EventStream, StreamClient>()
  readonly #kinds = mapValues(streamsMax, (max) => new ConcurrencyLimiter(max))
  readonly #shoppers: ConcurrencyLimiter
  readonly #visitors: ConcurrencyLimiter
  readonly #users = new ConcurrencyLimiter(streamsPerUserMax)
  #timers: NodeJS.Timeout[] = []
  #stopped = false

  constructor(limits: { readonly streams: number; readonly visitorStreams: number }) {
    this.#shoppers = new ConcurrencyLimiter(limits.streams)
    this.#visitors = new ConcurrencyLimiter(limits.visitorStreams)
  }

  get size(): number {
    return this.#open.size
  }

  /**
   * Opens a stream. `closed` is called once, however the stream ends.
   *
   * @throws `overloaded` at the node's limit or during shutdown, `too-many-requests` at the limit of the user
   * or IP address.
   */
  open(client: StreamClient, closed: () => void): EventStream {
    if (this.#stopped) throw new SoukError('overloaded', 'the node is stopping')
    const taken = this.#acquireSlots(client)
    const stream: EventStream = new EventStream(() => {
      this.#open.delete(stream)
      for (const { limiter, key } of taken) limiter.release(key)
      if (this.#open.size === 0) this.#stopTimers()
      closed()
    })
    this.#open.set(stream, client)
    if (this.#timers.length === 0) {
      this.#timers = [
        setInterval(() => this.#sendKeepAlives(), heartbeatMs).unref(),
        setInterval(() => this.#checkSessions(), sessionCheckMs).unref(),
      ]
    }
    return stream
  }

  #sendKeepAlives(): void {
    for (const stream of this.#open.keys()) stream.sendKeepAlive()
  }

  #checkSessions(): void {
    for (const [stream, { isAuthorized }] of this.#open) if (!isAuthorized()) stream.close()
  }

  /**
   * Counts the stream against every concurrency limit that applies to its client. If one of the limits is
   * reached, it undoes the counting and throws that limit's error.
   */
  #acquireSlots(client: StreamClient): Slot[] {
    const taken: Slot[] = []
    for (const slot of this.#listSlots(client)) {
      if (!slot.limiter.tryAcquire(slot.key)) {
        for (const { limiter, key } of taken) limiter.release(key)
        throw slot.error
      }
      taken.push(slot)
    }
    return taken
  }

  #listSlots({ kind, address, subject }: StreamClient): Slot[] {
    const perKind = { limiter: this.#kinds[kind]!, key: kind, error: tooMany }
    const perIp = { key: address, error: tooManyPerIp }
    if (kind === 'administrator') return [perKind]
    if (kind === 'visitor') return [{ limiter: this.#visitors, ...perIp }, perKind]
    const perUser = { limiter: this.#users, key: subject, error: tooManyPerUser }
    return [perUser, { limiter: this.#shoppers, ...perIp }, perKind]
  }

  #stopTimers(): void {
    for (const timer of this.#timers) clearInterval(timer)
    this.#timers = []
  }

  /** Closes all streams, which makes the clients reconnect and authenticate again. */
  closeAll(): void {
    for (const stream of this.#open.keys()) stream.close()
  }

  /** Ends all streams, and refuses new ones. */
  stop(): void {
    this.#stopped = true
    this.closeAll()
  }
}

/**
 * Broadcasts the events of one topic, such as a user, and buffers recent ones so that a client can resume
 * with Last-Event-ID.
 */
export class Channel {
  readonly #id = randomUUID().slice(0, 8)
  readonly #recent: ServerSentEvent[] = []
  #recentLength = 0
  readonly #listeners = new Set<EventStream>()
  #count = 0

  get idle(): boolean {
    return this.#listeners.size === 0
  }

  publish(event: string, data: string): void {
    this.#count += 1
    const frame = { id: this.newest, event, data }
    this.#recent.push(frame)
    this.#recentLength += data.length
    while (this.#recent.length > 1 && this.#isOverCapacity())
      this.#recentLength -= this.#recent.shift()?.data.length ?? 0
    for (const stream of this.#listeners) stream.send(frame)
  }

  #isOverCapacity(): boolean {
    return this.#recent.length > replayEventsMax || this.#recentLength > replayLengthMax
  }

  /** The replay buffer. It always retains the newest event. */
  get buffered(): readonly ServerSentEvent[] {
    return this.#recent
  }

  /**
   * The id of the newest event. A snapshot of the current state, which a newly connected client gets, is sent
   * with this id too.
   */
  get newest(): string {
    return `${this.#id}-${this.#count}`
  }

  /** Returns the events after `lastEventId`, or null if they are not all buffered anymore. */
  since(lastEventId: string): ServerSentEvent[] | null {
    if (lastEventId === this.newest) return []
    const [id, number] = lastEventId.split('-')
    const seen = Number(number)
    if (id !== this.#id || !Number.isSafeInteger(seen) || seen > this.#count) return null
    const oldest = this.#count - this.#recent.length
    return seen < oldest ? null : this.#recent.slice(seen - oldest)
  }

  add(stream: EventStream): void {
    this.#listeners.add(stream)
  }

  remove(stream: EventStream): void {
    this.#listeners.delete(stream)
  }
}

/**
 * The event channels by subject, such as a user. A channel is retained for a while after its last stream has
 * closed, so that a client that reconnects gets the events that it missed.
 */
export class ChannelRegistry {
  readonly #channels = new Map<string, { channel: Channel; stop: () => void; idleSinceMs: number | null }>()
  readonly #now: () => number

  constructor(now = monotonicNowMs) {
    this.#now = now
  }

  /**
   * Returns the subject's channel. For a new channel it calls `subscribe`, which must return an unsubscribe
   * function.
   */
  get(subject: string, subscribe: (channel: Channel) => () => void): Channel {
    // Reset the idle time, so that the channel is not evicted before its stream opens.
    this.touch(subject)
    const known = this.#channels.get(subject)
    if (known !== undefined) return known.channel
    const channel = new Channel()
    this.#channels.set(subject, { channel, stop: subscribe(channel), idleSinceMs: this.#now() })
    return channel
  }

  /**
   * Updates the channel's idle time and evicts old channels. Call it when a stream of the subject opens or
   * closes.
   */
  touch(subject: string): void {
    const entry = this.#channels.get(subject)
    if (entry !== undefined) {
      entry.idleSinceMs = entry.channel.idle ? this.#now() : null
      // Reinsert the entry, so that the map lists the channels that have been idle longest first.
      this.#channels.delete(subject)
      this.#channels.set(subject, entry)
    }
    this.#sweep()
  }

  #sweep(): void {
    const idle = [...this.#channels].filter(([, entry]) => entry.idleSinceMs !== null)
    // If more than `idleChannelsMax` channels are idle, evict those that have been idle longest.
    const excess = Math.max(0, idle.length - idleChannelsMax)
    idle.forEach(([subject, entry], index) => {
      const old = this.#now() - (entry.idleSinceMs ?? 0) > replayLifetimeMs
      if (!old && index >= excess) return
      entry.stop()
      this.#channels.delete(subject)
    })
  }

  stop(): void {
    for (const entry of this.#channels.values()) entry.stop()
    this.#channels.clear()
  }
}
