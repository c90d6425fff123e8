/** The admin page of a gift card, with its movements and the forms that correct, replace and close it. */

import { pick } from 'es-toolkit/object'
import { html } from 'hono/html'
import { z } from 'zod'
import {
  reasonLabels,
  pathCard,
  replaceCardCode,
  type CardWithCode,
  cardsQuery,
} from '#features/gift-cards/actions.ts'
import { revealCode } from '#features/gift-cards/codes.ts'
import { getCardState, type CardState } from '#features/gift-cards/filter.ts'
import { originSchema, type GiftCard, type Movement } from '#features/gift-cards/node/gift-card.ts'
import { giftCardsOf } from '#features/gift-cards/service.ts'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { checkForm, computeCommandId, check } from '#http/core/routes/input.ts'
import { bestEffort, readForm, seeOther } from '#http/core/routes/page.ts'
import { emailField, keyField } from '#http/core/routes/request-schemas.ts'
import { seeSecret } from '#http/core/routes/shown-once.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import { pageHead } from '#http/core/ui/admin-lists.ts'
import {
  badge,
  factList,
  hiddenWithKey,
  nextPageLink,
  secondaryButton,
  table,
  textLink,
  withDetail,
} from '#http/core/ui/components.ts'
import { formatSignedMoney } from '#http/core/ui/format.ts'
import { Editor } from '#http/core/ui/forms/editor.ts'
import { field, section } from '#http/core/ui/forms/fields.ts'
import { confirmButton } from '#http/core/ui/forms/form-page.ts'
import { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { orderHref } from '#http/shop/orders/admin/components.ts'
import type { OrderId } from '#util/ids.ts'

/** The path of the list of cards. */
export const listPath = '/admin/gift-cards'
const path = `${listPath}/:id`

/** Returns the URL of a card's page. */
export const cardHref = (id: string): string => `${listPath}/${id}`

/** Returns what staff call a card. */
export const nameCard = ({ last4 }: Pick<GiftCard, 'last4'>): string =>
  last4 === undefined ? t('Gift card') : t('Gift card …{last4}', { last4 })

/** The names of a card's states. */
export const stateLabels: Record<CardState, string> = {
  open: msg('Active'),
  used: msg('card|Used up'),
  frozen: msg('card|Frozen'),
  closed: msg('card|Closed'),
}

/** The names of a card's origins. */
export const originLabels = pick(reasonLabels, originSchema.options)

/** Renders a card's state. */
export function statusBadge(card: GiftCard): Html {
  const state = getCardState(card)
  return badge(t(stateLabels[state]), { open: 'active', used: '', frozen: 'hold', closed: '' }[state])
}

const movementLabels: Record<Movement['reason'], string> = {
  ...reasonLabels,
  revoked: msg('card|Purchase reversed'),
  voided: msg('Refund voided'),
}

/** Returns the input for the reason of a movement. */
export const noteInput = (input: InputTypes) => input.text(t('Note'), { lengthMax: 500 })

/** Derives a movement's reference from a form's key, so that a form which is sent twice counts once. */
export const toReference = (key: string): string => `admin-${computeCommandId('card', [key]).slice(-16)}`

/** Redirects to a card's page, which shows its new code once. */
export function seeCode(visit: AdminVisit, { card: { id }, code: secret }: CardWithCode) {
  if (secret === null) return seeOther(visit.shop, cardHref(id))
  const text = t('This is the card’s code. Copy it now, because it is shown only once.')
  return seeSecret(visit, { path: cardHref(id), text, label: t('Code'), secret })
}

/** Matches the references that Souk makes for a form or an import. They mean nothing to staff. */
const generatedReference = /^(?:admin-[\da-f]{16}|import-[\da-f-]{32,36})$/

/** Returns a link for each of the orders, with its number unless the order can't be read at once. */
async function linkOrders({ node }: AppContext, ids: readonly OrderId[]): Promise<Map<OrderId, Html>> {
  const links = [...new Set(ids)].map(async (id) => {
    const number = (await bestEffort(node.orders.get(id)))?.order.number
    return [id, textLink(orderHref(id), number ? t('Order {number}', { number }) : t('Order'))] as const
  })
  return new Map(await Promise.all(links))
}

async function movementsHtml({ shop, context }: AdminVisit, { id, currency }: GiftCard): Promise<Html> {
  const { i18n, branding } = shop
  const page = check(cardsQuery, { cursor: context.req.query('cursor') }, 'query')
  const { items, next } = await giftCardsOf(shop).listMovements({ ...page, card: id })
  const orders = await linkOrders(
    shop,
    items.flatMap(({ order }) => order ?? []),
  )
  const rows = items.map(({ at, by, reason, order, reference = '', note, amount, balance }) => [
    withDetail(
      [t(movementLabels[reason]), order && [' · ', orders.get(order)]],
      [branding.admin.time(at), by, note, reference.replace(generatedReference, '')]
        .filter(Boolean)
        .join(' · '),
    ),
    formatSignedMoney(i18n, amount, currency),
    i18n.money(balance, currency),
  ])
  const heads = [t('Reason'), t('Amount'), t('card|Balance')]
  return section(t('Movements'), [
    table('list amounts card-movements', heads, rows),
    nextPageLink(cardHref(id), {}, next),
  ])
}

/**
 * Renders a card's facts. If the shop sends no emails, they include the code of unused store credit, so that
 * staff who may refund can hand it over.
 */
async function factsHtml({ shop, staff }: AdminVisit, card: GiftCard): Promise<Html> {
  const { id, origin, balance, currency, recipient, sendAt } = card
  const isUnsent = origin === 'credited' && !shop.node.mail.isConfigured()
  const code = isUnsent && hasPermission(staff, 'payments:write') ? await revealCode(shop, id) : null
  return factList('facts card-facts', [
    [t('card|Balance'), shop.i18n.money(balance, currency)],
    [t('card|Origin'), `${t(originLabels[origin])}, ${shop.branding.admin.day(card.issuedAt)}`],
    code !== null && [t('Code to hand over'), code],
    recipient !== undefined && [t('Email'), recipient.email],
    sendAt !== undefined && [t('To be sent on'), shop.branding.admin.day(sendAt)],
  ])
}

function actionsHtml({ id, recipient }: GiftCard): Html[] {
  const email = field(
    { typed: { email: recipient?.email ?? '' }, optional: t('(optional)') },
    { name: 'email', type: 'email', label: t('Send the code to'), isOptional: true },
  )
  return [
    confirmButton(
      `${cardHref(id)}/replace`,
      [t('Replace code'), t('Yes, replace code')],
      t('The old code stops working. The balance stays.'),
      [email, hiddenWithKey()],
    ),
    confirmButton(
      `${cardHref(id)}/close`,
      [t('Close card'), t('Yes, close card')],
      t('Its balance is taken off, and no money is paid out.'),
    ),
  ]
}

const editor = new Editor({
  route: { path, donePath: `${path}?done=saved` },
  noun: msg('gift card'),
  load: async ({ shop, context }) => ({ value: {}, card: await giftCardsOf(shop).get(pathCard(context)) }),
  inputs: (input, { shop, stored }) => {
    const format = { ...shop.node.currency.resolve(stored.card.currency), locale: shop.i18n.locale }
    return {
      key: input.idempotencyKey(),
      sign: input.radios(t('Correction'), [
        ['-1', t('card|Take off')],
        ['1', t('card|Add')],
      ]),
      amount: new InputTypes(format).money(t('Amount'), { isPositive: true }),
      note: noteInput(input),
    }
  },
  save: ({ key, sign, amount, note }, { shop, staff, stored }) =>
    giftCardsOf(shop).move({
      id: stored.card.id,
      reason: 'corrected',
      amount: Number(sign) * amount,
      reference: toReference(key),
      note,
      by: staff.name,
    }),
  async layout(fields, visit) {
    const { card } = visit.stored
    const canWrite = hasPermission(visit.staff, 'gift-cards:write')
    const facts = await factsHtml(visit, card)
    const movements = await movementsHtml(visit, card)
    return {
      title: nameCard(card),
      fields: section(t('Correct the balance'), [...Object.values(fields), secondaryButton(t('Save'))]),
      buttons: '',
      body: (form, message) =>
        html`${breadcrumb(listPath, t('Gift cards'))}
        ${pageHead(html`${nameCard(card)} ${statusBadge(card)}`)} ${message} ${facts}
        ${canWrite && card.status !== 'closed' && html`<div class="row card-actions">${actionsHtml(card)}</div>`}
        ${movements} ${canWrite && form}`,
    }
  },
})

const replaceForm = z.object({ key: keyField, email: emailField.optional() })

/** The page of a card, and its forms. */
export const cardPages = [
  ...editor.routes({ read: 'finances:read', write: 'gift-cards:write' }),
  adminPage('gift-cards:write').post(`${path}/replace`, (visit) =>
    editor.act(visit, async () => {
      const id = pathCard(visit.context)
      const typed = await readForm(visit.context)
      const { key, email } = checkForm(replaceForm, { ...typed, email: typed['email'] || undefined })
      return seeCode(visit, await replaceCardCode(visit, id, { email }, key))
    }),
  ),
  adminPage('gift-cards:write').post(`${path}/close`, (visit) =>
    editor.act(visit, async () => {
      const id = pathCard(visit.context)
      await giftCardsOf(visit.shop).close({ id, by: visit.staff.name })
      return seeOther(visit.shop, `${cardHref(id)}?done=saved`)
    }),
  ),
]
