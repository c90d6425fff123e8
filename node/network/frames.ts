/** Frames on a stream between two nodes: a length (4 bytes, big-endian), and that many bytes of JSON. */
import { Fault, faultCodes, isFault } from '../kit/faults.ts'
import { z } from 'zod'
import { compiled, memberIdSchema, text } from '../kit/id-schemas.ts'
import type { RaftMessage } from '../raft/types.ts'
import { helloSchema, proofSchema } from './hello.ts'
import type { Hello, Proof } from './hello.ts'
import { raftMessageSchema } from './raft-messages.ts'

/** Greatest frame on a peer stream: a full append batch or snapshot chunk plus its envelope. */
export const frameSizeBytesMax = 8 * 1024 * 1024

/** A fault on its way back to the asking peer. */
export const peerFaultSchema = z.object({
  code: z.enum(faultCodes),
  message: text().max(2_000),
  data: z.record(text(), z.unknown()),
  retryAfterSeconds: z.number().optional(),
})
export type PeerFault = z.infer<typeof peerFaultSchema>

/** The handler of its kind parses the rest. */
export type RawRequest = { readonly kind: string }

export const relayFrameSchema = z.object({
  kind: z.literal('relay'),
  from: memberIdSchema,
  to: memberIdSchema,
  circuit: text().max(200),
  /** A frame, which only the addressee parses. Null closes the circuit. */
  payload: z.unknown(),
})
/** The envelope in which a frame travels between two members through a third one. */
export type RelayFrame = z.infer<typeof relayFrameSchema>

export type Frame =
  /** First frame, both ways. */
  | { kind: 'proof'; proof: Proof }
  /** Both ways, to a peer whose proof was accepted; again when a node that had no cluster has one. */
  | { kind: 'hello'; hello: Hello }
  /** Your hello was accepted. */
  | { kind: 'welcome' }
  /** Your proof or hello was not; the connection closes after this. */
  | { kind: 'refused'; fault: PeerFault }
  | { kind: 'raft'; message: RaftMessage }
  /** The handler of its topic parses the message. */
  | { kind: 'gossip'; topic: string; message: unknown }
  | { kind: 'request'; id: number; request: RawRequest }
  /** The node that asked parses the value. */
  | { kind: 'answer'; id: number; value: unknown }
  | { kind: 'fault'; id: number; fault: PeerFault }
  /** A liveness probe, and its response. */
  | { kind: 'ping' }
  | { kind: 'pong' }
  | RelayFrame

export type ParsedFrame =
  | { ok: true; frame: Frame }
  /** `requestId` is there when it is a request that can be answered with a fault. */
  | { ok: false; reason: string; requestId: number | null }

/** Bytes of the length before each frame. */
export const lengthSizeBytes = 4
/** The largest frame of a peer whose hello is not accepted yet. */
const helloFrameSizeBytesMax = 16 * 1024
/** Longest reason that is logged or told: enough to find the mistake. */
const reasonLengthMax = 300
/** As `peerFaultSchema` allows. */
const faultMessageLengthMax = 2_000

type Failure = {
  readonly issues: readonly { readonly path: readonly PropertyKey[]; readonly message: string }[]
}

/** Says what is wrong and where, without the input itself. */
export function reasonOf({ issues }: Failure): string {
  const reasons = issues.map(({ path, message }) =>
    path.length === 0 ? message : `${path.join('.')}: ${message}`,
  )
  return reasons.join('; ').slice(0, reasonLengthMax)
}

/** Parsed JSON with at least a kind; nothing else is known of it. */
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

function refused(reason: string, id: unknown): ParsedFrame {
  return { ok: false, reason, requestId: isRequestId(id) ? id : null }
}

function parseRequest({ id, request }: RawFrame): ParsedFrame {
  if (!isRequestId(id)) return refused('a request without a number', null)
  if (typeof request !== 'object' || request === null || !('kind' in request))
    return refused('a request without a kind', id)
  if (typeof request.kind !== 'string') return refused('a request without a kind', id)
  return { ok: true, frame: { kind: 'request', id, request: request as RawRequest } }
}

/** Wraps what a schema made of the frame's content. */
function content<T>(
  kind: string,
  parsed: { success: true; data: T } | { success: false; error: Failure },
  wrap: (data: T) => Frame,
): ParsedFrame {
  return parsed.success
    ? { ok: true, frame: wrap(parsed.data) }
    : refused(`${kind}: ${reasonOf(parsed.error)}`, null)
}

