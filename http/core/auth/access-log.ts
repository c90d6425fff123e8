import type { Context } from 'hono'
import { routePath } from 'hono/route'
import { createThrottledLog } from '#http/core/limits.ts'
import type { ClientIpResolver } from '#http/core/server/client-ip.ts'
import { WindowCounter } from '#http/core/server/rate-limits/window-counter.ts'
import type { NodeApi } from '#node/api.ts'
import type { Logger } from '#util/clock.ts'
import { dayMs, minuteMs } from '#util/durations.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { LruMap } from '#util/lru.ts'
import type { ThrottledLog } from '#util/throttled-log.ts'
import { actingAs } from './actor.ts'
import type { Staff } from './roles.ts'

/**
 * The most audit log entries of each action that a node writes per day. Each staff member has these limits,
 * and all unidentified clients share one more set.
 */
export const entriesPerDayMax = {
  'login.succeeded': 100,
  'login.confirmed': 100,
  'login.failed': 20,
  'session.ended': 100,
  'request.refused': 50,
} as const
/**
 * After a failed login or a refused request is recorded, identical events within this window are only
 * counted.
 */
const repeatWindowMs = 5 * minuteMs
/**
 * The size limit of `#omitted`, which has one key per action and staff member. No real shop has this many.
 */
const budgetsMax = 5_000

type Action = keyof typeof entriesPerDayMax
type Known = Pick<Staff, 'kind' | 'id' | 'name'>
/** The kind of credential used for a login. */
export type LoginMethod = 'password' | 'passkey' | 'token'
type Dependencies = { readonly node: NodeApi; readonly clientIps: ClientIpResolver; readonly logger: Logger }

/**
 * Records logins and refused requests in the audit log, with the client's IP address. Requests don't wait for
 * the write. An event that can't be recorded, because of a limit or because there is no primary, goes to the
 * node's log instead.
 */
export class AccessLog {
  readonly #deps: Dependencies
  readonly #entries = new WindowCounter(dayMs)
  readonly #repeats = new WindowCounter(repeatWindowMs)
  /**
   * How many events were left out since the last entry, per action and staff member. The next entry reports
   * this count.
   */
  readonly #omitted = new LruMap<string, number>(budgetsMax)
  readonly #log: ThrottledLog

  constructor(deps: Dependencies) {
    this.#deps = deps
    this.#log = createThrottledLog(deps.logger)
  }

  /**
   * Records a successful login. `login.confirmed` means that a logged-in staff member has authenticated
   * again.
   */
  loggedIn(context: Context, staff: Known, method: LoginMethod, action: Action = 'login.succeeded'): void {
    this.#record(context, action, staff, '', { method })
  }

  /** Records a failed login. The typed input is not recorded, because it may be somebody's password. */
  failed(context: Context, target: Omit<Known, 'kind'> | null, method: LoginMethod): void {
    const actor = { kind: 'anonymous', name: 'anonymous' }
    this.#record(context, 'login.failed', actor, target?.name ?? '', { method }, target?.id)
  }

  /**
   * Records in the audit log that `staff` has ended an admin session. `holder` names the person whose session
   * it was.
   */
  ended(context: Context, staff: Known, holder: string): void {
    this.#record(context, 'session.ended', staff, holder, {})
  }

  /**
   * Records a request that was refused with 403. It stores the route pattern and not the URL, which may
   * identify a customer.
   */
  refused(context: Context, staff: Known): void {
    this.#record(context, 'request.refused', staff, `${context.req.method} ${routePath(context)}`, {})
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
