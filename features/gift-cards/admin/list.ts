/** The admin's list of gift cards, the form that issues one, and their settings. */

import { z } from '@hono/zod-openapi'
import { html } from 'hono/html'
import { issueCard, requireCard, cardsQuery } from '#features/gift-cards/actions.ts'
import { cardExportQuery, exportCards } from '#features/gift-cards/export.ts'
import { giftCardsOf } from '#features/gift-cards/service.ts'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, nonEmptyQuery, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { emailField, flagSchema } from '#http/core/routes/request-schemas.ts'
import { csvLinks, listTable, pageHead, searchInput } from '#http/core/ui/admin-lists.ts'
import {
  buttonLink,
  nextPageLink,
  paragraph,
  secondaryButton,
  submitButton,
  textLink,
  toolbar,
  warningNotice,
  withDetail,
} from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { editPages, settingPages } from '#http/core/ui/forms/editor.ts'
import { section, untitledSection, type Content } from '#http/core/ui/forms/fields.ts'
import { doneNotice } from '#http/core/ui/forms/form-page.ts'
import { readTypedAmount } from '#http/core/ui/forms/numbers.ts'
import { attempt } from '#http/core/ui/forms/submission.ts'
import { linkTo, msg, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { giftCardSetting } from '#node/shop/catalog/gift-cards.ts'
import { invalidField } from '#util/field-errors.ts'
import { orderTotalMax } from '#util/money.ts'
import { cardHref, listPath, nameCard, noteInput, seeCode, statusBadge, toReference } from './card.ts'

const settingsPath = '/admin/gift-card-settings'
const listQuery = cardsQuery.extend({ q: z.string().max(254).optional(), guessable: flagSchema.optional() })

async function listView({ shop, context, staff }: AdminVisit, message: Content = ''): Promise<View> {
  const { q, guessable, ...page } = checkQuery(nonEmptyQuery(context), listQuery)
  const email = emailField.safeParse(q).data
  const filter = email === undefined ? { last4: q?.slice(-4).toUpperCase() } : { email }
  const { items, next } = await giftCardsOf(shop).list({
    ...page,
    ...filter,
    findsShortCodes: true,
    isGuessable: guessable || undefined,
  })
  const rows = items.map((card) => [
    withDetail(textLink(cardHref(card.id), nameCard(card)), card.recipient?.email),
    shop.branding.admin.day(card.issuedAt),
    statusBadge(card),
    shop.i18n.money(card.balance, card.currency),
  ])
  const title = t('Gift cards')
  const actions = toolbar(
    textLink(settingsPath, t('Settings')),
    hasPermission(staff, 'gift-cards:write')
      ? buttonLink(`${listPath}/import`, t('Import'), 'secondary')
      : '',
    hasPermission(staff, 'payments:write') ? buttonLink(`${listPath}/new`, t('Issue gift card')) : '',
  )
  const advice = t(
    'The imported codes of these cards count up, so whoever has one can guess the others. Open each card, replace its code, and give the new code to its holder.',
  )
  // The search is a POST, so that a code is in no URL.
  const body = html`${pageHead(title, actions)} ${message}
    ${guessable && rows.length > 0 && warningNotice(advice)}
    <form class="filters" method="post" action="${listPath}" aria-label="${t('verb|Search')}">
      ${searchInput(q, { placeholder: t('Code, its last characters, or email') })}
      ${secondaryButton(t('verb|Search'))}
    </form>
    ${listTable('list amounts', [t('Gift card'), t('Date'), t('Status'), t('card|Balance')], rows, t('No gift cards found.'))}
    ${nextPageLink(listPath, { q, guessable: guessable ? 'true' : undefined }, next)}
    ${q === undefined && !guessable && csvLinks(listPath, {})}`
  return { title, body }
}

async function search(visit: AdminVisit): Promise<View | Response> {
  const { shop, context } = visit
  const q = (await readForm(context))['q']?.trim() ?? ''
  if (q.length <= 4 || emailField.safeParse(q).success) return seeOther(shop, listPath + toQueryString({ q }))
  return await attempt(
    async () => seeOther(shop, cardHref((await requireCard(shop, q)).card.id)),
    (message) => listView(visit, message),
  )
}

function parseAmount({ node, i18n }: AppContext, typed: string, currency: string): number {
  const format = { ...node.currency.resolve(currency), locale: i18n.locale }
  const amount = readTypedAmount(typed, format, { isPositive: true, max: orderTotalMax })
  if (typeof amount === 'string') throw invalidField('amount', amount)
  return amount
}

const issuePages = editPages({
  route: { path: `${listPath}/new`, listPath, read: 'payments:write', write: 'payments:write' },
  noun: msg('gift card'),
  load: () => ({ value: {} }),
  inputs: (input, { shop }) => {
    const codes = shop.node.currency.listOffered()
    const choices = codes.map((code) => [code, code] as const)
    return {
      key: input.idempotencyKey(),
      amount: input.text(t('Amount'), { lengthMax: 20, inputMode: 'decimal' }),
      currency: input.select(t('Currency'), choices),
      email: input.email(t('Send the code to')).default(undefined),
      note: noteInput(input).default(undefined),
    }
  },
  save: ({ key, amount: typed, ...rest }, { shop, staff }) => {
    const amount = parseAmount(shop, typed, rest.currency)
    return issueCard({ shop, staff }, { ...rest, amount, reference: toReference(key) })
  },
  next: (issued, visit) => seeCode(visit, issued),
  layout: (fields, { staff }) => ({
    title: t('Issue gift card'),
    intro: paragraph(
      tHtml(
        'Issue a card only for money that you have received, such as in your store. For goodwill, <a>create a discount code</a>: a free card would make you owe tax on money that you never got.',
        { a: hasPermission(staff, 'discounts:write') ? linkTo('/admin/discounts/new') : (text) => text },
      ),
    ),
    fields: untitledSection(Object.values(fields)),
    buttons: submitButton(t('Issue gift card')),
  }),
})

const settingsPages = settingPages(giftCardSetting, {
  route: { path: settingsPath, read: 'settings:read', write: 'settings:write' },
  noun: msg('gift card settings'),
  inputs: (input) => ({
    isMultiPurpose: input.checkbox(t('My gift cards are multi-purpose vouchers'), {
      hint: t('They can pay for goods at more than one tax rate, or in more than one country.'),
    }),
  }),
  layout: ({ isMultiPurpose }) =>
    section(
      t('Kind of voucher'),
      isMultiPurpose,
      t(
        'Souk charges no tax on a gift card, and the full tax on the goods that it pays for. In the EU, that is wrong for a shop with one tax rate in one country, which owes the tax when it sells the card. Ask your accountant, and confirm this before you sell cards. Then choose Gift card as the kind of a product.',
      ),
    ),
})

/** The list of gift cards, the form that issues one, and the settings. */
export const listPages = [
  adminPage('finances:read').get(listPath, (visit) =>
    listView(visit, doneNotice(visit, '', { imported: msg('Gift cards imported.') })),
  ),
  adminPage('finances:read').post(listPath, search),
  adminPage('finances:read').get(`${listPath}/export`, (visit) =>
    exportCards(visit, checkQuery(nonEmptyQuery(visit.context), cardExportQuery).decimalMark),
  ),
  ...issuePages,
  ...settingsPages,
]