function parseKind(raw: RawFrame): ParsedFrame {
  const { kind, id } = raw
  switch (kind) {
    case 'proof':
      return content(kind, proofSchema.safeParse(raw.proof), (proof) => ({ kind, proof }))
    case 'hello':
      return content(kind, helloSchema.safeParse(raw.hello), (hello) => ({ kind, hello }))
    case 'welcome':
    case 'ping':
    case 'pong':
      return { ok: true, frame: { kind } }
    case 'relay':
      return content(kind, compiled(relayFrameSchema).safeParse(raw), (frame) => frame)
    case 'refused':
      return content(kind, peerFaultSchema.safeParse(raw.fault), (fault) => ({ kind, fault }))
    case 'raft':
      return content(kind, compiled(raftMessageSchema).safeParse(raw.message), (message) => ({
        kind,
        message,
      }))
    case 'gossip':
      if (typeof raw.topic !== 'string') return refused('gossip without a topic', null)
      return { ok: true, frame: { kind, topic: raw.topic, message: raw.message } }
    case 'request':
      return parseRequest(raw)
    case 'answer':
      if (!isRequestId(id)) return refused('an answer without a number', null)
      return { ok: true, frame: { kind, id, value: raw.value } }
    case 'fault':
      if (!isRequestId(id)) return refused('a fault without a number', null)
      return content(kind, peerFaultSchema.safeParse(raw.fault), (fault) => ({ kind, id, fault }))
    default:
      return refused('a frame of a kind that this node does not know', null)
  }
}

/** Parses one frame's JSON text. Never throws. */
export function parseFrame(text: string): ParsedFrame {
  let raw: unknown
  try {
    raw = JSON.parse(text)
  } catch {
    return refused('not JSON', null)
  }
  return parseFrameValue(raw)
}

/** Parses one frame that is already decoded from JSON. Never throws. */
export function parseFrameValue(raw: unknown): ParsedFrame {
  if (typeof raw !== 'object' || raw === null || !('kind' in raw)) return refused('not a frame', null)
  return parseKind(raw)
}

/** A failure as the peer is told of it: faults as they are, bugs without their details. */
export function faultToWire(error: unknown): PeerFault {
  const fault = isFault(error) ? error : new Fault('internal', 'an error inside the peer; its log says more')
  return {
    code: fault.code,
    // The message may quote refused input, and `slice` may cut a character in two.
    message: fault.message.slice(0, faultMessageLengthMax).replaceAll('\0', '').toWellFormed(),
    data: fault.data as Record<string, unknown>,
    ...(fault.retryAfterSeconds === undefined ? {} : { retryAfterSeconds: fault.retryAfterSeconds }),
  }
}

export function faultFromWire(fault: PeerFault): Fault {
  const { code, message, data, retryAfterSeconds } = fault
  return new Fault(code, message, data, retryAfterSeconds === undefined ? {} : { retryAfterSeconds })
}

/** A message to several members is encoded once. Nobody changes a message that was made. */
const encoded = new WeakMap<object, Buffer>()

function sharedPart(frame: Frame): object | null {
  if (frame.kind === 'gossip') return frame
  return frame.kind === 'raft' && frame.message.kind === 'append' ? frame.message : null
}

/** Length and JSON text in one buffer; null when it is larger than a frame may be. */
export function encodeFrame(frame: Frame): Buffer | null {
  const shared = sharedPart(frame)
  if (shared === null) return toBytes(frame)
  const known = encoded.get(shared)
  if (known !== undefined) return known
  const bytes = toBytes(frame)
  if (bytes !== null) encoded.set(shared, bytes)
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

/** Cuts a stream of bytes into frames' texts. Holds at most one unfinished frame. */
export class FrameReader {
  /** Greatest frame taken now; small until the peer's hello is accepted. */
  sizeBytesMax = helloFrameSizeBytesMax
  #chunks: Uint8Array[] = []
  #held = 0

  /** Adds bytes. */
  push(bytes: Uint8Array): void {
    this.#chunks.push(bytes)
    this.#held += bytes.byteLength
  }

  /** The next whole frame's text, or null. Fault `too-large`: the stream can't be read on. */
  next(): string | null {
    if (this.#held < lengthSizeBytes) return null
    const sizeBytes = this.#peek(lengthSizeBytes).readUInt32BE(0)
    if (sizeBytes > this.sizeBytesMax)
      throw new Fault('too-large', `a frame of ${sizeBytes} bytes; ${this.sizeBytesMax} is the most`)
    if (this.#held < lengthSizeBytes + sizeBytes) return null
    const frame = this.#peek(lengthSizeBytes + sizeBytes)
    const text = frame.toString('utf8', lengthSizeBytes, lengthSizeBytes + sizeBytes)
    this.#drop(lengthSizeBytes + sizeBytes)
    return text
  }

  /** The first bytes in one piece; joins chunks only when they don't lie in the first one. */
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
    this.#held -= sizeBytes
    if (first.byteLength === sizeBytes) this.#chunks.shift()
    else this.#chunks[0] = first.subarray(sizeBytes)
  }
}
