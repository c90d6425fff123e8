/** The admin page for alerts. It shows the open alerts and their recipients, and sends a test alert. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { seeOther } from '#http/core/routes/page.ts'
import { emailField } from '#http/core/routes/request-schemas.ts'
import { relativeTime } from '#http/core/ui/admin-components.ts'
import {
  alert,
  descriptionList,
  itemList,
  paragraph,
  smallText,
  strongText,
  warningNotice,
  withRemark,
} from '#http/core/ui/components.ts'
import { Editor } from '#http/core/ui/forms/editor.ts'
import { section, type Content } from '#http/core/ui/forms/fields.ts'
import { buttonForm, type FormPage } from '#http/core/ui/forms/form-page.ts'
import { Input, Invalid } from '#http/core/ui/forms/input.ts'
import type { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { msg, t, tHtml, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { remedyHtml } from '#http/core/ui/manual-links.ts'
import { remedies } from '#http/shop/mail/admin/problems.ts'
import { alertSetting, extraAddressesMax } from '#node/ops/alerts/settings.ts'
import type { AlertStatus, AlertTest } from '#node/ops/alerts/status.ts'
import { minuteMs } from '#util/durations.ts'

const path = '/admin/alerts'
const noRecipient = msg('Nobody gets alerts yet. Create your owner account, or add an address below.')

function statusHtml(shop: AppContext, status: AlertStatus): Html {
  const { recipients, mailNodes, heartbeatNodes, testedAt } = status
  const warnings = [
    mailNodes.length === 0 && tLink('No alert can be sent until you <a>set up email</a>.', '/admin/mail'),
    recipients.length === 0 && t(noRecipient),
  ].filter((warning) => warning !== false)
  return html`${warnings.map(warningNotice)}
  ${descriptionList({
    [t('Recipients')]: html`<span class="breakable">${recipients.join(', ') || '–'}</span>`,
    [t('Heartbeat')]: heartbeatNodes.length > 0 ? t('on') : t('off'),
    [t('Last successful test')]: testedAt === null ? t('never') : relativeTime(shop, testedAt),
  })}
  ${buttonForm(`${path}/test`, t('Send test alert'), testedAt === null ? '' : 'secondary')}`
}

function openHtml(shop: AppContext, { open }: AlertStatus): Html | '' {
  const items = [...Map.groupBy(open, ({ sentence }) => sentence).values()].map(([first]) => {
    const { sentence, remedy, since } = first!
    return html`<div lang="en">${strongText(sentence)} ${remedyHtml(remedy)}</div>
      ${smallText(relativeTime(shop, since))}`
  })
  const intro = t('An alert stays open for a while after its trouble is gone, in case that returns.')
  return items.length === 0 ? '' : section(t('Open alerts'), itemList(items), intro)
}

function pageHtml({ shop }: AdminVisit, form: Html, message: Content): Html {
  const status = shop.node.alerts.status()
  const intro = t(
    'When a trouble has lasted {count, plural, one {# minute} other {# minutes}}, such as a dead server or a failing backup, the owners get an email that says what to do. A reminder follows every day, and an email when it is over.',
    { count: Math.ceil(status.afterMs / minuteMs) },
  )
  const heartbeat = tHtml(
    'If all servers are lost, none can send an email. Create a check at a service such as Healthchecks.io, and give its URL to every node with <code>--heartbeat-url-file</code>. The shop requests it every minute, and the service tells you when that stops.',
  )
  const uptime = tHtml(
    'An uptime monitor can also watch <code>{url}</code>, which fails during any trouble.',
    { url: `${shop.shopUrl}/statusz` },
  )
  const monitors = [paragraph(heartbeat), paragraph(uptime)]
  return html`<div class="settings">
    <h1>${t('Alerts')}</h1>
    ${message} ${openHtml(shop, status)} ${section(t('Status'), statusHtml(shop, status), intro)}
    ${section(t('More recipients'), form)} ${section(t('Outside monitoring'), monitors)}
  </div>`
}

function addressesInput(input: InputTypes): Input<string[]> {
  const hint = t('One per line, for example of whoever runs your servers.')
  const parse = (text: string): string[] | Invalid => {
    const addresses = text.match(/[^\s,;]+/g) ?? []
    if (addresses.length > extraAddressesMax)
      return new Invalid(t('Enter at most {count} addresses.', { count: extraAddressesMax }))
    return emailField.array().safeParse(addresses).data ?? new Invalid(t('Enter a valid email address.'))
  }
  return input
    .text(t('Email addresses'), { hint, rows: 3, lengthMax: 256 * extraAddressesMax })
    .default('')
    .convert(parse, (addresses: string[]) => addresses.join('\n'))
}

const editor = new Editor({
  route: { path },
  noun: msg('alert settings'),
  notices: {
    tested: msg(
      'The SMTP server accepted the test alert. Check that it arrives, and not in the spam folder.',
    ),
  },
  load: ({ shop }) => shop.node.settings.read(alertSetting),
  inputs: (input) => ({ addresses: addressesInput(input) }),
  save: (values, { shop, revision }) => shop.node.settings.write(alertSetting, values, revision),
  layout: (fields, visit): FormPage => ({
    title: t('Alerts'),
    fields: fields.addresses,
    body: (...parts) => pageHtml(visit, ...parts),
  }),
})

/** Returns a message that says why a test alert failed, or null if it succeeded. */
function describeFailure({ mails, heartbeat, isRecorded }: AlertTest): Html | string | null {
  if (mails.length === 0) return t(noRecipient)
  for (const { to, problem, answer } of mails)
    if (problem !== null)
      return html`${t('The test alert was not sent to {address}.', { address: to })} ${t(remedies[problem])}
      ${smallText(answer)}`
  if (heartbeat !== null && heartbeat.error !== null)
    return withRemark(t('The test alert was sent, but the heartbeat failed.'), heartbeat.error)
  return isRecorded ? null : t('The test alert was sent, but could not be recorded. Try again later.')
}

/** The admin pages about alerts. */
export const alertPages = [
  ...editor.routes({ read: 'system', write: 'system', isSensitive: true }),
  adminPage('system').post(`${path}/test`, async (visit) => {
    const failure = describeFailure(await visit.shop.node.alerts.test())
    return failure === null
      ? seeOther(visit.shop, `${path}?done=tested`)
      : await editor.show(visit, alert(failure))
  }),
]
