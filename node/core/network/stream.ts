import type { Stream, StreamMessageEvent } from '@libp2p/interface'
import type { MemberId } from '#util/ids.ts'
import { afterBurst } from '#util/timing.ts'
import {
  frameSizeBytesMax,
  FrameReader,
  encodeFrame,
  lengthSizeBytes,
  parseFrame,
  type Frame,
} from './frames.ts'
import type { GossipTrafficCounter } from './gossip/traffic.ts'
import type { Link } from './link.ts'
import type { PeerTable } from './peer-table.ts'
import type { Pipe, PipeResult } from './pipe.ts'
import type { Lane } from './port.ts'

/**
 * The limit of the send queue for each kind of frame, as a multiple of the maximum frame size. A new frame is
 * dropped if the queue already holds more than its kind's limit.
 */
const queuedFramesMax: { readonly [Kind in Frame['kind']]: number } = {
  // Raft and gossip frames have the lowest limit, because they are resent. It fits two frames of the maximum
  // size.
  raft: 2,
  gossip: 2,
  request: 3,
  relay: 3,
  // Responses are dropped last, because their work has already been done.
  response: 4,
  error: 4,
  ping: 4,
  pong: 4,
  progress: 4,
  // Handshake frames are never dropped, because they are few and a connection can't open without them.
  proof: Infinity,
  hello: Infinity,
  welcome: Infinity,
  refused: Infinity,
}
/**
 * Small frames are joined, and large frames are split, into writes of about this size. Larger writes would
 * delay the `drain` events. The peer also sees a write only when all of it has arrived, so on a slow link it
 * would mistake a large write for silence, and close the connection.
 */
const batchSizeBytes = 256 * 1024

type StreamPipeOptions = {
  stream: Stream
  peer: MemberId
  lane: Lane
  table: PeerTable
  traffic: GossipTrafficCounter
  /** Closes the connection after flushing. `abort` closes it immediately. */
  close: (reason: string) => void
  abort: (reason: string) => void
}

/** Carries a link's frames over one libp2p stream, with bounded queues and one write per burst of frames. */
export class StreamPipe implements Pipe {
  readonly #options: StreamPipeOptions
  readonly #stream: Stream
  readonly #reader = new FrameReader()
  #queue: Buffer[] = []
  #queuedBytes = 0
  #flushScheduled = false
  #closing = false

  constructor(options: StreamPipeOptions) {
    this.#options = options
    this.#stream = options.stream
    // Resume writing when the stream has drained. Our flush is deferred so that it runs after libp2p has
    // flushed its buffer.
    this.#stream.addEventListener('drain', () => this.#scheduleFlush())
    this.#stream.addEventListener('close', () => this.#end('the stream closed'))
    this.#stream.addEventListener('remoteCloseWrite', () => this.#end('the peer closed the stream'))
  }

  /** Starts delivering incoming frames to the link. */
  readInto(link: Link): void {
    this.#stream.addEventListener('message', (event: StreamMessageEvent) => {
      this.#reader.push(event.data.subarray())
      this.#deliver(link)
    })
  }

  trusted(): void {
    this.#reader.sizeBytesMax = frameSizeBytesMax
  }

  send(frame: Frame): PipeResult {
    if (this.#closing) return 'closed'
    const bufferedBytes = this.#queuedBytes + this.#stream.writeBufferLength
    if (bufferedBytes > queuedFramesMax[frame.kind] * frameSizeBytesMax) return 'full'
    const bytes = encodeFrame(frame)
    if (bytes === null) return 'too-large'
    if (frame.kind === 'gossip') this.#options.traffic.sentBytes += bytes.length - lengthSizeBytes
    for (let start = 0; start < bytes.length; start += batchSizeBytes)
      this.#queue.push(bytes.subarray(start, start + batchSizeBytes))
    this.#queuedBytes += bytes.length
    this.#scheduleFlush()
    return 'queued'
  }

  flush(): void {
    if (this.#closing) return
    try {
      while (this.#queue.length > 0 && !this.#stream.writableNeedsDrain) this.#stream.send(this.#nextBatch())
    } catch (error) {
      const { peer, table } = this.#options
      table.logger.debug({ peer, reason: String(error) }, 'a write to a peer failed')
      this.#end('a write failed')
    }
  }

  close(reason: string): void {
    if (this.#closing) return
    this.flush()
    this.#closing = true
    this.#options.close(reason)
  }

  #deliver(link: Link): void {
    try {
      for (let text = this.#reader.next(); text !== null; text = this.#reader.next()) {
        const parsed = parseFrame(text)
        if (parsed.ok && parsed.frame.kind === 'gossip')
          this.#options.traffic.receivedBytes += Buffer.byteLength(text)
        link.receive(parsed)
      }
      if (this.#reader.hasPartialFrame) link.onPartialFrame()
    } catch (error) {
      const { peer, lane, table } = this.#options
      // Unauthenticated peers share one throttle key, because they can invent any number of ids.
      const key = link.isAuthenticated ? peer : 'unauthenticated'
      table.throttled.log(
        'warn',
        { peer, lane, reason: String(error) },
        'closing a peer’s unreadable stream',
        key,
      )
      this.#end('unreadable')
    }
  }

  #scheduleFlush(): void {
    if (this.#flushScheduled || this.#closing) return
    this.#flushScheduled = true
    afterBurst(this.#options.table.clock, () => {
      this.#flushScheduled = false
      this.flush()
    })
  }

  #nextBatch(): Buffer {
    let count = 0
    let sizeBytes = 0
    while (count < this.#queue.length && (count === 0 || sizeBytes < batchSizeBytes)) {
      sizeBytes += this.#queue[count]?.length ?? 0
      count += 1
    }
    const batch = count === 1 ? (this.#queue.shift() as Buffer) : Buffer.concat(this.#queue.splice(0, count))
    this.#queuedBytes -= sizeBytes
    return batch
  }

  /** Aborts the whole connection, which is unusable without this stream. `Reconnector` opens a new one. */
  #end(reason: string): void {
    if (this.#closing) return
    this.#closing = true
    this.#queue = []
    this.#queuedBytes = 0
    this.#options.abort(reason)
  }
}
