/** The email page: delivery state, addresses, and the shop's e-mails. */

import { html } from 'hono/html'
import {
  defaultMailLimits,
  mailAddressLengthMax,
  mailLimitMax,
  mailSetting,
  type Audience,
} from '../../../../node/shop/mail/mail.ts'
import type { MailStatus } from '../../../../node/shop/mail/status.ts'
import { hasPermission } from '../../../core/auth/roles.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { bestEffort, readForm, seeOther } from '../../../core/routes/page.ts'
import { emailField } from '../../../core/routes/request-schemas.ts'
import { notice, relativeTime, renderWithError } from '../../../core/ui/admin-components.ts'
import { alert, descriptionList, hidden, nextPageLink, table } from '../../../core/ui/components.ts'
import { formatEmail } from '../../../core/ui/email.ts'
import { field, section } from '../../../core/ui/forms/fields.ts'
import {
  createForm,
  FormReader,
  numberField,
  submit,
  type SettingsForm,
} from '../../../core/ui/forms/settings-form.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { deliveriesHtml, readerStateHtml } from '../../events/deliveries.ts'
import { eventIdField, mayReadMail } from '../actions.ts'
import { mailHref, mailMessagePages, mailStyles } from './message.ts'
import { listMailProblems, remedies } from './problems.ts'

const path = '/admin/mail'
/** How long the page waits for its list of e-mails before it renders without it. */
const listTimeoutMs = 5_000
const deliveriesShown = 20
const audienceNames = { customer: 'To customer', merchant: 'To you' } as const
const notices = new Map([
  ['saved', 'Email settings saved.'],
  ['queued', 'The email is queued.'],
  ['discarded', 'Waiting emails discarded.'],
  ['tested', 'The SMTP server accepted the test email. Check that it arrives, and not in the spam folder.'],
])

const limitFields = [
  {
    name: 'unverifiedPerHourMax',
    label: 'Limit per hour',
    hint: 'For emails about unpaid orders, which anybody can place. Further ones wait, but as many again go to shoppers who have had none in that hour. Your copies and emails about accounts are counted separately.',
  },
  {
    name: 'unverifiedPerAddressMax',
    label: 'Limit per address',
    hint: 'Per day for unpaid orders, and per hour for accounts.',
  },
] as const

type Overview = Awaited<ReturnType<typeof loadOverview>>

async function loadOverview({ shop, context }: AdminVisit) {
  const { mail } = shop.node
  const { data: cursor } = eventIdField.transform(Number).safeParse(context.req.query('cursor'))
  const [status, page] = await Promise.all([
    mail.status(),
    bestEffort(mail.previews.list(cursor), listTimeoutMs),
  ])
  return { status, page }
}

function offHtml({ nodes }: MailStatus): Html {
  if (nodes.some(({ hasSmtp }) => hasSmtp))
    return html`<p>Email starts as soon as the cluster has a primary.</p>`
  return html`<p><span class="badge">off</span> No SMTP server is set up, so the shop sends no emails.</p>
    <p>
      To turn email on, ask your email provider for its SMTP details, and save them in a file as one line,
      such as <code>smtp://USER:PASSWORD@smtp.example.com:587</code>. Emails about earlier orders are not
      sent.
    </p>
    <p>
      With the launcher, name the file <code>.souk/smtp-url</code> and restart the shop. On servers, start
      every node with <code>--smtp-url-file</code>. See <code>docs/merchant.md</code>.
    </p>`
}

function discardHtml({ nodes }: MailStatus): Html {
  const label = nodes.some(({ hasSmtp }) => hasSmtp) ? 'Discard waiting emails' : 'Turn email off'
  return html`<details>
    <summary>${label}</summary>
    <form method="post" action="${path}/discard">
      <p>The emails that are waiting or have failed will not be sent.</p>
      <button class="secondary">${label}</button>
    </form>
  </details>`
}

