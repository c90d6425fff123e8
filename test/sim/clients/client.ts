/**
 * A client as HTTP would be: a request goes to one node, may be answered, refused, lost or late, and is repeated with its
 * key. Tells what it knows, and what may still be running somewhere.
 */
import { isFault } from '../../../node/kit/faults.ts'
import type { Fault, FaultCode } from '../../../node/kit/faults.ts'
import type { NodeName, UserId } from '../../../node/kit/ids.ts'
import type { Replica } from '../../../node/api.ts'
import type { Cluster } from '../machines/cluster.ts'
import type { Host, Life } from '../machines/host.ts'
import { silentCloseMs } from '../machines/network.ts'
import type { SeededRandom } from '../machines/random.ts'

/** A client that waits longer has given up. */
const requestTimeoutMs = 8_000
const retriesMax = 6
/** A forwarded request may reach a paused or cut-off home until their connection is closed. */
const passedOnLifeMs = silentCloseMs + 3_000

/** `refused` says that it did not and will not happen. */
export type Outcome<T> =
  | { kind: 'done'; value: T }
  | { kind: 'refused'; fault: Fault }
  | { kind: 'unknown'; reason: string }

/** One operation with all its attempts. */
export type Operation<T> = {
  outcome: Outcome<T>
  /** No attempt of it runs at any server any more, nor ever will. */
  ended: () => boolean
  /** The attempt that answered also did the work; no earlier attempt did it elsewhere. */
  sole: boolean
}

type Attempt = { running: boolean }
/** The home that did it, if that is certain. */
export type ServedBy = { node: NodeName; epoch: number } | null

/** The result of an API call at one server. */
type Answer<T> =
  | { kind: 'answer'; value: T }
  | { kind: 'fault'; fault: Fault }
  | { kind: 'lost'; reason: string }

const unknownCodes: ReadonlySet<FaultCode> = new Set(['internal', 'outcome-unknown'])
const retriedCodes: ReadonlySet<FaultCode> = new Set([
  'internal',
  'outcome-unknown',
  'no-primary',
  'no-home',
  'behind',
  'overloaded',
  'disk-full',
])

export type Tally = { [what: string]: number }

export class Client {
  readonly #cluster: Cluster
  readonly #random: SeededRandom
  readonly tally: Tally
  /** Counts the operations of shoppers and administrators; all attempts of one count once. */
  operations = 0
  /** The node that gets every request, in a scripted scenario; null picks a node at random each time. */
  target: Host | null = null

  constructor(cluster: Cluster, random: SeededRandom, tally: Tally) {
    this.#cluster = cluster
    this.#random = random
    this.tally = tally
  }

  count(what: string): void {
    this.tally[what] = (this.tally[what] ?? 0) + 1
  }

