import { z } from '@hono/zod-openapi'
import { eventTypes, type ShopEvent } from '../../../node/api.ts'
import { expandProductJson } from '../../../node/shop/catalog/canonical.ts'
import type { Currency } from '../../../node/util/currencies.ts'
import type { PasswordLinks } from '../../core/auth/password-links.ts'
import { encode } from '../../core/routes/money.ts'
import { responseObject } from '../../core/routes/response-schemas.ts'
import { productResponse } from '../catalog/response-schemas.ts'
import { serializeProduct } from '../catalog/serializers.ts'
import { discountResponse, serializeDiscount } from '../discounts/api.ts'
import { invoiceResponse, serializeInvoice } from '../invoices/schemas.ts'
import { orderResponse } from '../orders/schemas.ts'
import { serializeOrder } from '../orders/serializers.ts'
import { checkoutSettingsResponse } from '../quotes/admin-api.ts'
import { serializeStock, stockResponse } from '../stock/api.ts'
import { serializeWithdrawal, withdrawalResponse } from '../withdrawals/schemas.ts'

/** The schema of an event, as the feed and webhooks deliver it. */
export const eventResponse = responseObject('ShopEvent', {
  id: z.string().describe('Unique. Pass it as `after` to resume after this event'),
  type: z.string().describe(`One of ${eventTypes.join(', ')}. Later releases may add others`),
  timestamp: z.iso.datetime(),
  data: z.object({
    order: orderResponse.optional().describe('With its status at the time of the event'),
    invoice: invoiceResponse
      .optional()
      .describe('For `invoice.issued`. It has no `buyer` if the customer was erased'),
    withdrawal: withdrawalResponse.optional().describe('Its current state'),
    account: z
      .object({ id: z.string(), email: z.string().optional(), name: z.string().optional() })
      .optional()
      .describe('Has no `email` if the account has been deleted'),
    previousEmail: z
      .string()
      .optional()
      .describe('For `account.email-changed`: the address before the change. Absent if it was erased'),
    reset: z
      .object({ url: z.string(), expiresAt: z.iso.datetime() })
      .optional()
      .describe(
        'For `account.password-forgotten`: the password reset link. Send it only to the account’s email. Absent once used or expired, and for roles other than `operator`',
      ),
    product: z
      .object({ handle: z.string(), now: productResponse.nullable() })
      .optional()
      .describe('`now` is the current product, or null if it was deleted'),
    stock: z
      .object({ variant: z.string(), now: stockResponse.nullable() })
      .optional()
      .describe('`now` is the variant’s current stock, or null if the variant was deleted'),
    discount: z
      .object({ code: z.string(), now: z.union([discountResponse, z.null()]) })
      .optional()
      .describe(
        '`now` is the current discount, or null if it was deleted. Its `status` is as of `timestamp`',
      ),
    checkoutSettings: checkoutSettingsResponse.optional().describe('The current settings'),
    fork: z
      .string()
      .optional()
      .describe(
        'For `shop.restored`: the `id` of the last surviving event. Later events that you received before this one are lost',
      ),
  }),
})
type EventResponse = z.input<typeof eventResponse>

function serializeEventData(event: ShopEvent, currency: Currency, links: PasswordLinks | null): object {
  const { type, subject, order, account, product } = event
  if (order !== undefined) return { order: serializeOrder(order, currency) }
  if (event.invoice !== undefined) return { invoice: serializeInvoice(event.invoice, currency) }
  if (event.withdrawal !== undefined) return { withdrawal: serializeWithdrawal(event.withdrawal) }
  if (event.fork !== undefined) return { fork: String(event.fork) }
  if (type.startsWith('account.')) {
    const reset = links?.forEvent(event) ?? null
    return {
      account: account ?? { id: subject },
      previousEmail: event.previousEmail,
      ...(reset === null ? {} : { reset }),
    }
  }
  if (type.startsWith('stock.'))
    return {
      stock: { variant: subject, now: event.stock === undefined ? null : serializeStock(event.stock) },
    }
  if (type.startsWith('discount.')) {
    const now = event.discount === undefined ? null : serializeDiscount(event.discount, currency, event.at)
    return { discount: { code: subject, now } }
  }
  if (event.checkoutSettings !== undefined)
    return { checkoutSettings: encode(checkoutSettingsResponse, event.checkoutSettings, currency) }
  if (!type.startsWith('product.')) return {}
  const soldOut = new Set(event.soldOut)
  const now: unknown =
    product === undefined
      ? null
      : JSON.parse(serializeProduct(expandProductJson(product), currency, (id) => soldOut.has(id)))
  return { product: { handle: subject, now } }
}

/**
 * Serializes an event for the feed or a webhook. If `links` is null, password reset links are omitted, because they grant
 * access to accounts.
 */
export function serializeEvent(
  event: ShopEvent,
  currency: Currency,
  links: PasswordLinks | null,
): EventResponse {
  const { number, type, at } = event
  return { id: String(number), type, timestamp: at, data: serializeEventData(event, currency, links) }
}
