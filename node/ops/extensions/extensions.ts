import type { ReceiverResponse } from '#node/shop/events/delivery/delivery.ts'
import { Dispatcher, tickIntervalMs } from '#node/shop/events/delivery/dispatcher.ts'
import { retryWindowMs } from '#node/shop/events/delivery/queue.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import { formatList } from '#util/format-list.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { sumBy, unique } from '#util/lists.ts'
import { withValues } from '#util/message.ts'
import { ThrottledLog } from '#util/throttled-log.ts'
import { every, repeatingTask } from '#util/timing.ts'
import type { Trouble } from '#util/troubles.ts'
import { HandlerChannel, handlersPart, subscriptions, type ExtensionContext } from './channel.ts'
import { extensionsHeartbeat, partLengthMax, type ExtensionReport } from './messages.ts'
import type { LoadedExtension } from './port.ts'

/**
 * How long an extension's failure is reported as a health issue. It is below the default `--alert-after`, so
 * a single failure sends no e-mail.
 */
export const failingForMs = 120_000
const logIntervalMs = 60_000

/** The state of an extension on one live member. */
export type ExtensionState = ExtensionReport & { readonly node: string }

function toReport({ name, hash, eventTypes }: LoadedExtension): ExtensionReport {
  return { name, hash, ...(eventTypes.length > 0 && { eventTypes: [...eventTypes] }) }
}

/** Dispatches events to the extensions' handlers, and reports the extensions' failures. See README.md. */
export class ExtensionService {
  readonly #context: ExtensionContext
  readonly #log: ThrottledLog
  /** The last failure of each extension on this node, in monotonic time. */
  readonly #failures = new Map<string, { readonly part: string; readonly atMs: number }>()
  /**
   * For each extension that has a subscription but is loaded on no live member, the monotonic time at which
   * this node first noticed that.
   */
  readonly #absentSinceMs = new Map<string, number>()
  #own: readonly ExtensionReport[]
  readonly #dispatcher: Dispatcher<ReceiverResponse>
  /** False in a shop without extensions, which then runs no timer for them. */
  #isActive = false

  constructor(context: ExtensionContext) {
    this.#context = context
    this.#log = new ThrottledLog(context.logger, logIntervalMs, () => context.clock.monotonicMs())
    this.#own = context.extensions.loaded.map(toReport)
    this.#dispatcher = new Dispatcher(context, new HandlerChannel(context, this), context.incarnationId)
    context.fields.provide(extensionsHeartbeat, () =>
      this.#own.length === 0 ? {} : { extensions: [...this.#own] },
    )
  }

  start(): void {
    this.#activateIfNeeded()
    this.#context.records.onChange(() => this.#activateIfNeeded())
  }

  async flushBeforeStop(): Promise<void> {
    await this.#dispatcher.finishAttempts()
  }

  /**
   * Logs and counts an error in an extension's code, and reports it as a health issue. `part` names the
   * failing part, such as `the slot footer`.
   */
  reportFailure(name: string, part: string, error: unknown): void {
    const { clock, metrics } = this.#context
    metrics.add('extension_failures_total')
    this.#failures.set(name, { part: part.slice(0, partLengthMax), atMs: clock.monotonicMs() })
    this.#log.log('error', { extension: name, part, err: error }, 'an extension failed', `${name} ${part}`)
  }

