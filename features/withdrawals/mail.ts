import type { AppContext } from '#http/core/context.ts'
import {
  formatZonedTime,
  paragraph,
  table,
  type Block,
  type Content,
  type MailDraft,
  type MailRule,
} from '#http/core/ui/mail/content.ts'
import { orderLink } from '#http/shop/orders/mail/blocks.ts'
import { getOrderLinks } from '#http/shop/orders/order-links.ts'
import { findOrderNumber } from '#http/shop/orders/typed-number.ts'
import type { ShopEvent } from '#node/api.ts'
import type { withdrawalsModule } from './node/module.ts'
import type { Statement, Withdrawal } from './node/withdrawal.ts'
import { describeItems, getReturnAddress, listShown } from './returns.ts'
import { getReturnState } from './schemas.ts'
import { listReceiptFacts } from './storefront.ts'

type Rule = MailRule<ShopEvent<typeof withdrawalsModule>>

function receiptPanel(shop: AppContext, withdrawal: Withdrawal, statement: Statement): Block {
  const facts = listReceiptFacts(shop, { ...withdrawal, statement })
  const rows = facts.map(([label, value]) => ({ label, value }))
  return { kind: 'panel', blocks: table('facts', rows) }
}

/**
 * Returns the e-mail that confirms a withdrawal to the consumer. It reveals nothing about the order, because
 * the sender's identity is not verified.
 */
function describeReceipt(shop: AppContext, withdrawal: Withdrawal, typed: Statement): Content {
  const { i18n } = shop
  const isFull = withdrawal.receipt === 'full'
  // Repeat the typed text only if the e-mail address matches a paid or shipped order. Anybody can enter any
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
  const button = {
    kind: 'button',
    label: i18n.t('mail.merchant.open'),
    url: `${adminUrl}/admin/withdrawals/${id}`,
  } as const
  if (withdrawal.return) {
    const subject = i18n.t('withdraw.slipTitle', { number: order!.number })
    return { subject, title: subject, intro: statement.items ?? '', blocks: [button] }
  }
  return {
    subject: title,
    title,
    intro: i18n.t(order === null ? 'mail.merchant.withdrawalUnmatched' : 'mail.merchant.withdrawalText'),
    blocks: [
      ...paragraph(isLate ? i18n.t('mail.merchant.withdrawalLate') : ''),
      receiptPanel(shop, withdrawal, statement),
      button,
    ],
  }
}

/**
 * Returns the e-mail about a return to its customer: where to send the parcel, or why staff have declined it. It
 * goes to the order's current address, because its link opens the order.
 */
async function draftReturn(shop: AppContext, withdrawal: Withdrawal): Promise<MailDraft> {
  const { i18n } = shop
  const { order } = await shop.node.orders.get(withdrawal.order!.id)
  const state = getReturnState(withdrawal)
  const title = i18n.t(`withdraw.return.${state}`)
  const rows = describeItems(shop, order, listShown(withdrawal)).map(([label, value]) => ({
    label,
    value,
  }))
  const links = orderLink(shop, order, 'link')
  const slip =
    links.length === 0
      ? []
      : [
          {
            kind: 'button',
            label: i18n.t('withdraw.slip'),
            url: getOrderLinks(shop)
              .url(order, undefined, i18n)
              .replace('?', `/return?slip=${withdrawal.id}&`),
          } as const,
        ]
  const instructions = [
    ...paragraph(i18n.t('withdraw.sendTo')),
    ...paragraph(getReturnAddress(shop)),
    ...slip,
  ]
  return {
    customer: order.contact?.email,
    subject: i18n.labeled(title, order.number!),
    title,
    intro:
      withdrawal.statement?.reply ??
      i18n.t('withdraw.returnOf', {
        number: order.number!,
        time: formatZonedTime(i18n, withdrawal.receivedAt),
      }),
    blocks: [...table('facts', rows), ...(state === 'requested' ? instructions : []), ...links],
  }
}

// Use the language of the matched order. That reveals the match only to the order's customer, because a
// statement matches an order only if it has the order's e-mail address.
const findLocale: Rule['findLocale'] = async ({ node }, { withdrawal }) =>
  withdrawal?.order
    ? (await node.orders.get(withdrawal.order.id)).order.locale
    : withdrawal?.statement?.locale

function withStatement(describe: typeof describeReceipt): Rule['draft'] {
  return (shop, { withdrawal }) => {
    if (withdrawal?.statement === undefined || withdrawal.receipt === 'none') return null
    if (withdrawal.return && describe === describeReceipt) return draftReturn(shop, withdrawal)
    return { ...describe(shop, withdrawal, withdrawal.statement), customer: withdrawal.statement.email }
  }
}

/** The e-mails about a withdrawal. */
export const withdrawalMails: readonly Rule[] = [
  { on: 'withdrawal.received', to: 'customer', draft: withStatement(describeReceipt), findLocale },
  {
    on: 'withdrawal.declined',
    to: 'customer',
    draft: (shop, { withdrawal }) => (withdrawal?.statement?.reply ? draftReturn(shop, withdrawal) : null),
    findLocale,
  },
  { on: 'withdrawal.received', to: 'merchant', draft: withStatement(describeWithdrawal) },
]
