/**
 * The cards and notices on an order's page about its holds (reasons why it must not ship for now), its
 * packing and its cancellation, with the forms that release a hold or reopen the order.
 */

import { html } from 'hono/html'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { relativeTime } from '#http/core/ui/admin-components.ts'
import {
  paragraph,
  quietNotice,
  secondaryButton,
  smallText,
  submitButton,
  warningNotice,
  postForm,
} from '#http/core/ui/components.ts'
import { flagBox, section } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { msg, t, tHtml, linkTo } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { buyerLines } from '#http/shop/addresses/billing.ts'
import type { HoldBody } from '#node/shop/orders/changes/order-change.ts'
import { sumCardPayments } from '#node/shop/orders/ledger/gift-cards.ts'
import { listCardShares } from '#node/shop/orders/ledger/gift-cards.ts'
import { hasHold, isInReview } from '#node/shop/orders/ledger/holds.ts'
import { getCashLedger, isOpenStatus, isSale } from '#node/shop/orders/ledger/ledger.ts'
import { getConfirmationDeadline, isExpired } from '#node/shop/orders/ledger/lifecycle.ts'
import { countPlaces } from '#node/shop/orders/ledger/places.ts'
import { planTransition } from '#node/shop/orders/ledger/state-machine.ts'
import { releasableHoldSchema, type OrderRecord } from '#node/shop/orders/order.ts'
import { getUncollectable } from '#node/shop/orders/shipments/cash-on-delivery.ts'
import { pickLines } from '#node/shop/orders/shipments/fulfillment.ts'
import { toLineUnits } from '#node/shop/orders/shipments/shipments.ts'
import { holdLabels, orderHref, stepForm, titledLines } from './components.ts'

/**
 * The path of the page on which staff review older orders after the shop was restored from a backup or
 * recovered.
 */
export const reviewPath = '/admin/orders/review'

/**
 * Renders the checkboxes of the form that releases orders from review. After a restore from backup, older
 * orders get no invoices, emails or webhooks until staff have reviewed and released them. The checkboxes
 * choose whether the withheld invoices are then issued, and whether the withheld emails and webhooks are
 * sent.
 */
export const releaseCheckboxes = (): Html =>
  html`<fieldset>
    <label
      ><input type="checkbox" name="issueDocuments" value="true" />
      ${t('Issue the invoices and credit notes that were held back')}</label
    >
    <label
      ><input type="checkbox" name="notify" value="true" />
      ${t('Send the emails and webhooks that were held back')}</label
    >
    ${smallText(t('Leave both off for what happened before the restore. The customer has those already.'))}
  </fieldset>`

function reviewCard(order: OrderRecord, isWriter: boolean): Html {
  const link = { a: linkTo(reviewPath) }
  const text =
    listCardShares([order]).length > 0
      ? tHtml(
          'This order, or a gift card that has paid it, is from before <a>a restore</a>. Check the card’s balance, and record what the order lacks. Until you release it, it gets no email, invoice or refund. An order placed since the restore then gets its emails and its invoice by itself.',
          link,
        )
      : tHtml(
          'This order is from before <a>a restore</a>, so it may be out of date. Record the payments, shipments and refunds that it lacks. Until you release it, it does not expire, and gets no email, invoice or refund.',
          link,
        )
  const form = postForm(
    `${orderHref(order.id)}/release`,
    html`${releaseCheckboxes()} ${submitButton(t('Release order'))}`,
  )
  return section(t('In review'), [paragraph(text), isWriter ? form : ''])
}

function reopenCard(shop: AppContext, order: OrderRecord, isLimited: boolean): Html {
  const { paid, refunded } = getCashLedger(order)
  const money =
    refunded > 0
      ? t('What was refunded is then due again.')
      : paid > 0
        ? t('Its payment then counts, and no refund is due.')
        : t('If a payment has arrived late, reopen it first, and then record the payment.')
  const form = stepForm(
    shop,
    order,
    'reopened',
    paragraph(`${t('You can reopen this order. It takes its items from stock again.')} ${money}`),
    isLimited
      ? flagBox('ignoreLimits', t('Reopen it although its stock is sold or its code is used up'))
      : '',
    secondaryButton(t('Reopen order')),
  )
  return section(isExpired(order) ? t('Expired') : t('Canceled'), form)
}

/**
 * The texts for each hold (a reason why an order must not ship) that staff can end: advice on what to do, and
 * the label of the button that ends it.
 */
const holdTexts = {
  disputed: [
    msg(
      'While this hold lasts, the order is not among those to ship, and the customer’s data is not erased. End it once the dispute is settled.',
    ),
    msg('End hold'),
  ],
  withdrawn: [
    msg(
      'The customer has withdrawn from this order, or from the one that it replaces. The hold ends when you resolve the withdrawal.',
    ),
    msg('End hold'),
  ],
  'cancellation-requested': [
    msg(
      'The customer wants to cancel this order. If its parcel is still here, cancel it. If it has left, ship the order.',
    ),
    msg('Decline request'),
  ],
  overshipped: [
    msg(
      'A parcel has left with items that were credited or had shipped already. If they come back, restock them on that shipment. To bill them, restock them and create an order for them.',
    ),
    msg('Let the customer keep them'),
  ],
  'possible-duplicate': [
    msg(
      'The payment provider has reported a refund or a chargeback, and staff have recorded one too. If both are the same money, void the one that staff recorded. Then end the hold.',
    ),
    msg('End hold'),
  ],
  'unverified-buyer': [
    msg(
      'This order is tax-free because of its VAT ID, but anybody can type another company’s VAT ID. End the hold if the name, the billing address and the shipping address fit that company. Otherwise cancel the order, because you would owe the tax.',
    ),
    msg('End hold'),
  ],
  inconsistent: [
    msg(
      'This order’s amounts or units don’t add up. Compare its history with your bank and your parcels, and correct what is wrong. Then end the hold.',
    ),
    msg('End hold'),
  ],
  'ended-early': [
    msg(
      'An exchange has ended this order before these free items were shipped, and they went back into stock. If the customer should still get them, create an order for them. Then end the hold.',
    ),
    msg('End hold'),
  ],
} as const satisfies { [hold in HoldBody['hold']]: readonly [string, string] }

