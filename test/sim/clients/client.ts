import type { Cluster, Tally } from '#test/sim/machines/cluster.ts'
import type { Host, SimIncarnation } from '#test/sim/machines/host.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import { silentCloseMs } from '#test/sim/machines/wire.ts'
import { isSoukError, type SoukError, type ErrorCode } from '#util/errors.ts'
import type { NodeName, UserId } from '#util/ids.ts'

const requestTimeoutMs = 8_000
const retriesMax = 6
/**
 * How long a forwarded request can still reach a paused or partitioned home server: until the connection
 * closes.
 */
const forwardedLifetimeMs = silentCloseMs + 3_000

/** The result of an operation. `refused` means that it has not taken effect and never will. */
export type Outcome<T> =
  | { kind: 'done'; value: T }
  | { kind: 'refused'; fault: SoukError }
  | { kind: 'unknown'; reason: string }

/** One operation with all its attempts. */
export type Operation<T> = {
  outcome: Outcome<T>
  /** Returns true once no attempt can still execute on any server. */
  ended: () => boolean
  /** Whether there was only one attempt, so the server that responded also did the work. */
  sole: boolean
}

type Attempt = { running: boolean }
/** The home server that executed a request, or null if that is uncertain. */
export type ServedBy = { node: NodeName; epoch: number } | null

/** The result of an API call at one server. */
type AttemptResult<T> =
  | { kind: 'answer'; value: T }
  | { kind: 'fault'; fault: SoukError }
  | { kind: 'lost'; reason: string }

const unknownCodes: ReadonlySet<ErrorCode> = new Set(['internal', 'outcome-unknown'])
const retriedCodes: ReadonlySet<ErrorCode> = new Set([
  'internal',
  'outcome-unknown',
  'no-primary',
  'no-home',
  'behind',
  'overloaded',
  'disk-full',
])

/**
 * Calls the node API as an HTTP client would: requests can be refused, lost or late, and are retried on other
 * nodes.
 */
export class Client {
  readonly #cluster: Cluster
  readonly #random: SeededRandom
  readonly tally: Tally
  /** The number of operations, not counting retries. */
  operations = 0
  /** The node that gets every request, in a scripted scenario; null picks a node at random each time. */
  target: Host | null = null
  /** The home server that each user's session names. */
  readonly hints = new Map<UserId, NodeName>()

  constructor(cluster: Cluster, random: SeededRandom, tally: Tally) {
    this.#cluster = cluster
    this.#random = random
    this.tally = tally
  }

  count(what: string): void {
    this.tally[what] = (this.tally[what] ?? 0) + 1
  }

  /**
   * Runs `work` on a random node. Retries elsewhere after a lost response or a retryable error, up to
   * `retriesMax` times.
   */
  async callAnyNode<T>(
    work: (api: Host['api'], host: Host, incarnation: SimIncarnation) => Promise<T>,
  ): Promise<Operation<T>> {
    this.operations += 1
    const attempts: Attempt[] = []
    let last: Outcome<T> = { kind: 'unknown', reason: 'nothing was tried' }
    let isUnknown = false
    let sent = 0
    for (let retry = 0; retry < retriesMax; retry += 1) {
      if (retry > 0) await this.#cluster.sleep(this.#random.between(100, 900))
      const hosts = this.#pickHosts()
      sent += hosts.length
      const outcomes = await Promise.all(
        hosts.map(async (host) => {
          const attempt: Attempt = { running: true }
          attempts.push(attempt)
          return toOutcome(
            await this.#send(host, attempt, (incarnation) => work(incarnation.api, host, incarnation)),
          )
        }),
      )
      isUnknown ||= outcomes.some(({ kind }) => kind === 'unknown')
      last = outcomes.find(({ kind }) => kind === 'done') ?? outcomes.at(-1) ?? last
      if (last.kind === 'done') break
      if (last.kind === 'refused' && !retriedCodes.has(last.fault.code)) break
      this.count(last.kind === 'refused' ? last.fault.code : 'lost responses')
    }
    // A refusal does not rule out that an earlier attempt with an unknown outcome took effect.
    if (last.kind === 'refused' && isUnknown)
      last = { kind: 'unknown', reason: 'an earlier attempt got no response' }
    return { outcome: last, ended: () => attempts.every(({ running }) => !running), sole: sent === 1 }
  }

