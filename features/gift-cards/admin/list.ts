/** The admin's list of gift cards, the form that issues one, and their settings. */

import type { z } from '@hono/zod-openapi'
import { html } from 'hono/html'
import { issueCard, requireCard, cardsQuery } from '#features/gift-cards/actions.ts'
import { cardExportQuery, exportCards } from '#features/gift-cards/export.ts'
import { cardFilterQuery, listMatchingCards, type CardFilter } from '#features/gift-cards/filter.ts'
import { batchMax } from '#features/gift-cards/node/gift-card.ts'
import { giftCardsOf } from '#features/gift-cards/service.ts'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, nonEmptyQuery, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import { bestEffort, readForm, seeOther } from '#http/core/routes/page.ts'
import { emailField } from '#http/core/routes/request-schemas.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import {
  actionMenu,
  filterTabs,
  headedView,
  listTable,
  pageHead,
  searchInput,
} from '#http/core/ui/admin-lists.ts'
import {
  hidden,
  outlineLink,
  select,
  smallText,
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
import { toChoices, type Choice, section, untitledSection, type Content } from '#http/core/ui/forms/fields.ts'
import { doneNotice } from '#http/core/ui/forms/form-page.ts'
import { readTypedAmount } from '#http/core/ui/forms/numbers.ts'
import { attempt } from '#http/core/ui/forms/submission.ts'
import { linkTo, msg, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { figureHtml } from '#http/shop/dashboard/bars.ts'
import { giftCardSetting } from '#node/shop/catalog/gift-cards.ts'
import { invalidField } from '#util/field-errors.ts'
import { orderTotalMax } from '#util/money.ts'
import {
  originLabels,
  stateLabels,
  cardHref,
  listPath,
  nameCard,
  noteInput,
  seeCode,
  statusBadge,
  toReference,
} from './card.ts'

const settingsPath = '/admin/gift-card-settings'
/** The parameters of the list's filter. */
type Filter = Readonly<Record<keyof CardFilter, string | undefined>>

const listQuery = cardFilterQuery.extend(cardsQuery.shape)
/** The most pages of cards that one page of the list reads, to find cards that match its filter. */
const readsMax = 20
/** How long the list waits for the sum of all balances, before it does without. */
const sumTimeoutMs = 2_000

async function findCards(shop: AppContext, { limit, cursor, ...filter }: z.output<typeof listQuery>) {
  const found = await listMatchingCards(shop, filter, { limit, cursor })
  for (let reads = 1; reads < readsMax && found.items.length < limit && found.next !== null; reads += 1) {
    const { items, next } = await listMatchingCards(shop, filter, { limit: batchMax, cursor: found.next })
    found.items.push(...items)
    found.next = next
  }
  return found
}

/** Renders what all cards together can still pay, in each currency. */
async function balancesHtml(shop: AppContext): Promise<Html | ''> {
  const cards = giftCardsOf(shop)
  if (!cards.hasAny()) return ''
  // Every movement is before this period, so each currency has one sum.
  const end = '9999-01-01T00:00:00.000Z'
  const sums = await bestEffort(cards.sum({ from: end, to: end }), sumTimeoutMs)
  const note = (currency: string) => t('on all cards in {currency}', { currency })
  const figures = sums?.map(({ currency, amount }) =>
    figureHtml(t('Open balance'), shop.i18n.money(amount, currency), note(currency)),
  )
  return html`<dl class="figures">
    ${figures ?? figureHtml(t('Open balance'), '–', t('Reload the page to try again.'))}
  </dl>`
}

function headActions({ staff }: AdminVisit, filter: Filter): Html {
  const file = (label: string, decimalMark?: string): Html =>
    textLink(`${listPath}/export${toQueryString({ ...filter, decimalMark })}`, label)
  const scope = Object.values(filter).some(Boolean) ? t('The cards that match the filter') : t('All cards')
  const files = [smallText(scope, 'muted'), file('CSV'), file(t('CSV with decimal commas'), 'comma')]
  return html`<div class="toolbar head-actions">
    ${outlineLink(settingsPath, t('Settings'))} ${actionMenu(t('Export'), files)}
    ${hasPermission(staff, 'gift-cards:write') && outlineLink(`${listPath}/import`, t('verb|Import'))}
    ${hasPermission(staff, 'payments:write') && buttonLink(`${listPath}/new`, t('Issue gift card'))}
  </div>`
}

function filtersHtml(filter: Filter): Html {
  const { q, state, origin } = filter
  const origins: Choice[] = [['', t('Any origin')], ...toChoices(originLabels)]
  // The search is a POST, so that a code is in no URL.
  return html`${filterTabs(t('Status'), listPath, filter, 'state', [[undefined, t('All')], ...toChoices(stateLabels)])}
    <form class="filters" method="post" action="${listPath}" aria-label="${t('verb|Search')}">
      ${hidden({ state })} ${searchInput(q, { placeholder: t('Code, its last characters, or email') })}
      ${select('origin', t('card|Origin'), origins, origin)} ${secondaryButton(t('verb|Search'))}
    </form>`
}

async function listView(visit: AdminVisit, message: Content = ''): Promise<View> {
  const { shop, context } = visit
  const query = checkQuery(nonEmptyQuery(context), listQuery)
  const { q, state, origin, guessable } = query
  const filter = { q, state, origin, guessable: guessable ? 'true' : undefined }
  const [{ items, next }, balances] = await Promise.all([findCards(shop, query), balancesHtml(shop)])
  const rows = items.map((card) => [
    withDetail(textLink(cardHref(card.id), nameCard(card)), card.recipient?.email),
    shop.branding.admin.day(card.issuedAt),
    t(originLabels[card.origin]),
    statusBadge(card),
    shop.i18n.money(card.balance, card.currency),
  ])
  const heads = [t('Gift card'), t('Date'), t('card|Origin'), t('Status'), t('card|Balance')]
  const empty =
    next === null ? t('No gift cards found.') : t('Nothing so far. The next page searches older entries.')
  const advice = t(
    'The imported codes of these cards count up, so whoever has one can guess the others. Open each card, replace its code, and give the new code to its holder.',
  )
  return headedView(
    t('Gift cards'),
    [
      message,
      balances,
      guessable && rows.length > 0 && warningNotice(advice),
      filtersHtml(filter),
      listTable('list amounts gift-cards', heads, rows, empty),
      nextPageLink(listPath, filter, next),
    ],
    headActions(visit, filter),
  )
}

async function search(visit: AdminVisit): Promise<View | Response> {
  const { shop, context } = visit
  const { q: typed = '', state, origin } = await readForm(context)
  const q = typed.trim()
  if (q.length <= 4 || emailField.safeParse(q).success)
    return seeOther(shop, listPath + toQueryString({ q, state, origin }))
  return await attempt(
    async () => seeOther(shop, cardHref((await requireCard(shop, q)).card.id)),
    (message) => listView(visit, message),
  )
}

/** Renders what takes the place of the form that issues a card, until the shop has confirmed their tax. */
function unconfirmedHtml(): Html {
  const text = t('Before you issue your first card, confirm how your gift cards are taxed.')
  return html`${breadcrumb(listPath, t('Gift cards'))} ${pageHead(t('Issue gift card'))}
  ${warningNotice(text)} ${toolbar(buttonLink(settingsPath, t('Open the settings')))}`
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
  layout: (fields, { shop, staff }) => ({
    title: t('Issue gift card'),
    listLabel: t('Gift cards'),
    ...(!shop.node.settings.read(giftCardSetting).value.isMultiPurpose && { body: unconfirmedHtml }),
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
    exportCards(visit, checkQuery(nonEmptyQuery(visit.context), cardExportQuery)),
  ),
  ...issuePages,
  ...settingsPages,
]
