import type { Context } from 'hono'
import { throttledLogIntervalMs } from '#http/core/limits.ts'
import type { ClientIpResolver } from '#http/core/server/client-ip.ts'
import { WindowCounter } from '#http/core/server/rate-limits/window-counter.ts'
import type { NodeApi } from '#node/api.ts'
import type { Logger } from '#util/clock.ts'
import { dayMs, minuteMs } from '#util/durations.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { LruMap } from '#util/lru.ts'
import { ThrottledLog } from '#util/throttled-log.ts'
import { actingAs } from './actor.ts'
import type { Staff } from './roles.ts'

/** The most entries that a node writes in a day, for each staff member and for all unknown ones together. */
export const entriesPerDayMax = {
  'login.succeeded': 100,
  'login.confirmed': 100,
  'login.failed': 20,
  'session.ended': 100,
  'request.refused': 50,
} as const
/** For how long a failure or a refusal is only counted, after an equal one was recorded. */
const repeatWindowMs = 5 * minuteMs
/** More than there can be actions times staff members. */
const budgetsMax = 5_000

type Action = keyof typeof entriesPerDayMax
type Known = Pick<Staff, 'kind' | 'id' | 'name'>
/** What somebody has logged in with. */
export type LoginMethod = 'password' | 'passkey' | 'token'
type Dependencies = { readonly node: NodeApi; readonly clientIps: ClientIpResolver; readonly logger: Logger }

/**
 * Records logins and refusals in the audit log, with the client's address. No request waits for it. What the
 * audit log does not get, because of a limit or without a primary, goes to the node's log.
 */
export class AccessLog {
  readonly #deps: Dependencies
  readonly #entries = new WindowCounter(dayMs)
  readonly #repeats = new WindowCounter(repeatWindowMs)
  /** The events since each budget's last entry. Its next entry has their number. */
  readonly #omitted = new LruMap<string, number>(budgetsMax)
  readonly #log: ThrottledLog

  constructor(deps: Dependencies) {
    this.#deps = deps
    this.#log = new ThrottledLog(deps.logger, throttledLogIntervalMs, () => performance.now())
  }

  /** Records a login, or with `login.confirmed` its repetition within a session. */
  loggedIn(context: Context, staff: Known, method: LoginMethod, action: Action = 'login.succeeded'): void {
    this.#record(context, action, staff, '', { method })
  }

  /** Records a wrong credential. What was typed stays out, because it may be somebody's password. */
  failed(context: Context, target: Omit<Known, 'kind'> | null, method: LoginMethod): void {
    const actor = { kind: 'anonymous', name: 'anonymous' }
    this.#record(context, 'login.failed', actor, target?.name ?? '', { method }, target?.id)
  }

  /** Records that a staff member has ended a session of `holder`. */
  ended(context: Context, staff: Known, holder: string): void {
    this.#record(context, 'session.ended', staff, holder, {})
  }

  /** Records a 403. It names the route, because a URL may name a customer. */
  refused(context: Context, staff: Known): void {
    this.#record(context, 'request.refused', staff, `${context.req.method} ${context.req.routePath}`, {})
  }

  #record(
    context: Context,
    action: Action,
    { kind, id, name }: { readonly kind: string; readonly id?: string; readonly name: string },
    subject: string,
    details: { readonly method?: LoginMethod },
    holder = id ?? '',
  ): void {
    const { node, clientIps, logger } = this.#deps
    const address = clientIps.of(context)
    const logFields = { action, by: name, subject, address }
    const budget = `${action} ${holder}`
    const event = `${budget} ${address} ${subject}`
    const omitted = this.#omitted.get(budget) ?? 0
    if (this.#repeats.count(event) > 0 || this.#entries.count(budget) >= entriesPerDayMax[action]) {
      this.#omitted.set(budget, omitted + 1)
      return this.#log.log('info', logFields, 'left a repeated login or refusal out of the audit log', budget)
    }
    if (action === 'login.failed' || action === 'request.refused') this.#repeats.increment(event)
    this.#entries.increment(budget)
    this.#omitted.set(budget, 0)
    const fields = Object.entries({ address, ...details, ...(omitted > 0 && { omitted: String(omitted) }) })
    const changes = fields.map(([field, after]) => ({ field, before: null, after }))
    const actor = { kind, name, ...omitUndefined({ id }) }
    actingAs(actor, () => node.audit.record(action, subject, changes)).catch((error: unknown) =>
      logger.warn(
        { ...logFields, reason: String(error) },
        'a login or refusal is missing from the audit log',
      ),
    )
  }
}
