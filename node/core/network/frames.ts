/** Wire framing between nodes: a 4-byte big-endian length followed by that many bytes of JSON. */

import { z } from 'zod'
import type { RaftMessage } from '#node/core/raft/types.ts'
import { SoukError, errorCodes, isSoukError } from '#util/errors.ts'
import { boundedMessage, compiled, memberIdSchema, text } from '#util/id-schemas.ts'
import { tryParseJson } from '#util/json.ts'
import { helloSchema, proofSchema } from './handshake.ts'
import { raftMessageSchema } from './raft-messages.ts'

/** Maximum frame size: a full append batch or snapshot chunk plus its envelope. */
export const frameSizeBytesMax = 8 * 1024 * 1024

const errorMessageLengthMax = 2_000

/** The wire form of a `SoukError`. */
export const wireErrorSchema = z.object({
  code: z.enum(errorCodes),
  message: boundedMessage(errorMessageLengthMax),
  data: z.record(text(), z.unknown()),
  retryAfterSeconds: z.number().optional(),
})
/** A `SoukError` as it is sent to a peer. */
export type WireError = z.infer<typeof wireErrorSchema>

/** A request of which only `kind` has been validated. */
export type RawRequest = { readonly kind: string }

/** A frame that a third member relays between `from` and `to`. */
export const relayFrameSchema = z.object({
  kind: z.literal('relay'),
  from: memberIdSchema,
  to: memberIdSchema,
  circuit: text().max(200),
  /** The inner frame, parsed only by the destination. Null closes the relayed connection. */
  payload: z.unknown(),
})
/** The envelope in which a frame travels between two members through a third one. */
export type RelayFrame = z.infer<typeof relayFrameSchema>

const id = z.int().min(0)
/**
 * A payload that frame parsing does not check. Gossip is validated later by its topic, a response by the
 * requester.
 */
const opaque = z.unknown().optional()
const rawRequest = z.custom<RawRequest>(
  (raw) => typeof (raw as RawRequest | null)?.kind === 'string',
  'no kind',
)

/** Makes a frame larger than a packet on the Internet, which has at most 1,500 bytes. */
export const fullPacketPadding = '.'.repeat(1_500)
/** Filler text whose only purpose is to make a message larger. */
export const paddingSchema = text().max(10_000)

const frameSchemas = {
  /** First frame in each direction. */
  proof: z.object({ kind: z.literal('proof'), proof: proofSchema }),
  /** Sent once the peer's proof is accepted, and again when the sender joins a cluster. */
  hello: z.object({ kind: z.literal('hello'), hello: helloSchema }),
  /** Acknowledges an accepted hello. */
  welcome: z.object({ kind: z.literal('welcome') }),
  /** Rejects a proof or hello. The connection then closes. */
  refused: z.object({ kind: z.literal('refused'), error: wireErrorSchema }),
  raft: z.object({ kind: z.literal('raft'), message: raftMessageSchema as z.ZodType<RaftMessage> }),
  gossip: z.object({ kind: z.literal('gossip'), topic: text(), message: opaque }),
  request: z.object({ kind: z.literal('request'), id, request: rawRequest }),
  /** A successful response, and an error response. */
  response: z.object({ kind: z.literal('response'), id, value: opaque }),
  error: z.object({ kind: z.literal('error'), id, error: wireErrorSchema }),
  /** A liveness probe, and its response, which repeats the padding. */
  ping: z.object({ kind: z.literal('ping'), padding: paddingSchema.optional() }),
  pong: z.object({ kind: z.literal('pong'), padding: paddingSchema.optional() }),
  /** Tells the sender of a large frame that its bytes are still arriving. */
  progress: z.object({ kind: z.literal('progress') }),
  relay: relayFrameSchema,
}

/** Every frame of the peer protocol. */
export type Frame = z.infer<(typeof frameSchemas)[keyof typeof frameSchemas]>

/** A valid frame, or the reason why parsing failed. */
export type ParsedFrame =
  | { ok: true; frame: Frame }
  /** `requestId` is set if the malformed frame is a request that can receive an error response. */
  | { ok: false; reason: string; requestId: number | null }

/** Size of each frame's length prefix. */
export const lengthSizeBytes = 4
/** The maximum frame size until the handshake completes. */
const handshakeFrameSizeBytesMax = 16 * 1024
/** Maximum length of a validation message that is logged or sent to a peer. */
const reasonLengthMax = 300

/** Formats zod issues as `path: message`, without echoing the input. */
export function formatIssues({ issues }: z.ZodError): string {
  const reasons = issues.map(({ path, message }) =>
    path.length === 0 ? message : `${path.join('.')}: ${message}`,
  )
  return reasons.join('; ').slice(0, reasonLengthMax)
}

/** Parses one frame's JSON text. Never throws. */
export function parseFrame(json: string): ParsedFrame {
  const raw = tryParseJson(json)
  return raw === undefined ? { ok: false, reason: 'not JSON', requestId: null } : parseFrameValue(raw)
}

