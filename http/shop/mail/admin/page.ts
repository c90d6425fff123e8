/** The email page: delivery state, addresses, and the shop's emails. */

import { html } from 'hono/html'
import { hasPermission } from '#http/core/auth/roles.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import { relativeTime } from '#http/core/ui/admin-components.ts'
import { emptyState, listTable } from '#http/core/ui/admin-lists.ts'
import {
  alert,
  badge,
  descriptionList,
  nextPageLink,
  paragraph,
  table,
  textLink,
  smallText,
  valueButton,
} from '#http/core/ui/components.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import { Editor } from '#http/core/ui/forms/editor.ts'
import { section, disclosure, asPair, type Content } from '#http/core/ui/forms/fields.ts'
import { buttonForm, type FormPage } from '#http/core/ui/forms/form-page.ts'
import { Input } from '#http/core/ui/forms/input.ts'
import { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { msg, t, tHtml, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { manualPath } from '#http/core/ui/manual-links.ts'
import { deliveriesHtml, readerStateHtml } from '#http/shop/events/deliveries.ts'
import { eventIdField, mayReadMail } from '#http/shop/mail/actions.ts'
import { defaultMailLimits, mailLimitMax, mailSetting, type Audience } from '#node/shop/mail/mail.ts'
import type { MailStatus } from '#node/shop/mail/status.ts'
import { descending } from '#util/comparators.ts'
import { mailHref, mailMessagePages } from './message.ts'
import { listMailProblems, remedies } from './problems.ts'

const path = '/admin/mail'
/** How long the page waits for its list of emails before it renders without it. */
const listTimeoutMs = 5_000
const deliveriesShown = 20
const audienceNames = { customer: msg('To customer'), merchant: msg('To you') } as const

type Overview = Awaited<ReturnType<typeof loadOverview>>

async function loadOverview({ shop, context }: AdminVisit) {
  const { mail } = shop.node
  const { data: cursor } = eventIdField.transform(Number).safeParse(context.req.query('cursor'))
  const [status, page] = await Promise.all([
    mail.status(),
    bestEffort(mail.previews.list(cursor), listTimeoutMs),
  ])
  const deliveries = await deliveriesHtml(
    shop,
    status.deliveries.slice(0, deliveriesShown),
    (event, { audience }) => textLink(mailHref(event, audience), t(audienceNames[audience])),
  )
  return { status, page, deliveries }
}

function offHtml({ nodes }: MailStatus): Html {
  if (nodes.some(({ hasSmtp }) => hasSmtp))
    return paragraph(t('Email starts as soon as the cluster has a primary.'))
  const howToEnable = tHtml(
    'To turn email on, ask your email provider for its SMTP details, and save them in a file as one line, such as <code>smtp://USER:PASSWORD@smtp.example.com:587</code>. Emails about earlier orders are not sent.',
  )
  const whereToSave = tLink(
    'With the launcher, name the file <code>.souk/smtp-url</code> and restart the shop. On servers, run <code>sudo souk configure --smtp-url-file FILE</code>. See <a>the guide to email</a>.',
    `${manualPath}/operating/email.md`,
  )
  return html`<p>${badge(t('off'))} ${t('No SMTP server is set up, so the shop sends no emails.')}</p>
    <p>${howToEnable}</p>
    <p>${whereToSave}</p>`
}

function discardHtml({ nodes }: MailStatus): Html {
  const label = nodes.some(({ hasSmtp }) => hasSmtp) ? t('Discard waiting emails') : t('Turn email off')
  const warning = paragraph(t('The emails that are waiting or have failed will not be sent.'))
  return disclosure(label, buttonForm(`${path}/discard`, label, 'secondary', warning))
}

function statusHtml({ shop, staff }: AdminVisit, status: MailStatus): Html {
  if (!status.isOn) return offHtml(status)
  const { queues, problem } = status
  const findState = (audience: Audience) => queues.find((queue) => queue.audience === audience)?.state ?? null
  // A refused recipient or one of the shop's own limits says nothing about the SMTP server.
  const last = status.deliveries.find(
    (attempt) => attempt.problem !== 'recipient' && attempt.problem !== 'limit',
  )
  const states = (['customer', 'merchant'] as const).map(
    (audience) =>
      [
        t(audienceNames[audience]),
        readerStateHtml(shop, findState(audience), last ?? null, 'email'),
      ] as const,
  )
  const isStuck = problem !== null || queues.some(({ state }) => state.waiting + state.givenUp.length > 0)
  const wrongLinks = {
    title: t('Links in emails lead to a single server'),
    remedy: t('Customers may be unable to open them. Start every node with --public-url.'),
  }
  const findings = [...listMailProblems(status, shop.now()), ...(shop.publicUrl === null ? [wrongLinks] : [])]
  return html`${findings.map(
    ({ title, remedy }) => html`<p class="notice warning"><strong>${title}.</strong> ${remedy}</p>`,
  )}
  ${descriptionList(Object.fromEntries(states))}
  ${isStuck && hasPermission(staff, 'system') && discardHtml(status)}`
}

function failedHtml({ shop }: AdminVisit, { queues }: MailStatus): Html | '' {
  const rows = queues
    .flatMap(({ audience, state }) => state.givenUp.map((failed) => ({ ...failed, audience })))
    .toSorted(descending(({ at }) => Date.parse(at)))
    .map(({ event, audience, at }) => [
      relativeTime(shop, at),
      t(audienceNames[audience]),
      textLink(mailHref(event, audience), t('View and resend')),
    ])
  const intro = t(
    'These emails were refused, or deferred for three days. Check the address in the order, then resend.',
  )
  return rows.length === 0 ? '' : section(t('Undeliverable'), table('list', [], rows), intro)
}

function listHtml({ shop, staff }: AdminVisit, page: Overview['page']): Html {
  if (page === null) return emptyState(t('Emails are temporarily unavailable.'))
  const rows = page.items.map(({ event, audience, mail: { to, subject } }) => {
    const title = mayReadMail(staff, event) ? textLink(mailHref(event.number, audience), subject) : subject
    return [relativeTime(shop, event.at), html`${title} ${smallText(formatEmail(to), 'receiver breakable')}`]
  })
  const empty = t('No recent emails. Place an order to see its confirmation here.')
  return html`${listTable('list mails', [], rows, empty)}
  ${nextPageLink(path, {}, page.next?.toString() ?? null, t('Older emails'))}`
}

function mailHtml(visit: AdminVisit, overview: Overview, form: Html, message: Content): Html {
  const { staff } = visit
  const { status, page, deliveries } = overview
  const list = listHtml(visit, page)
  const recentIntro = t('This list includes emails from before email was turned on, which were not sent.')
  const listSection = status.isOn
    ? section(t('Recent emails'), list, recentIntro)
    : section(t('Emails that would have been sent'), list)
  return html`<div class="settings mail">
    <h1>${t('Email')}</h1>
    ${message} ${section(t('Status'), statusHtml(visit, status))} ${failedHtml(visit, status)}
    ${hasPermission(staff, 'system') && section(t('Addresses and limits'), form)} ${listSection}
    ${status.isOn && section(t('Recent deliveries'), deliveries)}
  </div>`
}

function mailInputs(input: InputTypes) {
  const limit = (label: string, hint: string) => {
    const { definition } = input.integer(label, 1, mailLimitMax, { hint })
    // Make the limit optional: if the request lacks the field altogether, the limit is not set. A field that
    // is present but empty is still an error. The API does the same.
    return new Input<number | undefined>({
      ...definition,
      parse: (typed, name) => (name in typed ? definition.parse(typed, name) : undefined),
    })
  }
  return {
    senderAddress: input.email(t('Sender address'), {
      missing: t('Enter the address that emails are sent from.'),
      hint: t('Your SMTP account must be allowed to send from it.'),
    }),
    merchantAddress: input
      .email(t('Your address'), { hint: t('Gets a copy of each new order and withdrawal.') })
      .optional(),
    unverifiedPerHourMax: limit(
      t('Limit per hour'),
      t(
        'For emails about unpaid orders, which anybody can place. Further ones wait, but as many again go to shoppers who have had none in that hour. Your copies and emails about accounts are counted separately.',
      ),
    ),
    unverifiedPerAddressMax: limit(
      t('Limit per address'),
      t('Per day for unpaid orders, and per hour for accounts.'),
    ),
  }
}

/** Sends a test email. Returns the URL of the confirmation, or the page with the reason if it fails. */
async function sendTest(visit: AdminVisit, to: string): Promise<View | string> {
  const { problem, answer } = await visit.shop.node.mail.test(to, visit.shop.branding.brand.name)
  if (problem === null) return `${path}?done=tested`
  const message = html`${t('Saved, but the test email was not sent.')} ${t(remedies[problem])}
    <small>${answer}</small>`
  return await editor.show(visit, alert(message))
}

const editor = new Editor({
  route: { path },
  noun: msg('email settings'),
  notices: {
    queued: msg('The email is queued.'),
    discarded: msg('Waiting emails discarded.'),
    tested: msg(
      'The SMTP server accepted the test email. Check that it arrives, and not in the spam folder.',
    ),
  },
  load: ({ shop }) => {
    const { value, revision } = shop.node.settings.read(mailSetting)
    return { value: { ...defaultMailLimits, ...value }, revision }
  },
  inputs: mailInputs,
  save: async (settings, { shop, revision }) => {
    await shop.node.settings.write(mailSetting, settings, revision)
    return settings.merchantAddress ?? settings.senderAddress
  },
  next: (to, submit) => ('test' in submit.typed ? sendTest(submit, to) : `${path}?done=saved`),
  layout: async (fields, visit): Promise<FormPage> => {
    const overview = await loadOverview(visit)
    const test = valueButton('test', 'on', t('Save and send test email'), 'secondary')
    return {
      title: t('Email'),
      fields: asPair(fields),
      buttons: html`<button>${t('Save')}</button>
        ${overview.status.nodes.some(({ hasSmtp }) => hasSmtp) && test}`,
      body: (...parts) => mailHtml(visit, overview, ...parts),
    }
  },
})

/**
 * The admin pages about email. Changing the addresses needs the `system` permission, because the merchant's
 * address receives copies of orders, which contain personal data.
 */
export const mailPages = [
  ...editor.routes({ read: 'customers:read', write: 'system', isSensitive: true }),
  adminPage('system').post(`${path}/discard`, (visit) =>
    editor.act(visit, async () => {
      await visit.shop.node.mail.discard()
      return `${path}?done=discarded`
    }),
  ),
  ...mailMessagePages,
]