  /** At any node; repeated at others until there is an answer, up to a bound. */
  async anywhere<T>(work: (api: Replica, host: Host, life: Life) => Promise<T>): Promise<Operation<T>> {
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
          return toOutcome(await this.#send(host, attempt, (life) => work(life.api, host, life)))
        }),
      )
      isUnknown ||= outcomes.some(({ kind }) => kind === 'unknown')
      last = outcomes.find(({ kind }) => kind === 'done') ?? outcomes.at(-1) ?? last
      if (last.kind === 'done') break
      if (last.kind === 'refused' && !retriedCodes.has(last.fault.code)) break
      this.count(last.kind === 'refused' ? last.fault.code : 'lost answers')
    }
    // A definite refusal says nothing about an earlier attempt of which nothing was heard.
    if (last.kind === 'refused' && isUnknown)
      last = { kind: 'unknown', reason: 'an earlier attempt was not answered' }
    return { outcome: last, ended: () => attempts.every(({ running }) => !running), sole: sent === 1 }
  }

  /** Asks any node for work that belongs to the user's home. */
  async atHome<T>(
    user: UserId,
    work: (api: Replica) => Promise<T>,
  ): Promise<Operation<T> & { servedBy: ServedBy }> {
    let servedBy: ServedBy = null
    let isRepeated = false
    const attempts: { readonly life: Life; endedAtMs: number | null }[] = []
    const operation = await this.anywhere(async (api, _host, life) => {
      const attempt: (typeof attempts)[number] = { life, endedAtMs: null }
      attempts.push(attempt)
      const { homes, counters } = life.replica.parts
      const before = homes.record(user)
      const repeats = counters.value('requests_repeated_total')
      try {
        const value = await work(api)
        const after = homes.record(user)
        const isSame = before?.epoch === after?.epoch && before?.home === after?.home
        const node =
          after === null ? null : (this.#cluster.hosts.find(({ id }) => id === after.home)?.name ?? null)
        servedBy = isSame && after !== null && node !== null ? { node, epoch: after.epoch } : null
        return value
      } finally {
        isRepeated ||= counters.value('requests_repeated_total') > repeats
        attempt.endedAtMs = this.#cluster.nowMs
      }
    })
    const isOver = ({ life, endedAtMs }: (typeof attempts)[number]): boolean =>
      !life.alive || (endedAtMs !== null && this.#cluster.nowMs > endedAtMs + passedOnLifeMs)
    const ended = (): boolean => operation.ended() && attempts.every(isOver)
    return { ...operation, ended, sole: operation.sole && !isRepeated, servedBy }
  }

  #pickHosts(): Host[] {
    if (this.target !== null) return [this.target]
    // An impatient client, or a proxy, sends the same thing to two nodes at once.
    return this.#random.chance(0.06) ? [this.#anyHost(), this.#anyHost()] : [this.#anyHost()]
  }

  #anyHost(): Host {
    const up = this.#cluster.hosts.filter((host) => host.isUp)
    // Mostly one that is there, as a client learns; sometimes a dead one.
    return this.#random.pick(up.length > 0 && this.#random.chance(0.9) ? up : this.#cluster.hosts)
  }

  /** One request to one node over a network that is the client's own: it may be slow, and the node may die. */
  #send<T>(host: Host, attempt: Attempt, work: (life: Life) => Promise<T>): Promise<Answer<T>> {
    const { scheduler } = this.#cluster
    this.count('requests')
    return new Promise((resolve) => {
      const lost = (reason: string): void => resolve({ kind: 'lost', reason })
      scheduler.after(requestTimeoutMs, () => lost('no answer in time'))
      scheduler.after(this.#random.between(1, 20), () => {
        const { life } = host
        if (life === null) {
          attempt.running = false
          return lost('connection refused')
        }
        const forget = life.onEnd(() => {
          attempt.running = false
          scheduler.after(1, () => lost('connection broken'))
        })
        const finish = (answer: Answer<T>): void => {
          attempt.running = false
          forget()
          life.clock.run(() => void scheduler.after(this.#random.between(1, 20), () => resolve(answer)))
        }
        life.clock.run(() => {
          attempt.running = true
          work(life).then(
            (value) => finish({ kind: 'answer', value }),
            (error: unknown) => finish(this.#failed(host, life, error)),
          )
        })
      })
    })
  }

  #failed(host: Host, life: Life, error: unknown): Answer<never> {
    if (isFault(error)) return { kind: 'fault', fault: error }
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
    if (life.alive) this.#cluster.violation(`P9: ${host.name} answered a request with a bug: ${text}`)
    return { kind: 'lost', reason: text }
  }
}

function toOutcome<T>(answer: Answer<T>): Outcome<T> {
  switch (answer.kind) {
    case 'answer':
      return { kind: 'done', value: answer.value }
    case 'fault':
      return unknownCodes.has(answer.fault.code)
        ? { kind: 'unknown', reason: answer.fault.code }
        : { kind: 'refused', fault: answer.fault }
    case 'lost':
      return { kind: 'unknown', reason: answer.reason }
    default: {
      const never: never = answer
      throw new Error(`unknown answer ${String(never)}`)
    }
  }
}
