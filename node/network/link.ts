/** One lane to one peer: proofs both ways, then hellos, then everything else. A `Pipe` carries its frames. */
import { Fault, assert, isFault } from '../kit/faults.ts'
import type { MemberId } from '../kit/ids.ts'
import type { z } from 'zod'
import type { RaftMessage } from '../raft/types.ts'
import { faultFromWire, faultToWire } from './frames.ts'
import type { Frame, ParsedFrame, PeerFault, RawRequest, RelayFrame } from './frames.ts'
import type { Hello, Proof } from './hello.ts'
import type { LogLimiter } from './limiter.ts'
import type { Lane } from './port.ts'
import { PendingRequests, notSent } from './requests.ts'
import type { Clock, Logger } from '../kit/clock.ts'

/** `full`: the peer does not take what was sent before; nothing was queued. */
export type PipeResult = 'queued' | 'full' | 'too-large'

export interface Pipe {
  send(frame: Frame): PipeResult
  /** Hands what is queued to the network now; otherwise that happens at the end of this turn of the event loop. */
  flush(): void
  /** The peer is trusted from now on to send frames of full size. */
  trusted(): void
  /** Sends what is queued and closes the whole connection that this lane belongs to. */
  close(reason: string): void
}

/** The node that a link belongs to. */
export interface LinkHost {
  readonly clock: Clock
  readonly logger: Logger
  readonly limiter: LogLimiter
  proof(to: MemberId): Proof
  hello(to: MemberId): Hello
  /** Throws the Fault for which the peer is refused. */
  acceptProof(from: MemberId, proof: Proof): void
  accept(from: MemberId, hello: Hello): void
  /** The peer proved the secret. */
  linkProved(link: Link): void
  sameCluster(hello: Hello): boolean
  /** Hellos went through both ways, for the first time or again. */
  linkReady(link: Link): void
  /** One side refused the other. */
  linkRefused(link: Link, fault: Fault): void
  raft(link: Link, message: RaftMessage): void
  /** A message that the peer itself made. */
  gossip(link: Link, topic: string, message: unknown): void
  relay(link: Link, frame: RelayFrame): void
  /** `isOfCluster`: as far as the newest hellos say. */
  request(from: MemberId, request: RawRequest, isOfCluster: boolean): Promise<unknown>
}

/** A refused peer has this long to read the reason. Then it closes the connection itself. */
const refusalGraceMs = 300
/** Requests of one peer that may be in progress here. Further ones are refused (`overloaded`). */
const requestsInProgressMax = 1_024

export class Link {
  readonly peer: MemberId
  readonly lane: Lane
  readonly #pipe: Pipe
  readonly #host: LinkHost
  readonly #pending: PendingRequests
  /** The peer's newest. It holds the secret. */
  #proof: Proof | null = null
  #theirs: Hello | null = null
  /** Own hellos that the peer has not answered. */
  #unanswered = 0
  #inProgress = 0
  #closed = false
  #refused = false

  constructor(options: { peer: MemberId; lane: Lane; pipe: Pipe; host: LinkHost }) {
    this.peer = options.peer
    this.lane = options.lane
    this.#pipe = options.pipe
    this.#host = options.host
    this.#pending = new PendingRequests(options.host)
  }

  /** The peer holds the secret. */
  get isProved(): boolean {
    return this.#proof !== null && !this.#refused && !this.#closed
  }

  /** Both hellos were accepted. */
  get ready(): boolean {
    return !this.#closed && this.#theirs !== null && this.#unanswered === 0
  }

  /** This node and the peer are in one cluster, as far as their newest hellos say. */
  get isOfCluster(): boolean {
    return this.#theirs !== null && this.#host.sameCluster(this.#theirs)
  }

  get hello(): Hello | null {
    return this.#theirs
  }

  /** The newest version of the protocol that the peer speaks; 0 before its proof. */
  get protocol(): number {
    return this.#proof?.protocol ?? 0
  }

  /** Proves this node to the peer: the first word on the stream, and again when the keys have changed. */
  prove(): void {
    this.#pipe.send({ kind: 'proof', proof: this.#host.proof(this.peer) })
  }

