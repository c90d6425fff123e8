import { ClusterClient, clusterFlags } from '#cli/client.ts'
import { defineCommand, type CommandResult } from '#cli/command.ts'
import type { AlertStatus, AlertTest } from '#node/ops/alerts/status.ts'
import { formatDuration } from '#util/durations.ts'

/** The timeout of a test alert. It is long, because the SMTP server may take a minute for each recipient. */
const testTimeoutMs = 10 * 60_000
const noRecipient = 'Nobody gets alerts. Create an owner’s account, or add an address at /admin/alerts.'
const noMail =
  'No node can send email. Give each node --smtp-url-file, and enter a sender address at /admin/mail.'
const noHeartbeat =
  'No external monitor gets a heartbeat, so nobody is alerted if all hosts fail. See --heartbeat-url-file.'

function showStatus(status: AlertStatus): CommandResult {
  const { afterMs, recipients, mailNodes, heartbeatNodes, testedAt, open, lastNotice } = status
  const gaps = [mailNodes.length === 0 && noMail, recipients.length === 0 && noRecipient].filter(
    (gap) => gap !== false,
  )
  const delivery = lastNotice?.isSent === true ? `sent at ${lastNotice.at}` : 'not sent'
  const lines = [
    ...(gaps.length > 0
      ? gaps
      : [`A problem that lasts ${formatDuration(afterMs)} is emailed to ${recipients.join(', ')}.`]),
    heartbeatNodes.length === 0 ? noHeartbeat : `--heartbeat-url is set at ${heartbeatNodes.join(', ')}.`,
    testedAt === null
      ? 'No test alert has been sent yet. To send one, run: souk alerts test'
      : `The last successful test was at ${testedAt}.`,
    open.length === 0 ? 'No alert is open.' : `Open alerts (${delivery}):`,
    ...new Set(open.map(({ sentence }) => `  ${sentence}`)),
  ]
  return { json: status, text: lines.join('\n'), exitCode: Number(gaps.length + open.length > 0) }
}

function showTest(test: AlertTest): CommandResult {
  const { node, mails, heartbeat, isRecorded } = test
  const isSent = mails.length > 0 && mails.every(({ problem }) => problem === null)
  const lines = [
    mails.length === 0 && noRecipient,
    ...mails.map(({ to, problem, answer }) =>
      problem === null ? `${node} sent a test alert to ${to}.` : `${node} could not send to ${to}: ${answer}`,
    ),
    mails.some(({ problem }) => problem === 'no-smtp' || problem === 'no-sender') &&
      'Give each node --smtp-url-file, and enter a sender address at /admin/mail.',
    heartbeat === null
      ? noHeartbeat
      : heartbeat.error === null
        ? 'The monitor accepted a heartbeat.'
        : `The heartbeat failed: ${heartbeat.error}`,
    isSent && 'Check that the email arrives, and not in the spam folder.',
    isSent &&
      !isRecorded &&
      'The test could not be recorded, so the setup checklist still asks for it. Try again later.',
  ].filter((line) => line !== false)
  return { json: test, text: lines.join('\n'), exitCode: Number(!isRecorded || Boolean(heartbeat?.error)) }
}

/** `souk alerts`: shows the open alerts and their recipients, or sends a test alert. */
export const command = defineCommand({
  summary: 'show the open alerts and their recipients, or send a test alert',
  details:
    'The owners get an email when a health problem persists. That requires --smtp-url-file on ' +
    'the nodes, and a sender address at /admin/mail.\n' +
    'With --heartbeat-url-file, an external monitor notices if all hosts are down.\n' +
    '`status` exits with 1 if an alert is open, or if alerts can’t be emailed.\n' +
    '`test` sends an email to every recipient, and a heartbeat. It exits with 1 if one of them fails.',
  examples: ['souk alerts status', 'souk alerts test'],
  operands: ['status|test'],
  flags: clusterFlags,
  async run({ flags, operands: [action] }) {
    const client = ClusterClient.fromFlags(flags)
    // Checks that the server is a Souk node before sending it the token.
    await client.fetchStatus()
    if (action === 'status') return showStatus(await client.getAdmin('/api/admin/alerts'))
    // Send the POST with `getJson`. `client.write` would refuse to run without a quorum, and would retry a
    // slow request, which sends the test emails twice.
    const options = { method: 'POST', timeoutMs: testTimeoutMs }
    return showTest(await client.getAdmin('/api/admin/alerts/test', options))
  },
})
