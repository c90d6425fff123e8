/** Changes the draft of the theme in the name of a staff member, and publishes it. */

import { hasPermission, type Staff } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { listTextErrors } from '#http/core/ui/theme/checks.ts'
import { allowPaymentTexts, allowLivePaymentTexts } from '#http/shop/content/permissions.ts'
import { presets } from '#node/shop/theme/schema/presets.ts'
import { applyFields, type Theme, type ThemeField, type ThemeFields } from '#node/shop/theme/schema/theme.ts'
import { getRevision, requireRevision } from '#util/revisions.ts'

/** The fields that the role `catalog` may change: those that put no words on the checkout or an order. */
const catalogFields: ReadonlySet<string> = new Set([
  ...Object.keys(presets.modern),
  'darkMode',
  'lowStockNote',
  'home',
  'productRows',
])

/** Returns whether a staff member may change a field. */
export function mayChange(staff: Staff, field: string): boolean {
  return hasPermission(staff, catalogFields.has(field) ? 'catalog:write' : 'settings:write')
}

function toEditor(staff: Staff) {
  return {
    mayChange: (field: string) => mayChange(staff, field),
    allowPaymentTexts: (keys: readonly string[]) => allowPaymentTexts(staff, keys),
    listTextErrors,
  }
}

/** Returns the unpublished changes, the theme with them, and the revision to publish or discard. */
export function readDraft(shop: AppContext) {
  return shop.node.themes.readDraft()
}

/** Returns some fields of a theme. */
export function pickFields<Name extends ThemeField>(theme: Theme, names: readonly Name[]): Pick<Theme, Name> {
  return Object.fromEntries(names.map((name) => [name, theme[name]])) as Pick<Theme, Name>
}

/** Returns a value with the revision that a form names, so that edits of different parts don't conflict. */
export const withRevision = <Value extends object>(value: Value) => ({ value, revision: getRevision(value) })

/**
 * Adds to the draft what `change` returns for the current draft theme. It may be called again after a
 * conflict.
 * @throws `forbidden`, `invalid-request`, the errors of `change`, and those of a setting's write
 */
export async function editDraft(
  shop: AppContext,
  staff: Staff,
  change: (theme: Theme) => ThemeFields,
): Promise<void> {
  await shop.node.themes.editDraft(toEditor(staff), change)
}

/**
 * Like `editDraft`, for the fields of a form.
 * @throws also `precondition-failed` if they had another `revision`
 */
export async function replaceInDraft<Name extends ThemeField>(
  { shop, staff, revision }: { shop: AppContext; staff: Staff; revision: number },
  names: readonly Name[],
  fields: ThemeFields,
): Promise<void> {
  await editDraft(shop, staff, (theme) => {
    requireRevision(pickFields(theme, names), pickFields(applyFields(theme, fields), names), revision)
    return fields
  })
}

/**
 * Shows shoppers the changes that `staff` may make.
 * @throws like `ThemeService.publishDraft`
 */
export async function publishDraft(visit: AdminVisit, revision: number | null): Promise<void> {
  const allow = (keys: readonly string[]): void => allowLivePaymentTexts(visit, keys)
  await visit.shop.node.themes.publishDraft({ ...toEditor(visit.staff), allowPaymentTexts: allow }, revision)
}

/**
 * Drops the changes that `staff` may make.
 * @throws like `ThemeService.discardDraft`
 */
export async function discardDraft({ shop, staff }: AdminVisit, revision: number | null): Promise<void> {
  await shop.node.themes.discardDraft(toEditor(staff), revision)
}