function statusHtml({ shop, staff }: AdminVisit, status: MailStatus): Html {
  if (!status.isOn) return offHtml(status)
  const { queues, problem } = status
  const findState = (audience: Audience) => queues.find((queue) => queue.audience === audience)?.state ?? null
  const states = (['customer', 'merchant'] as const).map(
    (audience) => [audienceNames[audience], readerStateHtml(shop, findState(audience), 'email')] as const,
  )
  const isStuck = problem !== null || queues.some(({ state }) => state.waiting + state.givenUp.length > 0)
  const wrongLinks = {
    title: 'Links in emails lead to a single server',
    remedy: 'Customers may be unable to open them. Start every node with --public-url.',
  }
  const findings = [...listMailProblems(status, shop.now()), ...(shop.publicUrl === null ? [wrongLinks] : [])]
  return html`${findings.map(
    ({ title, remedy }) => html`<p class="notice warning"><strong>${title}.</strong> ${remedy}</p>`,
  )}
  ${descriptionList(Object.fromEntries(states))}
  ${isStuck && hasPermission(staff, 'system') ? discardHtml(status) : ''}`
}

function failedHtml({ shop }: AdminVisit, { queues }: MailStatus): Html | '' {
  const rows = queues
    .flatMap(({ audience, state }) => state.givenUp.map((failed) => ({ ...failed, audience })))
    .toSorted((one, other) => Date.parse(other.at) - Date.parse(one.at))
    .map(({ event, audience, at }) => [
      relativeTime(shop, at),
      audienceNames[audience],
      html`<a href="${mailHref(event, audience)}">View and resend</a>`,
    ])
  const intro =
    'These emails were refused, or deferred for three days. Check the address in the order, then resend.'
  return rows.length === 0 ? '' : section('Undeliverable', table('list', [], rows), intro)
}

function addressesHtml(form: SettingsForm, status: MailStatus): Html {
  const input = { type: 'email', lengthMax: mailAddressLengthMax } as const
  const sender = {
    name: 'senderAddress',
    label: 'Sender address',
    hint: 'Your SMTP account must be allowed to send from it.',
  }
  const merchant = {
    name: 'merchantAddress',
    label: 'Your address',
    hint: 'Gets a copy of each new order and withdrawal.',
  }
  const testButton = html`<button class="secondary" name="test" value="on">Save and send test email</button>`
  return html`<form class="settings-form" method="post" action="${path}">
    ${hidden({ revision: form.typed['revision'] })}
    <div class="pair">
      ${field(form, { ...input, ...sender })} ${field(form, { ...input, ...merchant, isOptional: true })}
    </div>
    <div class="pair">${limitFields.map((limit) => numberField(form, limit))}</div>
    <div class="toolbar">
      <button>Save</button> ${status.nodes.some(({ hasSmtp }) => hasSmtp) ? testButton : ''}
    </div>
  </form>`
}

function listHtml({ shop, staff }: AdminVisit, page: Overview['page']): Html {
  if (page === null) return html`<p class="empty-state">Emails are temporarily unavailable.</p>`
  const rows = page.items.map(({ event, audience, mail: { to, subject } }) => [
    relativeTime(shop, event.at),
    html`${mayReadMail(staff, event) ? html`<a href="${mailHref(event.number, audience)}">${subject}</a>` : subject}
      <small class="receiver">${formatEmail(to)}</small>`,
  ])
  const empty = html`<p class="empty-state">
    No recent emails. Place an order to see its confirmation here.
  </p>`
  return html`${rows.length === 0 ? empty : table('list mails', [], rows)}
  ${nextPageLink(path, {}, page.next?.toString() ?? null, 'Older emails')}`
}

function mailView(visit: AdminVisit, { status, page }: Overview, form: SettingsForm): View {
  const { shop, staff } = visit
  const list = listHtml(visit, page)
  const recentIntro = 'This list includes emails from before email was turned on, which were not sent.'
  const deliveries = deliveriesHtml(
    shop,
    status.deliveries.slice(0, deliveriesShown),
    (event, { audience }) => html`<a href="${mailHref(event, audience)}">${audienceNames[audience]}</a>`,
  )
  const body = html`<div class="settings mail">
    <h1>Email</h1>
    ${form.message} ${section('Status', statusHtml(visit, status))} ${failedHtml(visit, status)}
    ${hasPermission(staff, 'system') ? section('Addresses and limits', addressesHtml(form, status)) : ''}
    ${status.isOn ? section('Recent emails', list, recentIntro) : section('Emails that would have been sent', list)}
    ${status.isOn ? section('Recent deliveries', deliveries) : ''}
  </div>`
  return { title: 'Email', body, styles: [mailStyles] }
}

