import { formatInstant } from '#node/core/log/outcome.ts'
import type { HealthIssue } from '#node/ops/monitoring/health.ts'
import { outcomes } from '#node/shop/mail/classify.ts'
import { mailSetting } from '#node/shop/mail/mail.ts'
import type { SettingsService } from '#node/shop/settings/settings.ts'
import { normalizeEmail } from '#util/email.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { every } from '#util/timing.ts'
import { isTroubleKind, troubleKinds } from '#util/trouble-kinds.ts'
import { readReport, type Duty } from './duty.ts'
import { createHeartbeatSender, type HeartbeatSender } from './heartbeat.ts'
import { alertsHeartbeat, recipientsMax } from './messages.ts'
import { Notifier, type NotifierContext } from './notifier.ts'
import { alertSetting, alertTestSetting } from './settings.ts'
import type { AlertStatus, AlertTest } from './status.ts'
import { renderRetirement, renderTest } from './text.ts'

const tickMsMax = 5_000
const ticksPerAlertMin = 10
/**
 * Consecutive failed requests to `--heartbeat-url` before that is reported as a health issue. A single
 * failure is ignored.
 */
const heartbeatFailuresMin = 2

type AlertContext = Omit<NotifierContext, 'listRecipients' | 'tickMs'> & {
  readonly settings: SettingsService
}

/**
 * Emails the shop's owners about health issues (troubles) that persist, and sends an external monitor a
 * heartbeat to show that the shop is alive. See README.md.
 */
export function createAlertService(context: AlertContext) {
  const { alertAfterMs, clock, cluster, failureDetector, fence, fields, members, settings, stores } = context
  const tickMs = Math.min(tickMsMax, alertAfterMs / ticksPerAlertMin)
  const notifier = new Notifier({ ...context, listRecipients: () => listRecipients(context), tickMs })
  const sender = createHeartbeatSender(context)

  fields.provide(alertsHeartbeat, () => ({
    alerts: {
      ...notifier.report(),
      ...omitUndefined({ mail: notifier.duty.report(), ping: sender.duty.report() }),
    },
  }))
  context.troubles.add(() => listIssues(notifier.duty, sender.duty))

  return {
    start(): void {
      every(clock, tickMs, () => {
        // Do nothing if this node is not a member, or runs a test copy of the shop (`souk restore --copy`).
        // Also wait until every live member has sent a heartbeat, because until then this node may not know
        // which alert email was sent last.
        if (!members.selfIsMember() || !failureDetector.isWarmedUp() || fence.isCopy()) return
        notifier.tick()
        // If an alert email could not be delivered to anybody, stop pinging the external monitor
        // (`--heartbeat-url`). The monitor then raises the alarm instead.
        sender.poll(notifier.hasUndeliveredAlert())
      })
    },

    /** Returns whether this node or any live member sees a health issue now, other than a merchant's task. */
    hasTrouble(): boolean {
      const keys = failureDetector.livePeers().flatMap((id) => readReport(context, id)?.troubles ?? [])
      // A trouble's key begins with its kind.
      const kinds = [
        ...cluster.health().troubles.map((trouble) => trouble.kind),
        ...keys.map((key) => key.split(' ')[0]!),
      ]
      return kinds.some((kind) => !isTroubleKind(kind) || !troubleKinds[kind].isMerchantTask)
    },

    /** Returns the state of alerting as this node knows it. It needs no primary. */
    status(): AlertStatus {
      const { notice, duty } = notifier
      const test = settings.read(alertTestSetting).value
      return {
        afterMs: alertAfterMs,
        recipients: listRecipients(context),
        mailNodes: duty.listReports().map((report) => report.node),
        heartbeatNodes: sender.duty.listReports().map((report) => report.node),
        testedAt: test?.cluster === stores.local.clusterId() ? test.at : null,
        open: (notice?.open ?? []).map(({ key, sentence, remedy, sinceMs }) => ({
          key,
          sentence,
          remedy,
          since: formatInstant(sinceMs),
        })),
        lastNotice: notice && { at: formatInstant(notice.atMs), isSent: notice.isTold },
      }
    },

    beforeRetirement: (reason: string) => announceRetirement(context, reason),
    test: () => sendTest(context, sender),
  }
}

/**
 * Returns health issues of alerting itself: alert emails that can't be sent, and a failing heartbeat to
 * the monitor.
 */
