import { sumBy } from 'es-toolkit/math'
import { Dispatcher, tickIntervalMs } from '#node/shop/events/delivery/dispatcher.ts'
import { formatList } from '#util/format-list.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { withValues } from '#util/message.ts'
import { ThrottledLog } from '#util/throttled-log.ts'
import { every } from '#util/timing.ts'
import type { Trouble } from '#util/troubles.ts'
import { createHandlerChannel, handlersPart, subscriptions, type ExtensionContext } from './channel.ts'
import { extensionsHeartbeat, partLengthMax, type ExtensionReport } from './messages.ts'
import type { LoadedExtension } from './port.ts'
import { keepSubscriptions } from './subscriptions.ts'

/**
 * How long an extension's failure is reported as a health issue. It is below the default `--alert-after`, so
 * a single failure sends no email.
 */
export const failingForMs = 120_000
const logIntervalMs = 60_000

/** The state of an extension on one live member. */
export type ExtensionState = ExtensionReport & { readonly node: string }

function toReport({ name, hash, eventTypes }: LoadedExtension): ExtensionReport {
  return { name, hash, ...(eventTypes.length > 0 && { eventTypes: [...eventTypes] }) }
}

/** Dispatches events to the extensions' handlers, and reports the extensions' failures. See README.md. */
export function createExtensionService(context: ExtensionContext) {
  const { clock, extensions, failureDetector, logger, members, metrics, nodeConfig, records } = context
  /** The last failure of each extension on this node, in monotonic time. */
  const failures = new Map<string, { readonly part: string; readonly atMs: number }>()
  /** False in a shop without extensions, which then runs no timer for them. */
  let isActive = false
  const log = new ThrottledLog(logger, logIntervalMs, () => clock.monotonicMs())
  let own = extensions.loaded.map(toReport)
  const channel = createHandlerChannel(context, { isLoadedAnywhere, list, reportFailure })
  const dispatcher = new Dispatcher(context, channel, context.incarnationId)

  context.fields.provide(extensionsHeartbeat, () => (own.length === 0 ? {} : { extensions: [...own] }))
  context.troubles.add(() => listIssues(list()))

  /** Returns the extensions of this node and of the live members. It is up to a few seconds old. */
  function list(): ExtensionState[] {
    const others = failureDetector.livePeers().flatMap((id) => {
      const { extensions = [] } = extensionsHeartbeat.read(failureDetector.lastHeartbeat(id) ?? {})
      return extensions.map((report) => ({ ...report, node: members.get(id)?.node ?? id }))
    })
    return [...own.map((report) => ({ ...report, node: nodeConfig.node })), ...others]
  }

  function isLoadedAnywhere(name: string): boolean {
    const hasName = (one: { readonly name: string }): boolean => one.name === name
    return own.some(hasName) || list().some(hasName)
  }

  /**
   * Logs and counts an error in an extension's code, and reports it as a health issue. `part` names the
   * failing part, such as `the slot footer`.
   */
  function reportFailure(name: string, part: string, error: unknown): void {
    metrics.add('extension_failures_total')
    failures.set(name, { part: part.slice(0, partLengthMax), atMs: clock.monotonicMs() })
    log.log('error', { extension: name, part, err: error }, 'an extension failed', `${name} ${part}`)
  }

  function activateIfNeeded(): void {
    if (isActive || (extensions.loaded.length === 0 && records.list(subscriptions).length === 0)) return
    isActive = true
    every(clock, tickIntervalMs, () => {
      dispatcher.tick()
      own = extensions.loaded.map(describe)
    })
    keepSubscriptions(context, log, isLoadedAnywhere)
  }

  function describe(extension: LoadedExtension): ExtensionReport {
    const { name, kinds } = extension
    const last = failures.get(name)
    // Report the handlers as failing for as long as an event is waiting for a retry. Retries can be an hour
    // apart, so the last failure alone may be too old to show.
    const delivery = dispatcher.states()?.find((reader) => reader.name === name)?.state
    const waiting = delivery !== undefined && delivery.failingSince !== null ? handlersPart : undefined
    const failing = last !== undefined && clock.monotonicMs() - last.atMs < failingForMs ? last.part : waiting
    const invalidCount = sumBy(kinds, (kind) => records.listInvalid(kind).length)
    return {
      ...toReport(extension),
      ...omitUndefined({ failing }),
      ...(invalidCount > 0 && { invalidCount }),
    }
  }

  return {
    isLoadedAnywhere,
    list,
    reportFailure,
    flushBeforeStop: dispatcher.finishAttempts,

    start(): void {
      activateIfNeeded()
      records.onChange(activateIfNeeded)
    },
  }
}

/** Returns an issue for each extension that is failing, and for each that has invalid records. */
function listIssues(all: readonly ExtensionState[]): Trouble[] {
  return [...Map.groupBy(all, ({ name }) => name)].flatMap(([name, states]) => {
    const issues: Trouble[] = []
    const failing = states.filter((state) => state.failing !== undefined)
    if (failing.length > 0) {
      const nodes = failing.map((extension) => extension.node).sort()
      const parts = formatList([...new Set(failing.map((state) => state.failing!))].sort(), 'and')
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
