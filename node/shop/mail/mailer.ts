import { hash } from 'node:crypto'
import { getTrustedMs } from '#node/core/log/calendar.ts'
import type { ResponseOf } from '#node/core/network/messages.ts'
import type { Run } from '#node/shop/events/delivery/delivery.ts'
import { Dispatcher, tickIntervalMs } from '#node/shop/events/delivery/dispatcher.ts'
import type { PatiencePort } from '#node/shop/events/delivery/failing.ts'
import { collectReports, mergeDeliveries } from '#node/shop/events/delivery/history.ts'
import { ascending } from '#util/comparators.ts'
import { hourMs } from '#util/durations.ts'
import { toComparableEmail } from '#util/email.ts'
import { ignoreExpected, conflict } from '#util/errors.ts'
import { every, noPrimary, repeatingTask } from '#util/timing.ts'
import { MailChannel, type MailContext } from './channel.ts'
import { expireMails, queueMail } from './commands.ts'
import { mailRunSetting, audiences, mailSetting, type Audience, type Mail } from './mail.ts'
import { mailReportRpc, resendMailRpc, retryMailRpc } from './messages.ts'
import type { SmtpClient } from './port.ts'
import { createMailPreviews } from './previews.ts'
import { listExpiredMails, type QueuedMail } from './queued.ts'
import { mergeStates, toAudience, toReader } from './readers.ts'
import type { MailDelivery, MailProblem, MailResult, MailStatus } from './status.ts'
import { watchMail } from './troubles.ts'

/** Timeout for the primary to queue an email again and commit that. */
const resendTimeoutMs = 5_000
const testText = 'This is a test email from your shop. Its SMTP server and sender address work.'

/** Sends the shop's emails, as scheduled by the primary, and reports their status from any node. */
export function createMailService(context: MailContext & PatiencePort) {
  const { alertAfterMs, log, logger, rpc, settings, shop, smtp } = context
  const previews = createMailPreviews(context)
  const channel = new MailChannel(context)
  const dispatcher = new Dispatcher(context, channel)

  watchMail(context, channel, alertAfterMs)
  rpc.handle(retryMailRpc, async () => {
    dispatcher.retryNow()
    return {}
  })
  rpc.handle(resendMailRpc, async (_from, { event, audience }) => {
    const [row] = shop.events.after(event - 1, 1)
    await dispatcher.redeliver(toReader(audience, row?.type ?? ''), event)
    return {}
  })

  return {
    ...createStatus(context, channel, dispatcher),
    previews,
    isOn: () => isOn(context),
    start: () => startJobs(context, dispatcher),
    flushBeforeStop: dispatcher.finishAttempts,
    counts: () => dispatcher.counts(),

    /**
     * Queues an extension's email. Further calls with the same `key` and recipient within seven days have no
     * effect.
     *
     * @throws `conflict` if too many emails are stored, `no-primary`, `outcome-unknown`
     */
    async queue(key: string, mail: QueuedMail): Promise<void> {
      const owner = toComparableEmail(mail.to)
      await log.submit(queueMail, { id: hash('sha256', JSON.stringify([key, owner])), owner, mail })
    },

    /**
     * Returns true if this node has an SMTP server and a sender address. Unlike `isOn`, this does not depend
     * on a log entry having switched email on.
     */
    canSend: (): boolean => smtp() !== null && settings.read(mailSetting).value.senderAddress !== null,

    /** Sends a test email from this node, and returns the server's response. */
    async test(to: string, senderName: string): Promise<MailDelivery> {
      const html = `<!doctype html><html lang="en"><body><p>${testText}</p></body></html>`
      const mail = { to, senderName, subject: 'Test email', text: testText, html, attachments: [] }
      return await channel.sendTest(mail)
    },

    /**
     * Makes one attempt to send an email from this node, and returns whether it was accepted. The email
     * bypasses the queue, so it is not retried and can't be previewed.
     */
    async sendOnce(mail: Mail): Promise<boolean> {
      const { problem, answer } = await channel.sendOnce(mail)
      if (problem !== null) logger.warn({ reason: answer }, 'failed to send an email to staff')
      return problem === null
    },

    /**
     * Like `sendOnce`, but returns the problem instead of logging it. Attempts with one `key` share a
     * Message-ID.
     */
    async sendDirectly(mail: Mail, key: string): Promise<Pick<MailDelivery, 'problem' | 'answer'>> {
      return await channel.sendOnce(mail, key)
    },

    /**
     * Queues an email again. It is rendered anew, so it goes to the order's current address.
     * @throws SoukError `not-found`, `conflict` while email is off or if the email is out of date,
     * `no-primary`, `overloaded` or `outcome-unknown`.
     */
    async resend(event: number, audience: Audience): Promise<void> {
      const { mail } = await previews.get(event, audience)
      if (mail.isObsolete) throw conflict('this email is out of date, so it can’t be sent again')
      if (!isOn(context)) throw conflict('email is off, because no node has an SMTP server')
      const primary = log.primary()
      if (primary === null) throw noPrimary('no primary is known')
      await rpc.request(primary.id, resendMailRpc, { event, audience }, { timeoutMs: resendTimeoutMs })
    },
  }
}