/** Renders the buyer that the order names, beside the proof of its tax exemption, such as the answer of VIES. */
function buyerComparison({ branding }: AppContext, { contact = {}, quote }: OrderRecord): Html {
  return html`<div class="columns even">
    ${paragraph(titledLines(t('Entered by the buyer'), buyerLines(branding.admin, contact)))}
    ${paragraph(titledLines(t('Result of the VAT ID check'), quote?.exemption?.proof?.split(', ') ?? ['–']))}
  </div>`
}

function holdCard(shop: AppContext, order: OrderRecord, hold: HoldBody['hold'], isWriter: boolean): Html {
  const [text, action] = holdTexts[hold]
  const form = buttonForm(`${orderHref(order.id)}/holds/${hold}/release`, t(action), 'secondary')
  const comparison = hold === 'unverified-buyer' ? buyerComparison(shop, order) : ''
  const cards =
    hold === 'disputed' && sumCardPayments(order) > 0
      ? paragraph(
          t(
            'A gift card has paid for this order. The hold also starts if that card’s purchase is disputed, or has lost its payment. The card’s page leads to its purchase.',
          ),
        )
      : ''
  const unsent = hold === 'ended-early' ? pickLines(order, toLineUnits(countPlaces(order).cancelled)) : []
  const items = unsent.map(({ quantity, title }) => paragraph(`${quantity} × ${title}`))
  return section(t(holdLabels[hold]), [paragraph(t(text)), items, cards, comparison, isWriter ? form : ''])
}

function confirmationCard({ branding }: AppContext, order: OrderRecord, isWriter: boolean): Html | '' {
  const deadline = getConfirmationDeadline(order)
  if (deadline === null) return ''
  const text = t(
    'This order holds stock, and nothing is paid. It expires on {time}, unless you ship or confirm it.',
    {
      time: branding.admin.time(deadline),
    },
  )
  const form = buttonForm(`${orderHref(order.id)}/confirm`, t('Confirm order'), 'secondary')
  return html`<div class="notice">${paragraph(text)} ${isWriter && form}</div>`
}

/**
 * Renders a notice if an open order is being packed, so that staff stop the parcel before they change the
 * order.
 */
export function packingNotice(shop: AppContext, { packedAt, status }: OrderRecord): Html | '' {
  if (packedAt === undefined || !isOpenStatus(status)) return ''
  const text = tHtml(
    'Packing began {time}. Before you cancel or change this order, make sure that its parcel has not left.',
    { time: relativeTime(shop, packedAt) },
  )
  return quietNotice(text)
}

/**
 * Renders the cards for an order's holds, its review after a restore, its confirmation and its reopening, as
 * far as they apply. `isLimited` means that an attempt to reopen it has just failed, because its stock is
 * sold or its discount code is used up.
 */
export function holdCards({ shop, staff }: AdminVisit, order: OrderRecord, isLimited: boolean): Html {
  const isWriter = hasPermission(staff, 'orders:write')
  const credited = t(
    'All items or all of the payment were credited, so this order should not ship. Refund what is due, or cancel it.',
  )
  // List the holds that get a card. Skip the `withdrawn` hold (the customer has used the legal right of
  // withdrawal), because the withdrawals feature shows its own notice on that order. The exception is an
  // exchange order, which replaces items of an earlier order: a withdrawal from the earlier order holds it
  // too, but puts no notice on it. Also skip the check of a canceled order's buyer, until the order is reopened.
  const holds = releasableHoldSchema.options.filter(
    (hold) =>
      hasHold(order, hold) &&
      (hold !== 'withdrawn' || order.exchangeFor !== undefined) &&
      (hold !== 'unverified-buyer' || isSale(order.status)),
  )
  const uncollectable = getUncollectable(order)
  const uncollected = t(
    'No parcel collects {amount} of this order. Ask the customer to pay it in another way.',
    {
      amount: shop.i18n.money(uncollectable, order.currency),
    },
  )
  const isReopenable =
    order.contact !== undefined &&
    order.erasure === undefined &&
    !('problem' in planTransition({ to: 'reopened' }, order))
  return html`${hasHold(order, 'credited') && warningNotice(credited)}
  ${uncollectable > 0 && warningNotice(uncollected)} ${isInReview(order) && reviewCard(order, isWriter)}
  ${holds.map((hold) => holdCard(shop, order, hold, isWriter))} ${confirmationCard(shop, order, isWriter)}
  ${isReopenable && isWriter && reopenCard(shop, order, isLimited)}`
}
