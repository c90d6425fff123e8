import type { Core } from '#node/core/core.ts'
import { getTrustedMs } from '#node/core/log/calendar.ts'
import { writeDurably } from '#node/core/sqlite/group-commit.ts'
import type { Health } from '#node/ops/monitoring/health.ts'
import { collectReports } from '#node/shop/events/delivery/history.ts'
import { outcomes } from '#node/shop/mail/classify.ts'
import type { MailService } from '#node/shop/mail/mailer.ts'
import { createDuty, type Duty, readReport } from './duty.ts'
import {
  alertDetailsRpc,
  noticeSchema,
  troublesMax,
  type AlertsReport,
  type Notice,
  type Trouble,
} from './messages.ts'
import { createNotice, isDeliveryDue, isLater, isNoticeDue, toVersion, type Situation } from './notice.ts'
import type { AlertPorts } from './port.ts'
import { renderNotice } from './text.ts'
import { toTroubles, createTroubleTracker, type TroubleTracker } from './troubles.ts'

/**
 * When an alert email is due, each member waits this many ticks longer than the member before it in the
 * member list. So normally only one member creates the email.
 */
const staggerTicks = 3

/** The row of `local.db` that stores the latest notice (the content of an alert email). */
export type NoticeRow = { get(): unknown; set(notice: Notice): void }

/** The dependencies of the notifier. */
export type NotifierContext = Core<unknown, { readonly alertNotice: NoticeRow }> &
  AlertPorts & {
    readonly mail: Pick<MailService, 'canSend' | 'sendDirectly'>
    readonly cluster: { health(): Health }
    readonly listRecipients: () => string[]
    readonly tickMs: number
  }

/**
 * Turns the troubles of all live members into notices (alert emails), and sends each notice to the owners.
 * It never uses the Raft log, so it also works without a primary.
 */
export class Notifier {
  readonly duty: Duty
  readonly #context: NotifierContext
  readonly #tracker: TroubleTracker
  /**
   * The latest wording of each trouble (health issue) that `#tracker` follows, by key. The most severe come
   * first.
   */
  #seenTroubles = new Map<string, Trouble>()
  #ownKeys: string[] = []
  #notice: Notice | null
  #tickedAtMs: number
  #dueTicks = 0
  #isExchanging = false