/** The object that `createMailService` returns. */
export type MailService = ReturnType<typeof createMailService>

/** Reports the state of email, and discards what waits. */
function createStatus(context: MailContext, channel: MailChannel, dispatcher: Dispatcher<MailResult>) {
  const { nodeConfig, rpc, settings, smtp } = context
  rpc.handle(mailReportRpc, async () => report())

  /** Returns true if email is on and has a sender address. */
  function isConfigured(): boolean {
    return isOn(context) && settings.read(mailSetting).value.senderAddress !== null
  }

  /** Returns the state of email in the whole cluster, collected from all live members. */
  async function status(): Promise<MailStatus> {
    const reports = [report(), ...(await collectReports(context, mailReportRpc, {}))]
    const primary = isOn(context) ? reports.find(({ queues }) => queues.length > 0) : undefined
    const hasSmtp = reports.some((report) => report.hasSmtp)
    return {
      isOn: isOn(context),
      nodes: reports
        .map((report) => ({ node: report.node, hasSmtp: report.hasSmtp }))
        .toSorted(ascending(({ node }) => node)),
      queues: primary?.queues ?? [],
      problem: primary === undefined ? null : hasSmtp ? findProblem(primary) : 'no-smtp',
      deliveries: mergeDeliveries(reports),
    }
  }

  function report(): ResponseOf<typeof mailReportRpc> {
    const states = Map.groupBy(dispatcher.states() ?? [], ({ name }) => toAudience(name))
    return {
      node: nodeConfig.node,
      hasSmtp: smtp() !== null,
      queues: Array.from(states, ([audience, own]) => ({
        audience,
        state: own.map(({ state }) => state).reduce(mergeStates),
      })),
      deliveries: audiences.flatMap((audience) => channel.history.list(audience)),
    }
  }

  function findProblem(primary: ResponseOf<typeof mailReportRpc>): MailProblem | null {
    if (!isConfigured()) return 'no-sender'
    const failing = primary.queues.filter(({ state }) => state.failingSince !== null)
    const latest = mergeDeliveries([primary]).find(
      ({ event, audience, problem }) =>
        event !== null &&
        problem !== 'recipient' &&
        problem !== 'limit' &&
        failing.some((queue) => queue.audience === audience),
    )
    return latest?.problem ?? null
  }

  return {
    status,
    isConfigured,

    /**
     * Discards the waiting and the failed emails. If no node has an SMTP server, it also switches email
     * off.
     * @throws SoukError `no-primary` or `outcome-unknown`.
     */
    async discard(): Promise<void> {
      const { isOn, nodes } = await status()
      const run = isOn && nodes.some(({ hasSmtp }) => hasSmtp) ? await newRun(context) : null
      await settings.update(mailRunSetting, () => run)
    },
  }
}

/** Runs the dispatcher, and the jobs that keep email going. */
function startJobs(context: MailContext, dispatcher: Dispatcher<MailResult>): void {
  const { clock, clusterTime, log, logger, members, rpc, settings, shop } = context
  /** The configuration at the last tick. */
  let configuration: { readonly smtp: SmtpClient | null; readonly revision: number } | null = null
  let isSwitchingOn = false

  every(clock, tickIntervalMs, () => {
    switchOn()
    retryIfReconfigured()
    dispatcher.tick()
  })
  repeatingTask(context, hourMs, expire, 'failed to delete expired emails')

  async function expire(): Promise<void> {
    while (log.mayRunJobs() && listExpiredMails(shop.records, getTrustedMs(clusterTime), 1).length > 0)
      if (!(await log.submit(expireMails, {}).catch(ignoreExpected))) return
  }

  /**
   * Switches email on if it is off and this node has an SMTP server. Delivery starts at the current end of
   * the event feed, so older events get no email.
   */
  function switchOn(): void {
    if (isSwitchingOn || context.smtp() === null || isOn(context) || !members.selfIsMember()) return
    isSwitchingOn = true
    newRun(context)
      .then((run) => settings.update(mailRunSetting, (current) => current ?? run))
      .then(
        (run) => logger.info({ after: run?.after }, 'switched email on'),
        // Ignore expected errors, because the next tick retries.
        ignoreExpected,
      )
      .finally(() => {
        isSwitchingOn = false
      })
  }

  function retryIfReconfigured(): void {
    const smtp = context.smtp()
    const primary = log.primary()
    const { revision } = settings.read(mailSetting)
    if (primary === null || (configuration?.smtp === smtp && configuration.revision === revision)) return
    configuration = { smtp, revision }
    // Ask the primary to retry the failed emails now, with the new configuration. A lost request does no
    // harm: the emails are then retried when their backoff ends.
    if (smtp !== null) void rpc.tryRequest(primary.id, retryMailRpc, {}, { timeoutMs: resendTimeoutMs })
  }
}

/**
 * Returns true if email is switched on, so that new events get their emails, either immediately or as soon
 * as the SMTP server works. It reads only local data.
 */
function isOn({ settings }: MailContext): boolean {
  return settings.read(mailRunSetting).value !== null
}

async function newRun({ feed, random }: MailContext): Promise<Run> {
  const { next } = await feed.read({ after: 'latest', types: [], limit: 1 })
  return { id: random.bytes(16).toHex(), after: next }
}
