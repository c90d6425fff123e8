/** Edits and publishes the theme's draft on behalf of a staff member, within the limits of their role. */

import { hasPermission, type Staff } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { listTextErrors } from '#http/core/ui/theme/checks.ts'
import { allowPaymentTexts, allowLivePaymentTexts } from '#http/shop/content/permissions.ts'
import { getRevision, requireRevision } from '#node/shop/records/revisions.ts'
import { presets } from '#node/shop/theme/schema/presets.ts'
import { applyFields, type Theme, type ThemeField, type ThemeFields } from '#node/shop/theme/schema/theme.ts'

/**
 * The fields that the role `catalog` may change: those whose text never appears at the checkout or on an
 * order.
 */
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

/**
 * Returns the theme's unpublished `changes`, the `theme` with those changes applied, and the draft's
 * `revision`, which publishing and discarding can check.
 */
export function readDraft(shop: AppContext) {
  return shop.node.themes.readDraft()
}

/** Returns some fields of a theme. */
export function pickFields<Name extends ThemeField>(theme: Theme, names: readonly Name[]): Pick<Theme, Name> {
  return Object.fromEntries(names.map((name) => [name, theme[name]])) as Pick<Theme, Name>
}

/**
 * Pairs a part of the theme with a revision computed from that part alone. Each form checks only its own
 * part's revision, so concurrent edits of different parts don't conflict.
 */
export const withRevision = <Value extends object>(value: Value) => ({ value, revision: getRevision(value) })

/**
 * Calls `change` with the current draft theme, and saves the fields that it returns to the draft. `change`
 * may be called again after a conflict.
 * @throws `forbidden`, `invalid-request`, the errors of `change`, or those of writing a setting
 */
export async function editDraft(
  shop: AppContext,
  staff: Staff,
  change: (theme: Theme) => ThemeFields,
): Promise<void> {
  await shop.node.themes.editDraft(toEditor(staff), change)
}

/**
 * Like `editDraft`, but replaces the fields `names` that a form edits.
 * @throws also `precondition-failed` if those fields have changed since the form's `revision`
 */
export async function replaceInDraft<Name extends ThemeField>(
  { shop, staff, revision }: AdminVisit & { readonly revision: number },
  names: readonly Name[],
  fields: ThemeFields,
): Promise<void> {
  await editDraft(shop, staff, (theme) => {
    requireRevision(pickFields(theme, names), pickFields(applyFields(theme, fields), names), revision)
    return fields
  })
}

/**
 * Publishes those changes in the draft that the staff member's role may make. Other changes stay in the
 * draft.
 * @throws the errors of `themes.publishDraft`
 */
export async function publishDraft(visit: AdminVisit, revision: number | null): Promise<void> {
  const allow = (keys: readonly string[]): void => allowLivePaymentTexts(visit, keys)
  await visit.shop.node.themes.publishDraft({ ...toEditor(visit.staff), allowPaymentTexts: allow }, revision)
}

/**
 * Discards those changes in the draft that the staff member's role may make. Other changes stay in the draft.
 * @throws the errors of `themes.discardDraft`
 */
export async function discardDraft({ shop, staff }: AdminVisit, revision: number | null): Promise<void> {
  await shop.node.themes.discardDraft(toEditor(staff), revision)
}
