/** What is wrong with email and what to do about it, for the email page and the dashboard. */

import { bestEffort } from '#http/core/routes/page.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { dashboardProblems, dashboardTimeoutMs, problemItem } from '#http/shop/dashboard/slots.ts'
import type { MailProblem, MailStatus } from '#node/shop/mail/status.ts'

/** If an email has waited this long without any failed attempt, the SMTP server is reported as too slow. */
const slowMs = 300_000
/** How long an undeliverable email counts as a current problem. */
const recentMs = 2 * 86_400_000

/**
 * The message for each kind of email problem, which states its cause and remedy. Translate a message with `t`
 * before showing it.
 */
export const remedies: { readonly [problem in MailProblem]: string } = {
  'no-smtp': msg('The server that sends emails has no SMTP URL. Give every node the same --smtp-url.'),
  'no-sender': msg('The shop has no sender address. Enter one on the Email page.'),
  connection: msg(
    'The SMTP server is unreachable or busy. Check the host and port in the SMTP URL, and your provider’s status.',
  ),
  tls: msg(
    'The connection to the SMTP server could not be encrypted. Use smtp:// with port 587 or smtps:// with port 465, no tls=off, and the host name on the server’s certificate.',
  ),
  login: msg('The SMTP server refused the login. Check the user and password in the SMTP URL.'),
  sender: msg(
    'The SMTP server refuses to send for the shop. Check that it relays for every host, and that your account may send from the sender address and is within its sending limit.',
  ),
  policy: msg(
    'The SMTP server refused to send. Check that your account may send from the sender address, and is within its sending limit.',
  ),
  deferred: msg(
    'The SMTP server asked to try again later. If this lasts, check its response on the Email page.',
  ),
  content: msg('An email could not be rendered. If this lasts, check the logs of the nodes.'),
  recipient: msg('The SMTP server refused the recipient. Check the address.'),
  limit: msg(
    'Too many emails went to unverified addresses. Delete spam orders, or raise the limits on the Email page.',
  ),
  copy: msg('This shop is a copy, and sends no emails.'),
}

/** A problem as a headline and its remedy. */
type Finding = { readonly title: string; readonly remedy: string }

/** Returns the current problems. A shop that never had an SMTP server has none. */
export function listMailProblems({ isOn, nodes, queues, problem }: MailStatus, nowMs: number): Finding[] {
  if (!isOn) return []
  const findings: Finding[] = []
  const ageMs = (at: string | null): number => (at === null ? 0 : nowMs - Date.parse(at))
  const late = queues.filter(({ state }) => ageMs(state.oldestAt) > slowMs)
  if (problem !== null) findings.push({ title: t('Emails are waiting'), remedy: t(remedies[problem]) })
  else if (late.some(({ state }) => state.deferred > 0))
    findings.push({
      title: t('Some emails are deferred'),
      remedy: t('They are retried for three days, and delay no others. The Email page shows the reason.'),
    })
  else if (late.length > 0)
    findings.push({
      title: t('Emails are delayed'),
      remedy: t('The SMTP server is slow to accept them. Check its responses, and your provider’s status.'),
    })
  const without = nodes.filter(({ hasSmtp }) => !hasSmtp).map(({ node }) => node)
  if (without.length > 0 && without.length < nodes.length)
    findings.push({
      title: t('No SMTP server on {nodes}', { nodes: without.join(', ') }),
      remedy: t('Such a node sends no emails. Give every node the same --smtp-url.'),
    })
  const failed = queues.flatMap(({ state }) => state.givenUp).filter(({ at }) => ageMs(at) < recentMs)
  if (failed.length > 0)
    findings.push({
      title: t('{count, plural, one {# email} other {# emails}} could not be delivered', {
        count: failed.length,
      }),
      remedy: t('Check the recipient’s address, then resend.'),
    })
  return findings
}

/**
 * Lists email problems on the dashboard, such as undeliverable messages. It lists nothing while sending fails
 * altogether. The node then reports the cluster problem `mail-failing`, which the dashboard already shows.
 */
export const mailProblems = dashboardProblems.fill({
  position: 40,
  permission: 'finances:read',
  async render({ shop }) {
    const { mail, troubles } = shop.node
    if (troubles.list().some(({ kind }) => kind === 'mail-failing')) return []
    const status = mail.isOn() ? await bestEffort(mail.status(), dashboardTimeoutMs) : null
    const problems = status === null ? [] : listMailProblems(status, shop.now())
    return problems.map(({ title, remedy }) => problemItem('/admin/mail', title, '. ', remedy))
  },
})
