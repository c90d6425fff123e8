/**
 * A client that follows the API's contract: it sends to any node, and retries on another one with the same
 * Idempotency-Key. It records every attempt in the history.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { ChaosCluster } from '#test/chaos/harness/cluster.ts'
import type { Host } from '#test/chaos/harness/host.ts'
import {
  combineOutcomes,
  type RecordedRequest,
  type Attempt,
  type Kind,
  type Outcome,
} from '#test/chaos/history.ts'
import type { Recorder } from '#test/chaos/recorder.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import { sendRequest, timeoutDefaultMs, type HttpResponse, type Request } from './http.ts'
import type { Pace } from './pace.ts'
import { toRecordedResponse, type BodyKind } from './responses.ts'

/** The deadline of an operation, including its retries. */
const giveUpMs = 20_000
/** The delay between attempts. */
const pauseMs = 80
/** The most that doubling makes of an attempt's timeout. */
const timeoutMaxMs = 10_000
/** How long to avoid a node that did not respond, as a browser with several IP addresses does. */
const avoidMs = 2_000

export type OperationSpec = {
  readonly process: string
  readonly kind: Kind
  readonly path: string
  readonly request: Request
  readonly input: RecordedRequest
  readonly reading: BodyKind
  /** Whether to retry until there is a definite response. */
  readonly insists: boolean
  /** Whether to resend an order that got a 202 until it is decided. */
  readonly chases?: boolean
  readonly at?: Host
}

export type OperationResult = {
  readonly outcome: Outcome
  /** The response to the last attempt. */
  readonly response: HttpResponse
  readonly attempt: Attempt
}

export type ClientOptions = {
  readonly cluster: ChaosCluster
  readonly recorder: Recorder
  readonly pace: Pace
  readonly random: SeededRandom
  readonly isOver: () => boolean
}

/** Classifies a response. A request that never reached a node had no effect. */
function classifyOutcome({ status, isUnsent }: HttpResponse): Outcome {
  if (status === null) return isUnsent ? 'fail' : 'unknown'
  if (status < 300) return 'ok'
  return status === 500 || status === 504 ? 'unknown' : 'fail'
}

export class Client {
  readonly #options: ClientOptions
  readonly #avoidedUntilMs = new Map<string, number>()

  constructor(options: ClientOptions) {
    this.#options = options
  }

  get pace(): Pace {
    return this.#options.pace
  }

  /**
   * Runs an operation, with retries until a definite response or the deadline. An attempt that times out or
   * loses its connection doubles the timeout (RFC 6298, section 5.5). Otherwise nodes that are starved of CPU
   * would finish no attempt in time.
   */
  async operate(spec: OperationSpec): Promise<OperationResult> {
    const { recorder } = this.#options
    const operation = recorder.nextOperation()
    const beganMs = recorder.nowMs()
    const attempts: Attempt[] = []
    let { timeoutMs = timeoutDefaultMs } = spec.request
    for (;;) {
      const request = { ...spec.request, timeoutMs }
      const { attempt, response } = await this.#attempt({ ...spec, request }, operation)
      attempts.push(attempt)
      const isFinal = !this.#mayRepeat(spec, response)
      const isOutOfTime = recorder.nowMs() - beganMs > giveUpMs
      if (isFinal || isOutOfTime || !spec.insists)
        return { outcome: combineOutcomes(attempts), response, attempt }
      if (response.status === null && !response.isUnsent)
        timeoutMs = Math.max(timeoutMs, Math.min(2 * timeoutMs, timeoutMaxMs))
      await sleep(pauseMs)
    }
  }

  #mayRepeat(doing: OperationSpec, { status }: HttpResponse): boolean {
    if (status === null || status >= 500 || status === 429) return true
    return status === 202 && doing.chases === true
  }

  async #attempt(
    doing: OperationSpec,
    operation: number,
  ): Promise<{ attempt: Attempt; response: HttpResponse }> {
    const { recorder } = this.#options
    const { process, kind, path, request, input, reading } = doing
    const host = doing.at ?? this.#pick()
    const calledMs = recorder.nowMs()
    const response = await sendRequest(`${host.url}${path}`, request)
    const attempt: Attempt = {
      type: 'attempt',
      process,
      operation,
      kind,
      node: host.name,
      calledMs,
      returnedMs: recorder.nowMs(),
      outcome: classifyOutcome(response),
      status: response.status,
      problem: response.problem,
      input,
      output: toRecordedResponse(response, reading),
    }
    recorder.add(attempt)
    if (response.status === null) this.#avoidedUntilMs.set(host.name, recorder.nowMs() + avoidMs)
    return { attempt, response }
  }

  /** Picks a node, preferring those that responded recently. */
  #pick(): Host {
    const { cluster, recorder, random } = this.#options
    const nowMs = recorder.nowMs()
    const answering = cluster.hosts.filter(
      ({ name, condition }) => condition !== 'avoided' && (this.#avoidedUntilMs.get(name) ?? 0) <= nowMs,
    )
    return random.pick(answering.length === 0 ? cluster.hosts : answering)
  }
}
