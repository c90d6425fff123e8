/**
 * Restricts who may change the branding. The role `catalog` may change only the parts whose text never
 * appears on an order, an email or an invoice. Only owners may change the texts about payment.
 */

import { isDeepStrictEqual } from 'node:util'
import { hasPermission, type Staff } from '#http/core/auth/roles.ts'
import { listLanguages } from '#http/core/languages.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { requireFreshLogin } from '#http/core/routes/fresh-login.ts'
import { type Brand, listLogoErrors } from '#node/shop/theme/schema/brand.ts'
import { onlyOwners, listChangedPaymentTexts } from '#node/shop/theme/schema/payment-texts.ts'
import { SoukError, forbidden } from '#util/errors.ts'
import { invalidField, invalidRequest, requireValid } from '#util/field-errors.ts'
import { withValues } from '#util/message.ts'

const catalogFields: ReadonlySet<string> = new Set(['description', 'accent', 'paper'])
/**
 * Texts with the prefix `catalog.` that also appear in every page's menu or in the order list. So the role
 * `catalog` may not change them.
 */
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
 * Returns the parts of a brand that only an owner or a manager may change. Any field or text that is added in
 * the future is restricted by default.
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
 * Checks that two brands are equal in all parts that only an owner or a manager may change.
 * @throws `forbidden`, naming the fields that differ
 */
function requireSameRestricted(before: Brand, after: Brand): void {
  const old = toPaths(before)
  const next = toPaths(after)
  const changed = [...new Set([...old.keys(), ...next.keys()])].filter(
    (path) => !isDeepStrictEqual(old.get(path), next.get(path)),
  )
  if (changed.length > 0)
    throw forbidden(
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
 * Like `allowPaymentTexts`, for a change that shoppers see immediately. It also requires a recent login, and
 * all owners are notified by email.
 */
export function allowLivePaymentTexts(visit: AdminVisit, keys: readonly string[]): void {
  allowPaymentTexts(visit.staff, keys)
  if (keys.length > 0) requireFreshLogin(visit)
}

/**
 * Stores the merchant's brand, after checking that the staff member may make these changes.
 * @throws `forbidden`, `invalid-request` for an invalid logo, or the errors of `settings.write`
 */
export async function writeBrand(visit: AdminVisit, brand: Brand, revision: number): Promise<void> {
  const { staff } = visit
  const { themes } = visit.shop.node
  const current = themes.readBrand()
  // The permission checks below compare the new brand with the one stored on this node. If that is not the
  // `revision` being replaced, such as when this node lags behind, they could miss a restricted change. So
  // reject the write, unless it changes nothing here or is by an owner, who may change everything.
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
  const { locale } = brand
  if (listLanguages(visit.shop).some(({ i18n }, index) => index > 0 && i18n.locale === locale))
    throw invalidField('locale', 'the shop has this as another language; remove that language first')
  requireValid(listLogoErrors(brand, current.value))
  if (brand.darkLogo !== undefined && brand.logo === undefined) {
    const message = 'a logo for dark mode needs a logo for light mode too'
    throw invalidRequest(message, [{ path: 'darkLogo', message }])
  }
  await themes.writeBrand(brand, revision)
}
