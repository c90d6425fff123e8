/** An event as programs get it: from the feed and by webhooks alike. */
import { z } from '@hono/zod-openapi'
import { eventTypes } from '../../node/feed/event.ts'
import type { ShopEvent } from '../../node/feed/event.ts'
import type { Currency } from '../../node/kit/currencies.ts'
import type { PasswordLinks } from '../accounts/password-links.ts'
import { orderDocument, productDocument } from '../kit/documents.ts'
import { orderDocumentOf, serializeProduct } from '../kit/views.ts'

const subjects = new Set(eventTypes.map((type) => type.split('.')[0] as string))
const wanted: ReadonlySet<string> = new Set([...eventTypes, ...subjects])

/** An event type that a reader asks for. With a misspelt type it would wait for ever. */
export const wantedType = z
  .string()
  .refine((type) => wanted.has(type), `not one of ${[...wanted].join(', ')}`)

/** Where a reader goes on. */
export const placeText = z
  .string()
  .regex(/^(\d{1,15}|oldest|latest)$/, 'the `id` of an event, `oldest`, or `latest`')

/** As the feed takes it. */
export function placeOf(text: string): number | 'latest' | null {
  if (text === 'latest') return text
  return text === 'oldest' ? null : Number(text)
}

export const eventDocument = z
  .object({
    id: z
      .string()
      .openapi({ description: 'Never used twice. Send it as `after` to go on behind this event' }),
    type: z
      .string()
      .openapi({ description: `One of ${eventTypes.join(', ')}. Later releases may add others` }),
    timestamp: z.iso.datetime(),
    data: z.object({
      order: orderDocument.optional().openapi({ description: 'With the status that it had then' }),
      account: z
        .object({ id: z.string(), email: z.string().optional(), name: z.string().optional() })
        .optional()
        .openapi({ description: 'Without `email`: the account was deleted since' }),
      reset: z.object({ url: z.string(), expiresAt: z.iso.datetime() }).optional().openapi({
        description:
          'With `account.password-forgotten`: the page where the shopper sets a new password. Mail it to nobody but the address of the account. Absent when it was used or is too old, and for keys that are not an operator’s',
      }),
      product: z
        .object({ handle: z.string(), now: productDocument.nullable() })
        .optional()
        .openapi({ description: '`now`: the product as it is now; null when it was deleted' }),
      fork: z.string().optional().openapi({
        description:
          'With `shop.restored`: the `id` of the last event that was kept. Later events that you got before this one are lost',
      }),
    }),
  })
  .openapi('ShopEvent')
type EventDocument = z.input<typeof eventDocument>

function dataOf(event: ShopEvent, currency: Currency, links: PasswordLinks | null): object {
  const { type, subject, order, account, product } = event
  if (order !== undefined) return { order: orderDocumentOf(order, currency) }
  if (event.fork !== undefined) return { fork: String(event.fork) }
  if (type.startsWith('account.')) {
    const reset = links?.of(event) ?? null
    return { account: account ?? { id: subject }, ...(reset === null ? {} : { reset }) }
  }
  if (!type.startsWith('product.')) return {}
  return {
    product: {
      handle: subject,
      now: product === undefined ? null : JSON.parse(serializeProduct(product, currency)),
    },
  }
}

/** `links`: null for a reader who must not get into the accounts of shoppers. */
export function eventDocumentOf(
  event: ShopEvent,
  currency: Currency,
  links: PasswordLinks | null,
): EventDocument {
  const { number, type, at } = event
  return { id: String(number), type, timestamp: at, data: dataOf(event, currency, links) }
}
