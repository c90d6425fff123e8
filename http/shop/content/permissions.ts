/**
 * Which parts of the branding the role `catalog` may change: those that put no words on an order, an email or
 * an invoice. Only owners change the payment texts.
 */

import { isDeepStrictEqual } from 'node:util'
import { hasPermission, type Staff } from '#http/core/auth/roles.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { requireFreshLogin } from '#http/core/routes/fresh-login.ts'
import { type Brand, listLogoErrors } from '#node/shop/theme/schema/brand.ts'
import { onlyOwners, listChangedPaymentTexts } from '#node/shop/theme/schema/payment-texts.ts'
import { SoukError } from '#util/errors.ts'
import { invalidRequest, requireValid } from '#util/field-errors.ts'
import { withValues } from '#util/message.ts'

const catalogFields: ReadonlySet<string> = new Set(['description', 'accent', 'paper'])
/** These texts of the catalog are also in the menu of every page, or in the list of orders. */
const sharedTexts: ReadonlySet<string> = new Set([
  'catalog.title',
  'catalog.collections',
  'catalog.allCollections',
  'catalog.next',
])

/** Returns whether a staff member may change only the parts of the brand that belong to the catalog. */
export function isLimited(staff: Staff): boolean {
  return hasPermission(staff, 'catalog:write') && !hasPermission(staff, 'settings:write')
}

/** Returns whether a text appears only where shoppers browse products. */
export function isCatalogText(key: string): boolean {
  return /^(catalog|product|suggestions)\./.test(key) && !sharedTexts.has(key)
}

/**
 * Returns the parts of a brand that only an owner or a manager may change. A new field or text is among them
 * by default.
 */
export function pickRestricted({ texts = {}, ...fields }: Brand): Brand {
  return {
    ...Object.fromEntries(Object.entries(fields).filter(([name]) => !catalogFields.has(name))),
    texts: Object.fromEntries(Object.entries(texts).filter(([key]) => !isCatalogText(key))),
  }
}

function toPaths(brand: Brand): Map<string, unknown> {
  const { texts = {}, ...fields } = pickRestricted(brand)
  const entries = Object.entries(texts).map(([key, text]) => [`texts.${key}`, text] as const)
  return new Map<string, unknown>([...Object.entries(fields), ...entries])
}

/**
 * @throws `forbidden`, naming the fields, if two brands differ in a part that only an owner or a manager may
 * change
 */
function requireSameRestricted(before: Brand, after: Brand): void {
  const old = toPaths(before)
  const next = toPaths(after)
  const changed = [...new Set([...old.keys(), ...next.keys()])].filter(
    (path) => !isDeepStrictEqual(old.get(path), next.get(path)),
  )
  if (changed.length > 0)
    throw new SoukError(
      'forbidden',
      withValues('only an owner or a manager may change {fields}', {
        fields: changed.slice(0, 10).join(', '),
      }),
    )
}

/**
 * Checks that a staff member may change the payment texts with these keys.
 * @throws `forbidden`
 */
export function allowPaymentTexts(staff: Staff, keys: readonly string[]): void {
  if (keys.length > 0 && !hasPermission(staff, 'system'))
    throw onlyOwners(keys.slice(0, 10).map((key) => `texts.${key}`))
}

/**
 * Like `allowPaymentTexts`, for a change that shoppers see at once. It also needs a fresh login, and all
 * owners are told of it.
 */
export function allowLivePaymentTexts(visit: AdminVisit, keys: readonly string[]): void {
  allowPaymentTexts(visit.staff, keys)
  if (keys.length > 0) requireFreshLogin(visit)
}

/**
 * Stores the merchant's brand.
 * @throws `forbidden`, `invalid-request` for an invalid logo, and like `settings.write`
 */
export async function writeBrand(visit: AdminVisit, brand: Brand, revision: number): Promise<void> {
  const { staff } = visit
  const { themes } = visit.shop.node
  const current = themes.readBrand()
  // The comparisons must be with the revision that the write replaces.
  if (
    current.revision !== revision &&
    !hasPermission(staff, 'system') &&
    !isDeepStrictEqual(current.value, brand)
  )
    throw new SoukError('precondition-failed', 'the branding has changed since', {
      revision: current.revision,
    })
  if (!hasPermission(staff, 'settings:write')) requireSameRestricted(current.value, brand)
  allowLivePaymentTexts(visit, listChangedPaymentTexts(current.value.texts, brand.texts))
  requireValid(listLogoErrors(brand, current.value))
  if (brand.darkLogo !== undefined && brand.logo === undefined) {
    const message = 'a logo for dark mode needs a logo for light mode too'
    throw invalidRequest(message, [{ path: 'darkLogo', message }])
  }
  await themes.writeBrand(brand, revision)
}
