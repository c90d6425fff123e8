/** Wire framing between nodes: a 4-byte big-endian length followed by that many bytes of JSON. */
import { SoukError, errorCodes, isSoukError } from '../../util/errors.ts'
import { z } from 'zod'
import { compiled, memberIdSchema, text } from '../../util/id-schemas.ts'
import type { RaftMessage } from '../raft/types.ts'
import { helloSchema, proofSchema } from './handshake.ts'
import type { Hello, Proof } from './handshake.ts'
import { raftMessageSchema } from './raft-messages.ts'

/** Maximum frame size: a full append batch or snapshot chunk plus its envelope. */
export const frameSizeBytesMax = 8 * 1024 * 1024

/** The wire form of a `SoukError`. */
export const wireErrorSchema = z.object({
  code: z.enum(errorCodes),
  message: text().max(2_000),
  data: z.record(text(), z.unknown()),
  retryAfterSeconds: z.number().optional(),
})
export type WireError = z.infer<typeof wireErrorSchema>

/** A request of which only `kind` has been validated. */
export type RawRequest = { readonly kind: string }

export const relayFrameSchema = z.object({
  kind: z.literal('relay'),
  from: memberIdSchema,
  to: memberIdSchema,
  circuit: text().max(200),
  /** The inner frame, parsed only by the destination. Null closes the circuit. */
  payload: z.unknown(),
})
/** The envelope in which a frame travels between two members through a third one. */
export type RelayFrame = z.infer<typeof relayFrameSchema>

/** Every frame of the peer protocol. */
export type Frame =
  /** First frame in each direction. */
  | { kind: 'proof'; proof: Proof }
  /** Sent once the peer's proof is accepted, and again when the sender joins a cluster. */
  | { kind: 'hello'; hello: Hello }
  /** Acknowledges an accepted hello. */
  | { kind: 'welcome' }
  /** Rejects a proof or hello. The connection then closes. */
  | { kind: 'refused'; fault: WireError }
  | { kind: 'raft'; message: RaftMessage }
  /** `message` is validated later, against the topic's schema. */
  | { kind: 'gossip'; topic: string; message: unknown }
  | { kind: 'request'; id: number; request: RawRequest }
  /** A successful response. The requester validates `value`. */
  | { kind: 'answer'; id: number; value: unknown }
  | { kind: 'fault'; id: number; fault: WireError }
  /** A liveness probe, and its response. */
  | { kind: 'ping' }
  | { kind: 'pong' }
  | RelayFrame

/** A valid frame, or the reason why parsing failed. */
export type ParsedFrame =
  | { ok: true; frame: Frame }
  /** `requestId` is set if the malformed frame is a request that can receive an error response. */
  | { ok: false; reason: string; requestId: number | null }

/** Size of each frame's length prefix. */
export const lengthSizeBytes = 4
/** Maximum frame size until the handshake completes. */
const handshakeFrameSizeBytesMax = 16 * 1024
/** Maximum length of a validation message that is logged or sent to a peer. */
const reasonLengthMax = 300
/** Must match the limit in `wireErrorSchema`. */
const errorMessageLengthMax = 2_000

type ValidationError = {
  readonly issues: readonly { readonly path: readonly PropertyKey[]; readonly message: string }[]
}

/** Formats zod issues as `path: message`, without echoing the input. */
export function formatIssues({ issues }: ValidationError): string {
  const reasons = issues.map(({ path, message }) =>
    path.length === 0 ? message : `${path.join('.')}: ${message}`,
  )
  return reasons.join('; ').slice(0, reasonLengthMax)
}

/** Parsed JSON that has a `kind` but is otherwise unvalidated. */
type RawFrame = {
  kind: unknown
  id?: unknown
  proof?: unknown
  hello?: unknown
  fault?: unknown
  message?: unknown
  topic?: unknown
  request?: unknown
  value?: unknown
}

function isRequestId(raw: unknown): raw is number {
  return typeof raw === 'number' && Number.isSafeInteger(raw) && raw >= 0
}

function invalidFrame(reason: string, id: unknown): ParsedFrame {
  return { ok: false, reason, requestId: isRequestId(id) ? id : null }
}

function parseRequest({ id, request }: RawFrame): ParsedFrame {
  if (!isRequestId(id)) return invalidFrame('a request without an id', null)
  if (typeof request !== 'object' || request === null || !('kind' in request))
    return invalidFrame('a request without a kind', id)
  if (typeof request.kind !== 'string') return invalidFrame('a request without a kind', id)
  return { ok: true, frame: { kind: 'request', id, request: request as RawRequest } }
}

/** Builds a frame from the result of validating its payload. */
function toParsedFrame<T>(
  kind: string,
  parsed: { success: true; data: T } | { success: false; error: ValidationError },
  wrap: (data: T) => Frame,
): ParsedFrame {
  return parsed.success
    ? { ok: true, frame: wrap(parsed.data) }
    : invalidFrame(`${kind}: ${formatIssues(parsed.error)}`, null)
}

