import type { AppContext } from '#http/core/context.ts'
import {
  formatZonedTime,
  paragraph,
  table,
  button,
  type Block,
  type Content,
  type MailDraft,
  type MailRule,
} from '#http/core/ui/mail/content.ts'
import { loadOrder } from '#http/shop/orders/actions.ts'
import { orderLink } from '#http/shop/orders/mail/blocks.ts'
import { isLinkable, getOrderLinks } from '#http/shop/orders/order-links.ts'
import { findOrderNumber } from '#http/shop/orders/typed-number.ts'
import type { ShopEvent } from '#node/api.ts'
import type { returnsModule } from './node/module.ts'
import { findOutcome } from './node/returns.ts'
import type { Statement, Withdrawal } from './node/withdrawal.ts'
import { listRest } from './progress.ts'
import { describeItems, getReturnAddress } from './returns.ts'
import { listReceiptFacts } from './storefront.ts'

type Rule = MailRule<ShopEvent<typeof returnsModule>>

function factsTable(facts: readonly (readonly [label: string, value: string])[]): Block[] {
  const rows = facts.map(([label, value]) => ({ label, value }))
  return table('facts', rows)
}

function receiptPanel(shop: AppContext, withdrawal: Withdrawal, statement: Statement): Block {
  return { kind: 'panel', blocks: factsTable(listReceiptFacts(shop, { ...withdrawal, statement })) }
}

/**
 * Returns the email that confirms a withdrawal to the consumer. Unless it is about a return, it reveals
 * nothing about the order, because the sender's identity is not verified.
 */
function describeReceipt(
  shop: AppContext,
  withdrawal: Withdrawal,
  typed: Statement,
): Content | Promise<MailDraft> {
  if (withdrawal.return) return draftReturn(shop, withdrawal, 'requested')
  const { i18n } = shop
  const isFull = withdrawal.receipt === 'full'
  // Repeat the typed text only if the email address matches a paid or shipped order. Anybody can enter any
  // address, so the form could otherwise be used to send spam.
  const statement = isFull
    ? typed
    : {
        name: '',
        email: typed.email,
        order: findOrderNumber(typed.order) ?? '',
        ...(typed.items !== undefined && { items: i18n.t('mail.withdrawal.someItems') }),
      }
  return {
    subject: i18n.t('mail.withdrawal.subject'),
    title: i18n.t('withdraw.receiptTitle'),
    intro: i18n.t('mail.withdrawal.text'),
    blocks: [
      receiptPanel(shop, withdrawal, statement),
      ...paragraph(isFull ? '' : i18n.t('mail.withdrawal.shortened')),
      ...paragraph(i18n.t('mail.withdrawal.notYou')),
    ],
  }
}

/** Returns the merchant's copy of a withdrawal. */
function describeWithdrawal(shop: AppContext, withdrawal: Withdrawal, statement: Statement): Content {
  const { i18n, adminUrl } = shop
  const { id, order, isLate } = withdrawal
  const title =
    order === null
      ? i18n.t('withdraw.receiptTitle')
      : i18n.t('mail.merchant.withdrawalTitle', { number: order.number })
  const adminButton = button(
    i18n.t('mail.merchant.open'),
    `${adminUrl}/admin/${withdrawal.return ? 'returns' : 'withdrawals'}/${id}`,
  )
  if (withdrawal.return) {
    const subject = i18n.t('withdraw.slipTitle', { number: order!.number })
    return { subject, title: subject, intro: statement.items ?? '', blocks: [adminButton] }
  }
  return {
    subject: title,
    title,
    intro: i18n.t(order ? 'mail.merchant.withdrawalText' : 'mail.merchant.withdrawalUnmatched'),
    blocks: [
      ...paragraph(isLate ? i18n.t('mail.merchant.withdrawalLate') : ''),
      receiptPanel(shop, withdrawal, statement),
      adminButton,
    ],
  }
}

/**
 * Returns the email about a return to its customer: where to send the parcel, why staff have declined it, or
 * that they have closed it. It goes to the order's current address, because its link opens the order. `state` is
 * that of the email's event, because the admin shows and resends the email after the return has moved on.
 */
async function draftReturn(
  shop: AppContext,
  withdrawal: Withdrawal,
  state: 'requested' | 'declined' | 'closed',
): Promise<MailDraft> {
  const { i18n } = shop
  const order = await loadOrder(shop, withdrawal.order!.id)
  const title = i18n.t(`withdraw.return.${state}`)
  const items = state === 'requested' ? withdrawal.return!.items : listRest(withdrawal)
  const blocks = factsTable(describeItems(shop, order, items))
  if (state === 'requested') {
    blocks.push(...paragraph(i18n.t('withdraw.sendTo')), ...paragraph(getReturnAddress(shop)))
    const url = getOrderLinks(shop).url(order, undefined, i18n).replace('?', `/return?slip=${withdrawal.id}&`)
    if (isLinkable(order)) blocks.push(button(i18n.t('withdraw.slip'), url))
  }
  return {
    customer: order.contact?.email,
    subject: i18n.labeled(title, order.number!),
    title,
    intro:
      (state === 'declined' && withdrawal.statement?.reply) ||
      (state === 'closed' && i18n.t('withdraw.closedText')) ||
      i18n.t('withdraw.returnOf', {
        number: order.number!,
        time: formatZonedTime(i18n, withdrawal.receivedAt),
      }),
    blocks: [...blocks, ...orderLink(shop, order, 'link')],
  }
}

// Use the language of the matched order. That reveals the match only to the order's customer, because a
// statement matches an order only if it has the order's email address.
const findLocale: Rule['findLocale'] = async ({ node }, { withdrawal }) =>
  withdrawal?.order
    ? (await node.orders.get(withdrawal.order.id)).order.locale
    : withdrawal?.statement?.locale

/** Returns a draft that is skipped once the statement is erased, and beyond the limits on receipts. */
function withStatement(
  describe: (shop: AppContext, withdrawal: Withdrawal, statement: Statement) => Content | Promise<MailDraft>,
): Rule['draft'] {
  return async (shop, { withdrawal }) => {
    if (withdrawal?.statement === undefined || withdrawal.receipt === 'none') return null
    return {
      customer: withdrawal.statement.email,
      ...(await describe(shop, withdrawal, withdrawal.statement)),
    }
  }
}

/** The emails about a withdrawal. */
export const withdrawalMails: readonly Rule[] = [
  { on: 'withdrawal.received', to: 'customer', draft: withStatement(describeReceipt), findLocale },
  {
    on: 'withdrawal.declined',
    to: 'customer',
    draft: (shop, { withdrawal }) =>
      withdrawal?.statement?.reply ? draftReturn(shop, withdrawal, 'declined') : null,
    findLocale,
  },
  {
    on: 'withdrawal.closed',
    to: 'customer',
    // Skip the email if staff have reopened the return meanwhile.
    draft: (shop, { withdrawal }) =>
      withdrawal?.statement && findOutcome(withdrawal) === 'closed'
        ? draftReturn(shop, withdrawal, 'closed')
        : null,
    findLocale,
  },
  { on: 'withdrawal.received', to: 'merchant', draft: withStatement(describeWithdrawal) },
]
