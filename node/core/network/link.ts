import type { RaftMessage } from '#node/core/raft/types.ts'
import type { Clock, Logger } from '#util/clock.ts'
import { SoukError, isSoukError, rethrowUnexpected } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import type { MemberId } from '#util/ids.ts'
import { formatMessage } from '#util/message.ts'
import type { ThrottledLog } from '#util/throttled-log.ts'
import {
  errorToWire,
  type Frame,
  type ParsedFrame,
  type WireError,
  type RawRequest,
  type RelayFrame,
} from './frames.ts'
import type { Hello, Proof } from './handshake.ts'
import type { Pipe, PipeResult } from './pipe.ts'
import type { Lane } from './port.ts'
import { PendingRequests, notSentError } from './requests.ts'

/** Time for a rejected peer to read the reason and disconnect before this node closes the connection. */
const rejectionGraceMs = 300
/** Maximum concurrent inbound requests per link. Further requests fail with `overloaded`. */
const requestsInProgressMax = 1_024
/**
 * The minimum time between two `progress` frames, which tell the sender of a large frame that its bytes are
 * still arriving.
 */
const progressIntervalMs = 500

/** The only part of a connection that its links read. */
type Peer = { readonly peer: MemberId }

/** What a link needs from its owner, the `PeerTable`. */
export interface LinkHost<Connection extends Peer> {
  readonly clock: Clock
  readonly logger: Logger
  readonly throttled: ThrottledLog
  /**
   * Receives the evidence that the connection carries small packets (`onHello`) and full-size packets
   * (`onEcho`).
   */
  readonly blackHoles: {
    onHello(connection: Connection, hello: Hello): void
    onEcho(connection: Connection): void
  }

  // These create the frames that this node sends in the handshake.
  proof(to: MemberId): Proof
  hello(to: MemberId): Hello

  // These check the frames that the peer sends in the handshake. The first two throw a `SoukError` to reject
  // the peer.
  acceptProof(from: MemberId, proof: Proof): void
  accept(from: MemberId, hello: Hello): void
  sameCluster(hello: Hello): boolean

  // These are called as the handshake progresses or fails.
  linkProved(link: Link<Connection>): void
  linkReady(link: Link<Connection>): void
  linkRefused(link: Link<Connection>, error: SoukError): void

  // These handle the messages that arrive after the handshake.
  raft(link: Link<Connection>, message: RaftMessage): void
  gossip(link: Link<Connection>, topic: string, message: unknown): void
  relay(link: Link<Connection>, frame: RelayFrame): void
  request(from: MemberId, request: RawRequest, isSameCluster: boolean): Promise<unknown>
}

/**
 * The protocol state of one stream to one peer. It runs the handshake (each side proves the cluster secret,
 * then describes itself in a hello), and then dispatches frames.
 */
export class Link<Connection extends Peer = Peer> {
  readonly connection: Connection
  readonly peer: MemberId
  readonly lane: Lane
  readonly requests: PendingRequests
  readonly #pipe: Pipe
  readonly #host: LinkHost<Connection>
  /** The peer's latest accepted proof that it knows the cluster secret. */
  #proof: Proof | null = null
  #peerHello: Hello | null = null
  /** The number of `hello` frames sent that the peer has not yet acknowledged with a `welcome` frame. */
  #unackedHellos = 0
  #inProgress = 0
  #progressSentAtMs = -Infinity
  #closed = false
  #refused = false

  constructor(host: LinkHost<Connection>, connection: Connection, lane: Lane, pipe: Pipe) {
    this.connection = connection
    this.peer = connection.peer
    this.lane = lane
    this.#pipe = pipe
    this.#host = host
    this.requests = new PendingRequests(host, pipe)
  }

  /** Whether the peer has proved the cluster secret and the link is still usable. */
  get isAuthenticated(): boolean {
    return this.#proof !== null && !this.#refused && !this.#closed
  }

  /** Whether the handshake is complete: each side has accepted the other's latest `hello` frame. */
  get ready(): boolean {
    return !this.#closed && this.#peerHello !== null && this.#unackedHellos === 0
  }

