/** The parts of the admin's refund forms that concern gift cards and store credit. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { hidden, paragraph, secondaryButton, submitButton } from '#http/core/ui/components.ts'
import { disclosure } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { listCardRows, offersStoreCredit, previewCardRefund } from '#http/shop/orders/payment/gift-cards.ts'
import { replacesClosedCard, sumCards } from '#node/shop/orders/ledger/gift-cards.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { CardShare } from '#node/shop/orders/parts.ts'
import { isPaidAtGateway } from '#node/shop/payments/payment.ts'
import { getAdminFormats, stepForm, toTypedMoney } from './components.ts'

/** Returns what staff confirm by choosing store credit. */
export function describeStoreCredit({ node }: AppContext): string {
  return node.mail.isConfigured()
    ? t('The customer has agreed to store credit, which is emailed as a gift card.')
    : t(
        'The customer has agreed to store credit. The shop sends no emails, so hand over the code from the new gift card’s page.',
      )
}

/** Renders what a refund gives to each card, and the `manual` rest that staff must send themselves. */
export function cardSharesHtml(
  shop: AppContext,
  order: OrderRecord,
  shares: CardShare[],
  manual = 0,
): Html[] {
  const texts = listCardRows(getAdminFormats(shop), order, shares).map((row) =>
    t('{label} gets {value}.', row),
  )
  if (shares.some(replacesClosedCard))
    texts.unshift(
      t(
        'A gift card that has paid for this order is closed. A refund turns its share into a new card for the customer.',
      ),
    )
  if (texts.length > 0 && manual > 0)
    texts.push(
      t('Send only the other {amount} yourself.', { amount: shop.i18n.money(manual, order.currency) }),
    )
  return texts.map((text) => paragraph(text))
}

/**
 * Renders the forms for the refund that is `due`. `moneyForms` are left out if gift cards get all of it, and
 * are otherwise followed by the offer of store credit.
 */
export async function withCardRefunds(shop: AppContext, order: OrderRecord, due: number, moneyForms: Html) {
  const giftCards = await previewCardRefund(shop, order, due)
  const money = due - sumCards({ giftCards })
  const amount = toTypedMoney(shop, order, due)
  const form = (isStoreCredit: string, ...content: Html[]): Html =>
    stepForm(shop, order, 'refunded', hidden({ amount, toCards: 'true', isStoreCredit }), ...content)
  const label = t('Refund {amount}', { amount: shop.i18n.money(due, order.currency) })
  const shares = cardSharesHtml(shop, order, giftCards)
  const keeping = disclosure(
    t('Keep the closed card’s share'),
    money > 0
      ? paragraph(
          t('First refund only the other {amount}.', { amount: shop.i18n.money(money, order.currency) }),
        )
      : form(
          '',
          ...hidden({ keepsClosedShares: 'true' }),
          paragraph(
            t(
              'The share is taken off like the card’s balance, and nobody gets it. Choose this for a stolen card.',
            ),
          ),
          secondaryButton(t('Keep the share')),
        ),
  )
  const choice = giftCards.some(replacesClosedCard) ? keeping : ''
  if (money === 0 && due > 0) return await html`${shares} ${form('', submitButton(label))} ${choice}`
  const credit = form('true', paragraph(describeStoreCredit(shop)), secondaryButton(label))
  const offer =
    due > 0 && offersStoreCredit(shop, order) ? disclosure(t('Refund as store credit'), credit) : ''
  return await html`${cardSharesHtml(shop, order, giftCards, isPaidAtGateway(order) ? 0 : money)}
  ${moneyForms} ${offer} ${choice}`
}