function storedForm({ shop }: AdminVisit, message: Html | ''): SettingsForm {
  const { value, revision } = shop.node.settings.read(mailSetting)
  const senderAddress = formatEmail(value.senderAddress ?? '')
  const merchantAddress = formatEmail(value.merchantAddress ?? '')
  const limits = limitFields.map(
    ({ name }) => [name, String(value[name] ?? defaultMailLimits[name])] as const,
  )
  return createForm(
    { senderAddress, merchantAddress, ...Object.fromEntries(limits), revision: String(revision) },
    message,
  )
}

function readAddress(reader: FormReader, name: string, ifEmpty?: string): string | null {
  const typed = reader.text(name, ifEmpty)
  if (typed === null) return null
  return emailField.safeParse(typed).data ?? reader.fail(name, 'Enter a valid email address.')
}

/** Sends a test e-mail. Returns the page with the reason if it fails. */
async function sendTest(visit: AdminVisit, to: string): Promise<View | Response> {
  const { shop } = visit
  const { problem, answer } = await shop.node.mail.test(to, shop.branding.brand.name)
  if (problem === null) return seeOther(shop, `${path}?done=tested`)
  const message = alert(
    html`Saved, but the test email was not sent. ${remedies[problem]} <small>${answer}</small>`,
  )
  return mailView(visit, await loadOverview(visit), storedForm(visit, message))
}

async function save(visit: AdminVisit): Promise<View | Response> {
  const { shop, context } = visit
  const { settings } = shop.node
  const reader = new FormReader(shop, await readForm(context))
  const senderAddress = readAddress(reader, 'senderAddress', 'Enter the address that emails are sent from.')
  const merchantAddress = readAddress(reader, 'merchantAddress')
  const limits = limitFields.map(
    ({ name }) => [name, reader.integer(name, 1, mailLimitMax) ?? undefined] as const,
  )
  const { revision = '' } = reader.typed
  const overview = await loadOverview(visit)
  const stale =
    'Not saved. Someone else changed these settings while you were editing. Save again to overwrite them.'
  const result = await submit(reader, {
    save: async () => {
      const seen = /^\d{1,15}$/.test(revision) ? Number(revision) : 0
      await settings.write(
        mailSetting,
        { senderAddress, merchantAddress, ...Object.fromEntries(limits) },
        seen,
      )
      return seeOther(shop, `${path}?done=saved`)
    },
    toInput: () => undefined,
    view: (form) => mailView(visit, overview, form),
    staleView: ({ typed }) => {
      const current = String(settings.read(mailSetting).revision)
      return mailView(visit, overview, createForm({ ...typed, revision: current }, alert(stale)))
    },
  })
  const to = merchantAddress ?? senderAddress
  return result instanceof Response && reader.isChecked('test') && to !== null
    ? await sendTest(visit, to)
    : result
}

/** The admin pages about e-mail. Only an operator sets the addresses, because the merchant's copies have personal data. */
export const mailPages = [
  adminPage('orders:read').get(path, async (visit) => {
    const done = notices.get(visit.context.req.query('done') ?? '')
    return mailView(
      visit,
      await loadOverview(visit),
      storedForm(visit, done === undefined ? '' : notice(done)),
    )
  }),
  adminPage('system').post(path, save),
  adminPage('system').post(`${path}/discard`, async (visit) => {
    try {
      await visit.shop.node.mail.discard()
      return seeOther(visit.shop, `${path}?done=discarded`)
    } catch (error) {
      const overview = await loadOverview(visit)
      return renderWithError(error, (reason) => mailView(visit, overview, storedForm(visit, alert(reason))))
    }
  }),
  ...mailMessagePages,
]