function parseKind(raw: RawFrame): ParsedFrame {
  const { kind, id } = raw
  switch (kind) {
    case 'proof':
      return toParsedFrame(kind, proofSchema.safeParse(raw.proof), (proof) => ({ kind, proof }))
    case 'hello':
      return toParsedFrame(kind, helloSchema.safeParse(raw.hello), (hello) => ({ kind, hello }))
    case 'welcome':
    case 'ping':
    case 'pong':
      return { ok: true, frame: { kind } }
    case 'relay':
      return toParsedFrame(kind, compiled(relayFrameSchema).safeParse(raw), (frame) => frame)
    case 'refused':
      return toParsedFrame(kind, wireErrorSchema.safeParse(raw.fault), (fault) => ({ kind, fault }))
    case 'raft':
      return toParsedFrame(kind, compiled(raftMessageSchema).safeParse(raw.message), (message) => ({
        kind,
        message,
      }))
    case 'gossip':
      if (typeof raw.topic !== 'string') return invalidFrame('gossip without a topic', null)
      return { ok: true, frame: { kind, topic: raw.topic, message: raw.message } }
    case 'request':
      return parseRequest(raw)
    case 'answer':
      if (!isRequestId(id)) return invalidFrame('a response without an id', null)
      return { ok: true, frame: { kind, id, value: raw.value } }
    case 'fault':
      if (!isRequestId(id)) return invalidFrame('an error response without an id', null)
      return toParsedFrame(kind, wireErrorSchema.safeParse(raw.fault), (fault) => ({ kind, id, fault }))
    default:
      return invalidFrame('unknown frame kind', null)
  }
}

/** Parses one frame's JSON text. Never throws. */
export function parseFrame(text: string): ParsedFrame {
  let raw: unknown
  try {
    raw = JSON.parse(text)
  } catch {
    return invalidFrame('not JSON', null)
  }
  return parseFrameValue(raw)
}

/** Parses one frame that is already decoded from JSON. Never throws. */
export function parseFrameValue(raw: unknown): ParsedFrame {
  if (typeof raw !== 'object' || raw === null || !('kind' in raw)) return invalidFrame('not a frame', null)
  return parseKind(raw)
}

/** Serializes an error for a peer. Anything but a `SoukError` becomes `internal`, without details. */
export function errorToWire(error: unknown): WireError {
  const fault = isSoukError(error)
    ? error
    : new SoukError('internal', 'internal error in the peer; see its log')
  return {
    code: fault.code,
    // The message may quote invalid input, and `slice` may split a surrogate pair.
    message: fault.message.slice(0, errorMessageLengthMax).replaceAll('\0', '').toWellFormed(),
    data: fault.data as Record<string, unknown>,
    ...(fault.retryAfterSeconds === undefined ? {} : { retryAfterSeconds: fault.retryAfterSeconds }),
  }
}

/** Deserializes an error received from a peer. */
export function errorFromWire(fault: WireError): SoukError {
  const { code, message, data, retryAfterSeconds } = fault
  return new SoukError(code, message, data, retryAfterSeconds === undefined ? {} : { retryAfterSeconds })
}

/** Lets a broadcast be encoded once. Safe because messages are immutable. */
const encodingCache = new WeakMap<object, Buffer>()

function getCacheKey(frame: Frame): object | null {
  if (frame.kind === 'gossip') return frame
  return frame.kind === 'raft' && frame.message.kind === 'append' ? frame.message : null
}

/** Encodes a frame with its length prefix. Returns null if it exceeds `frameSizeBytesMax`. */
export function encodeFrame(frame: Frame): Buffer | null {
  const cacheKey = getCacheKey(frame)
  if (cacheKey === null) return toBytes(frame)
  const cached = encodingCache.get(cacheKey)
  if (cached !== undefined) return cached
  const bytes = toBytes(frame)
  if (bytes !== null) encodingCache.set(cacheKey, bytes)
  return bytes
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
  #chunks: Uint8Array[] = []
  #bufferedBytes = 0

  push(bytes: Uint8Array): void {
    this.#chunks.push(bytes)
    this.#bufferedBytes += bytes.byteLength
  }

  /** Returns the text of the next complete frame, or null. @throws `too-large`, after which the stream is unusable. */
  next(): string | null {
    if (this.#bufferedBytes < lengthSizeBytes) return null
    const sizeBytes = this.#peek(lengthSizeBytes).readUInt32BE(0)
    if (sizeBytes > this.sizeBytesMax)
      throw new SoukError(
        'too-large',
        `a frame of ${sizeBytes} bytes exceeds the limit of ${this.sizeBytesMax}`,
      )
    if (this.#bufferedBytes < lengthSizeBytes + sizeBytes) return null
    const frame = this.#peek(lengthSizeBytes + sizeBytes)
    const text = frame.toString('utf8', lengthSizeBytes, lengthSizeBytes + sizeBytes)
    this.#drop(lengthSizeBytes + sizeBytes)
    return text
  }

  /** Returns a buffer that starts with the first `sizeBytes` bytes. Copies only if they span several chunks. */
  #peek(sizeBytes: number): Buffer {
    let first = this.#chunks[0] as Uint8Array
    if (first.byteLength < sizeBytes) {
      first = Buffer.concat(this.#chunks)
      this.#chunks = [first]
    }
    return Buffer.from(first.buffer, first.byteOffset, first.byteLength)
  }

  #drop(sizeBytes: number): void {
    const first = this.#chunks[0] as Uint8Array
    this.#bufferedBytes -= sizeBytes
    if (first.byteLength === sizeBytes) this.#chunks.shift()
    else this.#chunks[0] = first.subarray(sizeBytes)
  }
}