  /** Returns the extensions of this node and of the live members. It is up to a few seconds old. */
  list(): ExtensionState[] {
    const { failureDetector, members, nodeConfig } = this.#context
    const others = failureDetector.livePeers().flatMap((id) => {
      const { extensions = [] } = extensionsHeartbeat.read(failureDetector.lastHeartbeat(id) ?? {})
      return extensions.map((report) => ({ ...report, node: members.get(id)?.node ?? id }))
    })
    return [...this.#own.map((report) => ({ ...report, node: nodeConfig.node })), ...others]
  }

  isLoadedAnywhere(name: string): boolean {
    const hasName = (one: { readonly name: string }): boolean => one.name === name
    return this.#own.some(hasName) || this.list().some(hasName)
  }

  /** Returns an issue for each extension that is failing, and for each that has invalid records. */
  listIssues(): Trouble[] {
    return [...Map.groupBy(this.list(), ({ name }) => name)].flatMap(([name, states]) => {
      const issues: Trouble[] = []
      const failing = states.filter((state) => state.failing !== undefined)
      if (failing.length > 0) {
        const nodes = failing.map(({ node }) => node).sort()
        const parts = formatList(unique(failing.map((state) => state.failing!)).sort(), 'and')
        issues.push({
          kind: 'extension-failing',
          nodes,
          sentence: withValues('The extension {name} fails in {parts}, on {nodes}.', {
            name,
            parts,
            nodes: formatList(nodes, 'and'),
          }),
          remedy: 'Search the nodes’ logs for “an extension failed”, and correct or remove the extension.',
        })
      }
      const count = Math.max(...states.map(({ invalidCount = 0 }) => invalidCount))
      if (count > 0)
        issues.push({
          kind: 'extension-records',
          nodes: [],
          sentence: withValues(
            'The extension {name} can’t read {count} of its records, because their fields differ.',
            { name, count },
          ),
          remedy: 'Correct them in its admin pages, or go back to the version that has written them.',
        })
      return issues
    })
  }

  #activateIfNeeded(): void {
    const context = this.#context
    if (this.#isActive) return
    if (context.extensions.loaded.length === 0 && context.records.list(subscriptions).length === 0) return
    this.#isActive = true
    every(context.clock, tickIntervalMs, () => {
      this.#dispatcher.tick()
      this.#own = context.extensions.loaded.map((extension) => this.#describe(extension))
    })
    const failure = 'could not update the subscriptions of extensions'
    repeatingTask(context, tickIntervalMs, () => this.#updateSubscriptions(), failure)
  }

  #describe(extension: LoadedExtension): ExtensionReport {
    const { name, kinds } = extension
    const { clock, records } = this.#context
    const last = this.#failures.get(name)
    // Report the handlers as failing for as long as an event is waiting for a retry. Retries can be an hour
    // apart, so the last failure alone may be too old to show.
    const delivery = this.#dispatcher.states()?.find((reader) => reader.name === name)?.state
    const waiting = delivery !== undefined && delivery.failingSince !== null ? handlersPart : undefined
    const failing = last !== undefined && clock.monotonicMs() - last.atMs < failingForMs ? last.part : waiting
    const invalidCount = sumBy(kinds, (kind) => records.listInvalid(kind).length)
    return {
      ...toReport(extension),
      ...omitUndefined({ failing }),
      ...(invalidCount > 0 && { invalidCount }),
    }
  }

  async #updateSubscriptions(): Promise<void> {
    const { extensions, fence, readiness } = this.#context
    if (readiness.reason() !== null || fence.isCopy()) return
    try {
      for (const extension of extensions.loaded) await this.#subscribe(extension)
      await this.#deleteAbandoned()
    } catch (error) {
      rethrowUnexpected(error)
      const message = 'could not update the subscriptions of extensions; trying again'
      this.#log.log('warn', { reason: error.message }, message)
    }
  }

  /**
   * Creates an extension's subscription, or adds missing event types to it. Types are never removed, so that
   * two versions of an extension don't undo each other's writes.
   */
  async #subscribe({ name, eventTypes }: LoadedExtension): Promise<void> {
    const { feed, random, records } = this.#context
    const find = () => records.find(subscriptions, name)?.value
    if (eventTypes.every((type) => find()?.types.includes(type))) return
    const { next: after } = await feed.read({ after: 'latest', types: [], limit: 1 })
    const created = { types: [], run: { id: random.bytes(8).toHex(), after } }
    await records.write((batch) => {
      const { types, run } = find() ?? created
      batch.put(subscriptions, { name, types: unique([...types, ...eventTypes]).sort(), run })
    })
  }

  /**
   * Deletes the subscription of an extension that has not been loaded on any member for three days.
   * Otherwise, if the extension were installed again months later, it would get all events of those months.
   */
  async #deleteAbandoned(): Promise<void> {
    const { clock, logger, records } = this.#context
    const nowMs = clock.monotonicMs()
    for (const { name } of records.list(subscriptions)) {
      if (this.isLoadedAnywhere(name)) this.#absentSinceMs.delete(name)
      else if (nowMs - this.#absentSinceMs.getOrInsert(name, nowMs) >= retryWindowMs) {
        await records.write((batch) => batch.delete(subscriptions, name))
        this.#absentSinceMs.delete(name)
        logger.warn({ extension: name }, 'no node has had an extension for three days; dropped its events')
      }
    }
  }
}