  constructor(context: NotifierContext) {
    const { alertAfterMs, clock, mail, rpc, stores, tickMs } = context
    this.#context = context
    this.#tracker = createTroubleTracker(alertAfterMs)
    this.#notice = noticeSchema.safeParse(stores.local.alertNotice.get()).data ?? null
    this.#tickedAtMs = clock.monotonicMs()
    this.duty = createDuty(context, {
      name: 'mail',
      isAble: () => mail.canSend(),
      retryDelays: { minMs: 6 * tickMs, maxMs: alertAfterMs },
      failureMessage: 'failed to send an alert; retrying',
    })
    rpc.handle(alertDetailsRpc, async () => ({
      notice: this.#notice,
      troubles: [...this.#seenTroubles.values()].slice(0, troublesMax),
    }))
  }

  /** The content of the latest alert email that this node knows of. */
  get notice(): Notice | null {
    return this.#notice
  }

  /** Returns this node's part of the heartbeat. */
  report(): AlertsReport {
    return {
      ...(this.#ownKeys.length > 0 && { troubles: this.#ownKeys }),
      ...(this.#notice !== null && { notice: toVersion(this.#notice) }),
    }
  }

  /**
   * Returns whether the latest alert email was delivered to nobody, and reports a trouble that has not
   * ended.
   */
  hasUndeliveredAlert(): boolean {
    const notice = this.#notice
    return notice?.isTold === false && notice.open.some(({ key }) => this.#tracker.getState(key) !== 'ended')
  }

  /**
   * Records the current troubles (health issues). Then it fetches a peer's newer alert email, creates a new
   * one, or sends the current one, as needed. Call it every `tickMs`, once this member has heard from its
   * live peers.
   */
  tick(): void {
    const { clock, logger, members, selfId } = this.#context
    const reports = members.list().flatMap(({ id }) => {
      const report = id === selfId ? {} : readReport(this.#context, id)
      return report === null ? [] : { ...report, id }
    })
    this.#observe(reports.flatMap(({ troubles = [] }) => troubles))
    const own = this.#notice && toVersion(this.#notice)
    const isOutdated = reports.some(({ notice }) => notice !== undefined && isLater(notice, own))
    this.#dueTicks = !isOutdated && isNoticeDue(this.#situation()) ? this.#dueTicks + 1 : 0
    const isTurn = this.#dueTicks > staggerTicks * reports.findIndex(({ id }) => id === selfId)
    if (this.#isExchanging) return
    if (!isOutdated && !isTurn) return this.#pollDelivery()
    this.#isExchanging = true
    this.#exchange(isTurn)
      .catch((error: unknown) => {
        if (!clock.isStopped) logger.error({ reason: String(error) }, 'failed to prepare an alert')
      })
      .finally(() => (this.#isExchanging = false))
  }

  #observe(peerKeys: readonly string[]): void {
    const { clock, cluster, nodeConfig, tickMs } = this.#context
    const { state, troubles: issues } = cluster.health()
    const troubles = toTroubles(issues, state === 'waiting', nodeConfig.node)
    this.#ownKeys = troubles.map((trouble) => trouble.key)
    const nowMs = clock.monotonicMs()
    // Count at most two ticks of elapsed time. If this process was paused, it doesn't know whether the
    // troubles lasted throughout the pause.
    const elapsedMs = Math.min(nowMs - this.#tickedAtMs, 2 * tickMs)
    this.#tickedAtMs = nowMs
    const open = (this.#notice?.open ?? []).map(({ key }) => key)
    this.#tracker.observe(new Set([...this.#ownKeys, ...peerKeys]), open, elapsedMs)
    const earlier = [...this.#seenTroubles.values()].filter(
      ({ key }) => this.#tracker.has(key) && !this.#ownKeys.includes(key),
    )
    this.#seenTroubles = new Map([...troubles, ...earlier].map((item) => [item.key, item]))
  }

  #situation(): Situation {
    const { alertAfterMs: afterMs, clusterTime } = this.#context
    return { last: this.#notice, tracker: this.#tracker, nowMs: getTrustedMs(clusterTime), afterMs }
  }

  /**
   * Fetches the latest notice (the content of an alert email) from each live peer, and keeps the newest.
   * Then, if it is this node's turn and a new notice is still due, creates it.
   */
  async #exchange(isTurn: boolean): Promise<void> {
    const { listRecipients, logger, random } = this.#context
    const details = await collectReports(this.#context, alertDetailsRpc, {})
    for (const { notice } of details) if (notice !== null) this.#adopt(notice)
    if (!isTurn || !isNoticeDue(this.#situation())) return
    const troubles = new Map(this.#seenTroubles)
    for (const trouble of details.flatMap((each) => each.troubles))
      if (!troubles.has(trouble.key)) troubles.set(trouble.key, trouble)
    const id = random.bytes(16).toHex()
    const notice = createNotice(this.#situation(), troubles, { id, owed: listRecipients() })
    if (notice === null) return
    this.#adopt(notice)
    const [open, ended] = [notice.open, notice.ended].map((alerts) => alerts.map((alert) => alert.key))
    if (notice.open.length === 0 || (notice.owed.length > 0 && this.duty.listReports().length > 0))
      logger.info({ open, ended }, 'notifying the owners')
    else
      logger.warn(
        { open },
        'no alert is sent for a lasting problem, because alerts are not set up; see /admin/alerts',
      )
  }

  #adopt(notice: Notice): void {
    const { clock, failureDetector, logger, stores } = this.#context
    if (clock.isStopped || !isLater(toVersion(notice), this.#notice && toVersion(this.#notice))) return
    this.#notice = notice
    failureDetector.announce()
    // Save the alert email to disk, but don't wait for the write or depend on its success. The write fails
    // if the disk is full, and the alert about the full disk must still be sent.
    writeDurably(stores.local, () => stores.local.alertNotice.set(notice)).catch((error: unknown) => {
      if (!clock.isStopped) logger.warn({ reason: String(error) }, 'an alert may be repeated after a restart')
    })
  }

  #pollDelivery(): void {
    this.duty.poll(isDeliveryDue(this.#situation()), () => this.#deliver(this.#notice!))
  }

  /**
   * Tries once to send an alert email to each address that has not received it. Returns the last error, or
   * null.
   */
  async #deliver(notice: Notice): Promise<string | null> {
    const { listRecipients, logger, mail, metrics, readShopProfile } = this.#context
    const content = { ...renderNotice(notice, readShopProfile()), isSentDespite: 'on-hold' as const }
    const recipients = listRecipients()
    let error: string | null = null
    for (const to of notice.owed) {
      const { problem, answer } = recipients.includes(to)
        ? await mail.sendDirectly({ ...content, to }, `alert ${notice.id} ${to}`)
        : ({ problem: 'recipient', answer: 'the address no longer gets alerts' } as const)
      metrics.add(problem === null ? 'alerts_sent_total' : 'alerts_failed_total')
      if (problem === 'recipient')
        logger.warn({ reason: answer }, 'an alert is undeliverable; see /admin/alerts')
      const current = this.#notice
      if (current?.id !== notice.id) return null
      if (problem === null || problem === 'recipient') {
        const owed = current.owed.filter((address) => address !== to)
        this.#adopt({ ...current, owed, isTold: current.isTold || problem === null })
        continue
      }
      // Skip the other addresses if the server is unavailable. But go on if it refuses to send for the shop,
      // because a server that does not relay still accepts an owner at one of its own domains.
      if (outcomes[problem] === 'unavailable' && problem !== 'sender') return answer
      error = answer
    }
    return error
  }
}