  /**
   * Like `callAnyNode`, for work that is forwarded to the user's home server. Also reports which one executed
   * it.
   */
  async callHome<T>(
    user: UserId,
    work: (api: Host['api'], incarnation: SimIncarnation) => Promise<T>,
  ): Promise<Operation<T> & { servedBy: ServedBy }> {
    let isRepeated = false
    const attempts: { readonly incarnation: SimIncarnation; endedAtMs: number | null }[] = []
    const operation = await this.callAnyNode(async (api, _host, incarnation) => {
      const attempt: (typeof attempts)[number] = { incarnation, endedAtMs: null }
      attempts.push(attempt)
      const { homes, metrics } = incarnation.replica.parts
      const hint = this.hints.get(user)
      if (hint !== undefined) api.hintHome(user, hint)
      const before = homes.assignment(user)
      const repeats = metrics.value('requests_repeated_total')
      try {
        const value = await work(api, incarnation)
        const after = homes.assignment(user)
        const isSame = before?.epoch === after?.epoch && before?.home === after?.home
        const node =
          after === null ? null : (this.#cluster.hosts.find(({ id }) => id === after.home)?.name ?? null)
        const servedBy = isSame && after !== null && node !== null ? { node, epoch: after.epoch } : null
        // Keep it with the value, because the two attempts of a hedged request may reach different home
        // servers.
        return { value, servedBy }
      } finally {
        isRepeated ||= metrics.value('requests_repeated_total') > repeats
        attempt.endedAtMs = this.#cluster.nowMs
      }
    })
    const isOver = ({ incarnation, endedAtMs }: (typeof attempts)[number]): boolean =>
      !incarnation.alive || (endedAtMs !== null && this.#cluster.nowMs > endedAtMs + forwardedLifetimeMs)
    const ended = (): boolean => operation.ended() && attempts.every(isOver)
    const sole = operation.sole && !isRepeated
    if (operation.outcome.kind !== 'done') return { outcome: operation.outcome, ended, sole, servedBy: null }
    const { value, servedBy } = operation.outcome.value
    return { outcome: { kind: 'done', value }, ended, sole, servedBy }
  }

  #pickHosts(): Host[] {
    if (this.target !== null) return [this.target]
    // Sometimes duplicates the request to two nodes, as a hedging client or proxy does.
    return this.#random.chance(0.06) ? [this.#anyHost(), this.#anyHost()] : [this.#anyHost()]
  }

  #anyHost(): Host {
    const up = this.#cluster.hosts.filter((host) => host.isUp)
    // Usually picks a running node, sometimes any node.
    return this.#random.pick(up.length > 0 && this.#random.chance(0.9) ? up : this.#cluster.hosts)
  }

  /**
   * Sends one attempt with random latency. The client's link is not affected by the cluster's network faults.
   */
  #send<T>(
    host: Host,
    attempt: Attempt,
    work: (incarnation: SimIncarnation) => Promise<T>,
  ): Promise<AttemptResult<T>> {
    const { scheduler } = this.#cluster
    this.count('requests')
    return new Promise((resolve) => {
      const lost = (reason: string): void => resolve({ kind: 'lost', reason })
      scheduler.after(requestTimeoutMs, () => lost('timed out'))
      scheduler.after(this.#random.between(1, 20), () => {
        const { incarnation } = host
        if (incarnation === null) {
          attempt.running = false
          return lost('connection refused')
        }
        const forget = incarnation.onEnd(() => {
          attempt.running = false
          scheduler.after(1, () => lost('connection broken'))
        })
        const finish = (result: AttemptResult<T>): void => {
          attempt.running = false
          forget()
          incarnation.clock.run(
            () => void scheduler.after(this.#random.between(1, 20), () => resolve(result)),
          )
        }
        incarnation.clock.run(() => {
          attempt.running = true
          work(incarnation).then(
            (value) => finish({ kind: 'answer', value }),
            (error: unknown) => finish(this.#classifyError(host, incarnation, error)),
          )
        })
      })
    })
  }

  #classifyError(host: Host, incarnation: SimIncarnation, error: unknown): AttemptResult<never> {
    if (isSoukError(error)) return { kind: 'fault', fault: error }
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
    if (incarnation.alive) this.#cluster.violation(`P9: ${host.name} threw an unexpected error: ${text}`)
    return { kind: 'lost', reason: text }
  }
}

function toOutcome<T>(result: AttemptResult<T>): Outcome<T> {
  switch (result.kind) {
    case 'answer':
      return { kind: 'done', value: result.value }
    case 'fault':
      return unknownCodes.has(result.fault.code)
        ? { kind: 'unknown', reason: result.fault.code }
        : { kind: 'refused', fault: result.fault }
    case 'lost':
      return { kind: 'unknown', reason: result.reason }
    default: {
      const never: never = result
      throw new Error(`unknown result ${String(never)}`)
    }
  }
}