function listIssues(mail: Duty, ping: Duty): HealthIssue[] {
  const mailError = mail.findError(1)
  const pingError = ping.findError(heartbeatFailuresMin)
  const issues: (HealthIssue | false)[] = [
    mailError !== null && {
      kind: 'alerts-failing',
      nodes: [],
      sentence: 'An alert can’t be sent by email.',
      remedy: `Cause: ${mailError}. The nodes keep trying. To check a correction: souk alerts test.`,
    },
    pingError !== null && {
      kind: 'heartbeat-failing',
      nodes: [],
      sentence: `The heartbeat to your monitor fails: ${pingError}.`,
      remedy: 'Check --heartbeat-url. Until it works, the loss of all hosts may go unnoticed.',
    },
  ]
  return issues.filter((issue) => issue !== false)
}

/**
 * Emails the owners immediately that this node is stopping for good because another cluster has taken
 * over. A regular alert would come too late, since no node of this cluster will be left to send it.
 */
async function announceRetirement(context: AlertContext, reason: string): Promise<void> {
  const { log, logger, mail, nodeConfig, readShopProfile, selfId, stores } = context
  if ((log.primary()?.id ?? selfId) !== selfId || !mail.canSend()) return
  const content = {
    ...renderRetirement(readShopProfile(), nodeConfig.node, reason),
    isSentDespite: 'replaced' as const,
  }
  // Derive the email's Message-ID from the cluster id and the reason. Several members may each send this
  // email as they stop, and mail clients drop duplicates with the same id.
  const key = `retirement ${stores.local.clusterId()} ${reason}`
  const send = async (to: string): Promise<void> => {
    const { problem, answer } = await mail.sendDirectly({ ...content, to }, `${key} ${to}`)
    if (problem !== null) logger.warn({ reason: answer }, 'failed to tell an owner that this node stops')
  }
  await Promise.all(listRecipients(context).map(send))
}

/** Sends a test alert to every recipient, and a heartbeat, from this node. */
async function sendTest(context: AlertContext, sender: HeartbeatSender): Promise<AlertTest> {
  const { alertAfterMs, heartbeatUrl, mail, nodeConfig, random, readShopProfile } = context
  const content = renderTest(readShopProfile(), nodeConfig.node, alertAfterMs)
  const id = random.bytes(16).toHex()
  const pinging = heartbeatUrl() === null ? null : sender.send()
  const mails: AlertTest['mails'][number][] = []
  for (const to of listRecipients(context)) {
    const previous = mails.at(-1)
    // If the SMTP server was unavailable for the previous address, reuse that result. Each further
    // attempt would only wait for another timeout.
    const isFutile =
      previous !== undefined && previous.problem !== null && outcomes[previous.problem] === 'unavailable'
    const { problem, answer } = isFutile
      ? previous
      : await mail.sendDirectly({ ...content, to }, `${id} ${to}`)
    mails.push({ to, problem, answer })
  }
  const heartbeat = pinging && { error: await pinging }
  const isSent = mails.length > 0 && mails.every(({ problem }) => problem === null)
  return { node: nodeConfig.node, mails, heartbeat, isRecorded: isSent && (await recordTest(context)) }
}

async function recordTest({ clusterTime, logger, settings, stores }: AlertContext): Promise<boolean> {
  const test = { at: formatInstant(clusterTime.calendarMs()), cluster: stores.local.clusterId() ?? '' }
  try {
    await settings.update(alertTestSetting, () => test)
    return true
  } catch (error) {
    rethrowUnexpected(error)
    logger.warn({ reason: error.message }, 'a test alert was sent, but not recorded')
    return false
  }
}

/**
 * Returns the addresses that get alerts: those of the owners, and the extra addresses in the alert
 * settings. If the shop has no owner account, `merchantAddress` from the mail settings is used instead.
 */
function listRecipients({ readShopProfile, settings }: AlertContext): string[] {
  const { owners } = readShopProfile()
  const { merchantAddress } = settings.read(mailSetting).value
  const all = [
    ...(owners.length > 0 || merchantAddress === null ? owners : [merchantAddress]),
    ...settings.read(alertSetting).value.addresses,
  ]
  return [...Map.groupBy(all, normalizeEmail).values()].map(([first]) => first!).slice(0, recipientsMax)
}