  /** Whether this node and the peer belong to the same cluster, according to their latest `hello` frames. */
  get isSameCluster(): boolean {
    return this.#peerHello !== null && this.#host.sameCluster(this.#peerHello)
  }

  get hello(): Hello | null {
    return this.#peerHello
  }

  /** Whether the peer has sent a valid proof that it knows the cluster secret. */
  get hasProof(): boolean {
    return this.#proof !== null
  }

  /**
   * Sends the proof that this node knows the cluster secret: as the first frame, and again after key
   * rotation.
   */
  sendProof(): void {
    this.#pipe.send({ kind: 'proof', proof: this.#host.proof(this.peer) })
  }

  /**
   * Handles key rotation. Sends a new proof so that the peer can drop the old keys, or rejects the peer if
   * its proof used only keys that were removed.
   */
  onSecretChanged(): void {
    const proof = this.#proof
    if (this.#refused || this.#closed) return
    try {
      if (proof !== null) this.#host.acceptProof(this.peer, proof)
      this.sendProof()
    } catch (error) {
      rethrowUnexpected(error)
      // The peer's last proof used only keys that were removed. Reject it with `unauthorized`, which does not
      // count as a permanent failure. The peer's proof with the new keys may already be in flight, so the
      // next connection may succeed.
      this.#reject(new SoukError('unauthorized', error.message))
    }
  }

  /**
   * Sends the `hello` frame, which describes this node, if the peer has proved that it knows the cluster
   * secret.
   */
  sendHello(): void {
    if (!this.isAuthenticated) return
    this.#unackedHellos += 1
    this.#pipe.send({ kind: 'hello', hello: this.#host.hello(this.peer) })
  }

  /** Marks the link closed and fails its pending requests. */
  onClosed(): void {
    if (this.#closed) return
    this.#closed = true
    this.requests.closeAll()
  }

  /** Sends a frame on a best-effort basis. Callers retry or time out. */
  send(frame: Extract<Frame, { kind: 'raft' | 'gossip' | 'ping' | 'pong' | 'relay' }>): PipeResult {
    return this.#pipe.send(frame)
  }

  /** Writes queued frames now, without waiting for more. */
  flush(): void {
    if (!this.#closed) this.#pipe.flush()
  }

  receive(parsed: ParsedFrame): void {
    if (this.#closed) return
    if (parsed.ok) this.#handle(parsed.frame)
    else this.#onMalformed(parsed)
  }

  /**
   * Called when part of a frame has arrived. On the `bulk` stream, this extends the timeouts of the pending
   * requests at both ends. Otherwise a message that is too large to cross a slow link in time would be sent
   * again and again.
   */
  onPartialFrame(): void {
    if (this.lane !== 'bulk' || !this.ready) return
    this.requests.onProgress()
    const nowMs = this.#host.clock.monotonicMs()
    if (nowMs - this.#progressSentAtMs < progressIntervalMs) return
    this.#progressSentAtMs = nowMs
    this.#pipe.send({ kind: 'progress' })
  }

  #onMalformed({ reason, requestId }: Extract<ParsedFrame, { ok: false }>): void {
    if (this.#peerHello === null)
      return this.#reject(invalidRequest(`neither a proof nor a hello: ${reason}`))
    const data = { peer: this.peer, lane: this.lane, reason }
    this.#host.throttled.log('warn', data, 'a peer sent a malformed frame; it is dropped')
    if (requestId !== null) this.#respondWithError(requestId, invalidRequest(reason))
  }

  #handle(frame: Frame): void {
    if (frame.kind === 'refused') return this.#onRejected(frame.error)
    if (this.#refused) return
    if (frame.kind === 'proof') return this.#onProof(frame.proof)
    if (this.#proof === null)
      return this.#reject(new SoukError('unauthorized', `a ${frame.kind} before the proof`))
    if (frame.kind === 'hello') return this.#onHello(frame.hello)
    // Reject any other frame that precedes the peer's `hello`. A correct peer always sends its `hello` first.
    if (this.#peerHello === null)
      return this.#reject(new SoukError('unauthorized', `a ${frame.kind} before the hello`))
    switch (frame.kind) {
      case 'welcome':
        if (this.#unackedHellos === 0) return
        this.#unackedHellos -= 1
        return this.#host.linkReady(this)
      case 'raft':
        return this.#host.raft(this, frame.message)
      case 'gossip':
        return this.#host.gossip(this, frame.topic, frame.message)
      case 'relay':
        return this.#host.relay(this, frame)
      case 'ping':
        return void this.#pipe.send({ ...frame, kind: 'pong' })
      case 'pong':
        if (frame.padding === undefined) return
        this.#host.blackHoles.onEcho(this.connection)
        return this.#host.linkReady(this)
      case 'progress':
        return this.requests.onProgress()
      case 'request':
        return this.#serve(frame.id, frame.request)
      case 'response':
        return this.requests.onResponse(frame.id, frame.value)
      case 'error':
        return this.requests.onError(frame.id, frame.error)
    }
  }

  /** Runs `check`. If it throws a `SoukError`, rejects the peer with that error and returns false. */
  #isAccepted(check: () => void): boolean {
    try {
      check()
      return true
    } catch (error) {
      rethrowUnexpected(error)
      this.#reject(error)
      return false
    }
  }

  #onProof(proof: Proof): void {
    const isFirst = this.#proof === null
    if (!this.#isAccepted(() => this.#host.acceptProof(this.peer, proof))) return
    this.#proof = proof
    if (!isFirst) return
    this.#host.linkProved(this)
    this.sendHello()
  }

  #onHello(hello: Hello): void {
    if (!this.#isAccepted(() => this.#host.accept(this.peer, hello))) return
    this.#peerHello = hello
    this.#host.blackHoles.onHello(this.connection, hello)
    this.#pipe.trusted()
    this.#pipe.send({ kind: 'welcome' })
    this.#host.linkReady(this)
  }

  #reject(error: SoukError): void {
    if (this.#refused) return
    this.#refused = true
    this.#peerHello = null
    this.#pipe.send({ kind: 'refused', error: errorToWire(error) })
    this.#host.linkRefused(this, error)
    this.#host.clock.timer(rejectionGraceMs, () => this.#pipe.close(error.message))
  }

  #onRejected({ code, message, data }: WireError): void {
    const error = new SoukError(code, `the peer refused this node: ${formatMessage(message)}`, data)
    this.#host.linkRefused(this, error)
    this.#pipe.close('refused by the peer')
  }

  #serve(id: number, request: RawRequest): void {
    if (this.#inProgress >= requestsInProgressMax)
      return this.#respondWithError(
        id,
        notSentError('overloaded', 'too many requests of this peer are in progress'),
      )
    this.#inProgress += 1
    this.#host.request(this.peer, request, this.isSameCluster).then(
      (value) => {
        this.#inProgress -= 1
        this.#respond(id, request.kind, value)
      },
      (error: unknown) => {
        this.#inProgress -= 1
        const data = { peer: this.peer, request: request.kind, err: error }
        if (!isSoukError(error)) this.#host.logger.error(data, 'the handler of a peer’s request failed')
        this.#respondWithError(id, error)
      },
    )
  }

  #respond(id: number, kind: string, value: unknown): void {
    if (this.#closed) return
    const result = this.#pipe.send({ kind: 'response', id, value })
    if (result === 'queued' || result === 'closed') return
    // The response could not be queued. Do not reply `overloaded`, which promises that the request had no
    // effect: it has run, so the peer must see an unknown outcome.
    const data = { peer: this.peer, request: kind, result }
    this.#host.throttled.log('warn', data, 'a response to a peer was dropped', `${result} ${this.peer}`)
    if (result === 'too-large')
      this.#respondWithError(id, new SoukError('outcome-unknown', 'the response does not fit into a frame'))
  }

  #respondWithError(id: number, error: unknown): void {
    if (!this.#closed) this.#pipe.send({ kind: 'error', id, error: errorToWire(error) })
  }
}