  /**
   * This node has other keys now. It proves itself anew, so that the peer can do without the old ones, and refuses a peer that
   * has proved nothing but old ones.
   */
  secretChanged(): void {
    const proof = this.#proof
    if (this.#refused || this.#closed) return
    try {
      if (proof !== null) this.#host.acceptProof(this.peer, proof)
      this.prove()
    } catch (error) {
      if (!isFault(error)) throw error
      // No lasting refusal: the peer's newer proof may be on its way. The next connection decides.
      this.#refuse(new Fault('unauthorized', error.message))
    }
  }

  /** Says hello to a peer that has proved the secret, and again when this node has become part of a cluster. */
  sayHello(): void {
    if (!this.isProved) return
    this.#unanswered += 1
    this.#pipe.send({ kind: 'hello', hello: this.#host.hello(this.peer) })
  }

  /** The stream or its connection is gone. */
  closed(): void {
    if (this.#closed) return
    this.#closed = true
    this.#pending.closeAll()
  }

  /** Sends a frame that may be lost: its sender repeats it, or has a timeout. */
  send(frame: Extract<Frame, { kind: 'raft' | 'gossip' | 'ping' | 'relay' }>): PipeResult {
    return this.#pipe.send(frame)
  }

  /** Sends everything that waits now, not at the end of this turn. */
  flush(): void {
    if (!this.#closed) this.#pipe.flush()
  }

  ask<Answer>(request: RawRequest, answer: z.ZodType<Answer>, timeoutMs: number): Promise<Answer> {
    return this.#pending.ask(request, answer, timeoutMs, (id, sent) => {
      const result = this.#pipe.send({ kind: 'request', id, request: sent })
      if (result === 'full') throw notSent('overloaded', 'the peer does not take what was sent before')
      if (result === 'too-large') throw notSent('too-large', `${sent.kind} does not fit into a frame`)
    })
  }

  receive(parsed: ParsedFrame): void {
    if (this.#closed) return
    if (parsed.ok) this.#handle(parsed.frame)
    else this.#malformed(parsed)
  }

  #malformed({ reason, requestId }: Extract<ParsedFrame, { ok: false }>): void {
    if (this.#theirs === null)
      return this.#refuse(new Fault('invalid-request', `neither a proof nor a hello: ${reason}`))
    const { limiter, logger } = this.#host
    if (limiter.allows(`malformed ${this.peer}`))
      logger.warn(
        { peer: this.peer, lane: this.lane, reason },
        'a peer sent a malformed frame; it is dropped',
      )
    if (requestId !== null) this.#answerFault(requestId, new Fault('invalid-request', reason))
  }

  #handle(frame: Frame): void {
    if (frame.kind === 'refused') return this.#wasRefused(frame.fault)
    if (this.#refused) return
    if (frame.kind === 'proof') return this.#takeProof(frame.proof)
    if (this.#proof === null)
      return this.#refuse(new Fault('unauthorized', `a ${frame.kind} before the proof`))
    if (frame.kind === 'hello') return this.#takeHello(frame.hello)
    // A peer says hello before it reads ours, so nothing else can come first.
    if (this.#theirs === null)
      return this.#refuse(new Fault('unauthorized', `a ${frame.kind} before the hello`))
    switch (frame.kind) {
      case 'welcome':
        if (this.#unanswered === 0) return
        this.#unanswered -= 1
        return this.#maybeReady()
      case 'raft':
        return this.#host.raft(this, frame.message)
      case 'gossip':
        return this.#host.gossip(this, frame.topic, frame.message)
      case 'relay':
        return this.#host.relay(this, frame)
      case 'ping':
        return void this.#pipe.send({ kind: 'pong' })
      case 'pong':
        return
      case 'request':
        return this.#serve(frame.id, frame.request)
      case 'answer':
        return this.#pending.answered(frame.id, frame.value)
      case 'fault':
        return this.#pending.failed(frame.id, frame.fault)
      default: {
        const never: never = frame
        assert(false, `an unknown frame ${JSON.stringify(never)} must not pass the parser`)
      }
    }
  }

  /** False when the host refuses the peer, which is told why. */
  #isAccepted(check: () => void): boolean {
    try {
      check()
      return true
    } catch (error) {
      if (!isFault(error)) throw error
      this.#refuse(error)
      return false
    }
  }

  #takeProof(proof: Proof): void {
    const isFirst = this.#proof === null
    if (!this.#isAccepted(() => this.#host.acceptProof(this.peer, proof))) return
    this.#proof = proof
    if (!isFirst) return
    this.#host.linkProved(this)
    this.sayHello()
  }

  #takeHello(hello: Hello): void {
    if (!this.#isAccepted(() => this.#host.accept(this.peer, hello))) return
    this.#theirs = hello
    this.#pipe.trusted()
    this.#pipe.send({ kind: 'welcome' })
    this.#maybeReady()
  }

  #maybeReady(): void {
    if (!this.ready) return
    this.#host.linkReady(this)
  }

  #refuse(fault: Fault): void {
    if (this.#refused) return
    this.#refused = true
    this.#theirs = null
    this.#pipe.send({ kind: 'refused', fault: faultToWire(fault) })
    this.#host.linkRefused(this, fault)
    this.#host.clock.timer(refusalGraceMs, () => this.#pipe.close(fault.message))
  }

  #wasRefused(wire: PeerFault): void {
    const fault = faultFromWire(wire)
    this.#host.linkRefused(this, new Fault(fault.code, `the peer refused this node: ${fault.message}`))
    this.#pipe.close('refused by the peer')
  }

  #serve(id: number, request: RawRequest): void {
    if (this.#inProgress >= requestsInProgressMax)
      return this.#answerFault(id, notSent('overloaded', 'too many requests of this peer are in progress'))
    this.#inProgress += 1
    this.#host.request(this.peer, request, this.isOfCluster).then(
      (value) => {
        this.#inProgress -= 1
        this.#answer(id, request.kind, value)
      },
      (error: unknown) => {
        this.#inProgress -= 1
        if (!isFault(error))
          this.#host.logger.error(
            { peer: this.peer, request: request.kind, err: error },
            'a request of a peer failed here',
          )
        this.#answerFault(id, error)
      },
    )
  }

  #answer(id: number, kind: string, value: unknown): void {
    if (this.#closed) return
    const result = this.#pipe.send({ kind: 'answer', id, value })
    if (result === 'queued') return
    // The request was served, so `overloaded` would be wrong. Without an answer the peer takes the outcome as unknown.
    if (this.#host.limiter.allows(`answer ${result} ${this.peer}`))
      this.#host.logger.warn({ peer: this.peer, request: kind, result }, 'an answer to a peer was dropped')
    if (result === 'too-large')
      this.#answerFault(id, new Fault('outcome-unknown', 'the answer does not fit into a frame'))
  }

  #answerFault(id: number, error: unknown): void {
    if (!this.#closed) this.#pipe.send({ kind: 'fault', id, fault: faultToWire(error) })
  }
}
