/** The admin pages that list the subscribers, and that turn the mailing list on or off. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check, pathParameter } from '#http/core/routes/input.ts'
import { seeOther } from '#http/core/routes/page.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import {
  filterTabs,
  listTable,
  pageHead,
  searchForm,
  searchInput,
  headedView,
} from '#http/core/ui/admin-lists.ts'
import {
  nextPageLink,
  notice,
  toolbar,
  paragraph,
  outlineLink,
  textLink,
  type Cells,
} from '#http/core/ui/components.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import { settingPages } from '#http/core/ui/forms/editor.ts'
import { section, toChoices } from '#http/core/ui/forms/fields.ts'
import { buttonForm, doneNotice } from '#http/core/ui/forms/form-page.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { getWording, isListOffered } from './actions.ts'
import { listSubscribers, subscribersQuery } from './api.ts'
import { exportQuery, exportSubscribers } from './export.ts'
import type { Subscriber } from './node/subscriber.ts'
import { mailingListSetting } from './schemas.ts'
import { subscribersOf } from './service.ts'
import { subscriberActions } from './slots.ts'

const path = '/admin/subscribers'
const sources = { checkout: msg('Checkout'), footer: msg('Footer'), api: msg('API'), import: msg('Imported') }
const statuses = {
  subscribed: msg('Subscribed'),
  unsubscribed: msg('Unsubscribed'),
  pending: msg('Unconfirmed'),
}

function subscriberRow({ branding }: AppContext, subscriber: Subscriber): Cells {
  const { id, email, status, source, wording, requestedAt, confirmedAt, unsubscribedAt } = subscriber
  const time = branding.admin.time(unsubscribedAt ?? confirmedAt ?? requestedAt)
  const leave = buttonForm(`${path}/${id}/unsubscribe`, t('Unsubscribe'), 'link')
  return [
    html`<span class="breakable">${formatEmail(email)}</span
      ><small>${t(statuses[status])} · ${time}</small>
      ${status === 'subscribed' && html`<div class="needs-write">${leave}</div>`}`,
    html`${t(sources[source])}<small translate="no">${wording}</small>`,
  ]
}

async function listView(visit: AdminVisit): Promise<View> {
  const { shop, context } = visit
  const { q = '', status, cursor } = context.req.query()
  const query = check(subscribersQuery, { email: q, status, cursor, limit: '100' }, 'query')
  const { items, next } = await listSubscribers(shop, query)
  const exported = query.status === 'pending' ? 'subscribed' : query.status
  const actions = toolbar(
    outlineLink(`${path}/settings`, t('Settings')),
    await subscriberActions.render(visit),
    outlineLink(
      `${path}/export?status=${exported}`,
      exported === 'subscribed' ? t('Export subscribers') : t('Export those who left'),
    ),
  )
  const search = searchInput(q, { placeholder: t('Whole email address'), label: t('Email'), lengthMax: 254 })
  const rows = items.map((one) => subscriberRow(shop, one))
  const off = t('Shoppers can’t subscribe. Turn the list on in its settings, and set up email.')
  return headedView(
    t('Mailing list'),
    [
      doneNotice(visit, msg('Subscriber'), { left: msg('The address was unsubscribed.') }),
      isListOffered(shop) ? '' : notice(off),
      filterTabs(
        t('Status'),
        path,
        { status: q === '' ? query.status : undefined },
        'status',
        toChoices(statuses),
      ),
      searchForm(path, t('Mailing list'), search),
      listTable('list subscribers', [t('Email'), t('Consent')], rows, t('No addresses found.')),
      nextPageLink(path, { status: query.status }, next),
    ],
    actions,
  )
}

const mailingListPages = settingPages(mailingListSetting, {
  route: { path: `${path}/settings`, read: 'settings:read', write: 'settings:write' },
  noun: msg('mailing list'),
  inputs: (input) => ({
    enabled: input.checkbox(t('Offer the list in the footer and at the checkout'), {
      hint: t('It appears once email is set up. Souk sends the link that confirms, but no campaigns.'),
    }),
  }),
  layout: ({ enabled }, { shop }) => ({
    title: t('Mailing list'),
    head: html`${breadcrumb(path, t('Mailing list'))} ${pageHead(t('Settings'))}`,
    fields: [
      section(t('Sign-up'), enabled),
      section(
        t('Consent'),
        html`<p translate="no">${getWording(shop)}</p>
          ${paragraph(textLink('/admin/texts?q=subscribe.consent', t('Change this text')))}`,
      ),
    ],
  }),
})

/** The admin pages of the mailing list. */
export const adminSubscriberPages = [
  adminPage('customers:read').get(path, listView),
  adminPage('customers:read').get(`${path}/export`, (visit) =>
    exportSubscribers(visit, check(exportQuery, visit.context.req.query(), 'query').status),
  ),
  adminPage('customers:write').post(`${path}/:id/unsubscribe`, async ({ shop, context }) => {
    await subscribersOf(shop).unsubscribe(pathParameter(context, 'id'))
    return seeOther(shop, `${path}?done=left`)
  }),
  ...mailingListPages,
]