/** Parses one frame that is already decoded from JSON. Never throws. */
export function parseFrameValue(raw: unknown): ParsedFrame {
  const { kind, id: rawId } = (raw ?? {}) as { kind?: keyof typeof frameSchemas; id?: unknown }
  if (typeof kind !== 'string' || !Object.hasOwn(frameSchemas, kind))
    return { ok: false, reason: kind === undefined ? 'not a frame' : 'unknown frame kind', requestId: null }
  const parsed = compiled(frameSchemas[kind] as z.ZodType<Frame>).safeParse(raw)
  if (parsed.success) return { ok: true, frame: parsed.data }
  const requestId = kind === 'request' ? (id.safeParse(rawId).data ?? null) : null
  return { ok: false, reason: `${kind}: ${formatIssues(parsed.error)}`, requestId }
}

/** Serializes an error for a peer. Anything but a `SoukError` becomes `internal`, without details. */
export function errorToWire(error: unknown): WireError {
  if (!isSoukError(error))
    return { code: 'internal', message: 'internal error in the peer; see its log', data: {} }
  const { code, source, retryAfterSeconds } = error
  // Remove NULs and lone surrogates: the message may quote invalid input, and `slice` may split a surrogate
  // pair.
  const clean = error.message.slice(0, errorMessageLengthMax).replaceAll('\0', '').toWellFormed()
  const message = clean === error.message ? source.message : clean
  return {
    code,
    message,
    data: source.data,
    ...(retryAfterSeconds === undefined ? {} : { retryAfterSeconds }),
  }
}

/** Deserializes an error received from a peer. */
export function errorFromWire({ code, message, data, retryAfterSeconds }: WireError): SoukError {
  return new SoukError(code, message, data, retryAfterSeconds === undefined ? {} : { retryAfterSeconds })
}

/**
 * Caches encoded frames, so that a message to many peers is encoded once. This is safe because messages are
 * immutable.
 */
const encodingCache = new WeakMap<object, Buffer | null>()

function getCacheKey(frame: Frame): object | null {
  if (frame.kind === 'gossip') return frame
  return frame.kind === 'raft' && frame.message.kind === 'append' ? frame.message : null
}

/** Encodes a frame with its length prefix. Returns null if it exceeds `frameSizeBytesMax`. */
export function encodeFrame(frame: Frame): Buffer | null {
  const cacheKey = getCacheKey(frame)
  return cacheKey === null
    ? toBytes(frame)
    : encodingCache.getOrInsertComputed(cacheKey, () => toBytes(frame))
}

function toBytes(frame: Frame): Buffer | null {
  const text = JSON.stringify(frame)
  const sizeBytes = Buffer.byteLength(text)
  if (sizeBytes > frameSizeBytesMax) return null
  const bytes = Buffer.allocUnsafe(lengthSizeBytes + sizeBytes)
  bytes.writeUInt32BE(sizeBytes, 0)
  bytes.write(text, lengthSizeBytes)
  return bytes
}

/** Splits a byte stream into the JSON texts of its frames. */
export class FrameReader {
  /** The current frame size limit, raised when the handshake completes. */
  sizeBytesMax = handshakeFrameSizeBytesMax
  #chunks: Buffer[] = []
  /** Where the unread bytes begin in the first chunk. */
  #offset = 0
  #bufferedBytes = 0

  /** Whether an incomplete frame is buffered. Only meaningful after `next` has returned null. */
  get hasPartialFrame(): boolean {
    return this.#bufferedBytes > 0
  }

  push(bytes: Uint8Array): void {
    this.#chunks.push(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength))
    this.#bufferedBytes += bytes.byteLength
  }

  /**
   * Returns the text of the next complete frame, or null.
   * @throws `too-large`, after which the stream is unusable.
   */
  next(): string | null {
    if (this.#bufferedBytes < lengthSizeBytes) return null
    const sizeBytes = this.#peek(lengthSizeBytes).readUInt32BE(this.#offset)
    if (sizeBytes > this.sizeBytesMax)
      throw new SoukError('too-large', `a frame has ${sizeBytes} bytes; the limit is ${this.sizeBytesMax}`)
    if (this.#bufferedBytes < lengthSizeBytes + sizeBytes) return null
    const chunk = this.#peek(lengthSizeBytes + sizeBytes)
    const start = this.#offset + lengthSizeBytes
    this.#bufferedBytes -= lengthSizeBytes + sizeBytes
    this.#offset = start + sizeBytes
    if (this.#offset === chunk.length) {
      this.#chunks.shift()
      this.#offset = 0
    }
    return chunk.toString('utf8', start, start + sizeBytes)
  }

  /**
   * Returns the first chunk, with at least `sizeBytes` unread bytes. Copies only if they span several chunks.
   */
  #peek(sizeBytes: number): Buffer {
    const first = this.#chunks[0] as Buffer
    if (first.length - this.#offset >= sizeBytes) return first
    const joined = Buffer.concat(this.#chunks.with(0, first.subarray(this.#offset)))
    this.#chunks = [joined]
    this.#offset = 0
    return joined
  }
}
