/** The metadata that shoppers send with a cart line or an order, and how it is shown to them. */

import { toLineId } from '#crdt/lines.ts'
import type { AppRequest } from '#http/core/context.ts'
import { smallText } from '#http/core/ui/components.ts'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { CartChange, CartView } from '#node/shop/carts/cart.ts'
import type { UserId } from '#util/ids.ts'
import { tryParseJson } from '#util/json.ts'
import { toIssue } from '#util/message.ts'
import {
  hasTooManyKeys,
  mergeMetadata,
  metadataPatchSchema,
  sumMetadataSizeBytes,
  tooManyKeys,
  type Metadata,
} from '#util/metadata.ts'
import { describeField, type FieldContext } from './fields.ts'

/** The metadata of a new cart line or order. Empty values are left out, like the blank inputs of a form. */
export const newMetadataField = metadataPatchSchema
  .transform((patch) => mergeMetadata(undefined, patch))
  .refine((metadata) => !hasTooManyKeys(metadata), toIssue(tooManyKeys))
  .optional()

/**
 * Returns a form's metadata, without validating it. The form sends either one field `metadata[KEY]` per
 * entry, or a single field `metadata` with JSON. Only JSON preserves line breaks exactly, because browsers
 * convert them in form fields.
 */
export function readMetadataFields(fields: FormValues): unknown {
  const json = fields['metadata']
  if (json !== undefined) return tryParseJson(json) ?? json
  const entries = Object.entries(fields).filter(([name]) => name.startsWith('metadata['))
  if (entries.length === 0) return undefined
  return Object.fromEntries(
    entries.map(([name, value]) => [/^metadata\[(.*)\]$/s.exec(name)?.[1] ?? name, value]),
  )
}

/**
 * For rate limiting, each 256 bytes of metadata count as one more cart change. That is a few times the size
 * of a cart entry without metadata.
 */
const changeSizeBytes = 256

/** Charges the rate limit for the metadata that a cart change stores. */
export function chargeMetadata(
  { shop, context }: AppRequest,
  user: UserId,
  { items }: CartView,
  change: CartChange,
): void {
  if (change.kind === 'remove' || change.kind === 'clear') return
  const lines = 'item' in change ? items.filter((item) => toLineId(item) === change.item) : [change]
  const count = Math.floor(sumMetadataSizeBytes(lines) / changeSizeBytes)
  if (count > 0) shop.limiter.charge('cartChanges', { address: shop.clientIps.of(context), user }, count)
}

/** A line that may have metadata. */
export type TitledLine = { readonly title: string; readonly metadata?: Metadata | undefined }

/**
 * Formats each metadata entry of a line as `label: value`. As in Shopify, shoppers don't see the entries
 * whose keys start with an underscore.
 */
export function listMetadata(
  shop: FieldContext,
  { metadata = {} }: TitledLine,
  audience: 'shopper' | 'staff' = 'shopper',
): string[] {
  return Object.entries(metadata)
    .filter(([key]) => audience === 'staff' || !key.startsWith('_'))
    .map(([key, value]) => describeField(shop, 'line', key, value))
    .map(({ label, value }) => `${label}: ${value}`)
}

/** Renders a line's metadata below its title. */
export function metadataHtml(
  shop: FieldContext,
  line: TitledLine | undefined,
  audience?: 'shopper' | 'staff',
): Html[] {
  return (line === undefined ? [] : listMetadata(shop, line, audience)).map((text) =>
    smallText(text, 'subline breakable metadata'),
  )
}
