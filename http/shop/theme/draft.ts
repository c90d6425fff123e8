/** Changes the draft of the theme, and publishes it. The draft holds only the fields that differ from the published theme. */

import { isDeepStrictEqual } from 'node:util'
import { type ContentPage, contentPagesSetting } from '../../../node/shop/content/content-page.ts'
import { requireFits, type Rename } from '../../../node/shop/settings/setting.ts'
import { SoukError } from '../../../node/util/errors.ts'
import { omitUndefined } from '../../../node/util/id-schemas.ts'
import { getRevision, requireRevision } from '../../../node/util/revisions.ts'
import { hasPermission, type Staff } from '../../core/auth/roles.ts'
import type { AppContext } from '../../core/context.ts'
import { brandSetting } from '../../../node/util/theme/brand.ts'
import { presets } from '../../../node/util/theme/presets.ts'
import { listSectionCollections, type Section } from '../../../node/util/theme/sections.ts'
import {
  applyFields,
  checkChanges,
  draftSetting,
  splitFields,
  themeSetting,
  type Theme,
  type ThemeField,
  type ThemeFields,
} from '../../../node/util/theme/theme.ts'

/** The fields that the role `catalog` may change: those that put no words on the checkout or an order. */
const catalogFields: ReadonlySet<string> = new Set([
  ...Object.keys(presets.modern),
  'darkMode',
  'lowStockNote',
  'home',
])

/** Returns whether a staff member may change a field. */
export function mayChange(staff: Staff, field: string): boolean {
  return hasPermission(staff, catalogFields.has(field) ? 'catalog:write' : 'settings:write')
}

function filterFields(
  fields: ThemeFields,
  keeps: (name: ThemeField, value: unknown) => boolean,
): ThemeFields {
  const entries = Object.entries(omitUndefined(fields))
  return Object.fromEntries(entries.filter(([name, value]) => keeps(name as ThemeField, value)))
}

const dropPublished = ({ branding }: AppContext, fields: ThemeFields): ThemeFields =>
  filterFields(fields, (name, value) => !isDeepStrictEqual(value, branding.theme[name]))

/** Returns the unpublished changes, the theme with them, and the revision that publishing and discarding must name. */
export function readDraft(shop: AppContext) {
  const { value, revision } = shop.node.settings.read(draftSetting)
  const changes = dropPublished(shop, value)
  return { changes, theme: applyFields(shop.branding.theme, changes), revision }
}

/** Returns some fields of a theme. */
export function pickFields<Name extends ThemeField>(theme: Theme, names: readonly Name[]): Pick<Theme, Name> {
  return Object.fromEntries(names.map((name) => [name, theme[name]])) as Pick<Theme, Name>
}

/** Returns a value with the revision that a form names, so that edits of different parts don't conflict. */
export const withRevision = <Value extends object>(value: Value) => ({ value, revision: getRevision(value) })

/** Returns the draft with `changes`. @throws `forbidden`, `invalid-request` */
function addChanges(shop: AppContext, staff: Staff, draft: ThemeFields, changes: ThemeFields): ThemeFields {
  const theme = applyFields(shop.branding.theme, draft)
  const forbidden = Object.keys(
    filterFields(changes, (name, value) => !mayChange(staff, name) && !isDeepStrictEqual(value, theme[name])),
  )
  if (forbidden.length > 0)
    throw new SoukError('forbidden', `only an owner or a manager may change ${forbidden.join(', ')}`)
  return dropPublished(shop, { ...draft, ...checkChanges(theme, changes) })
}

/**
 * Adds to the draft what `change` returns for the current draft theme. It may be called again after a conflict.
 * @throws `forbidden`, `invalid-request`, the errors of `change`, and those of a setting's write
 */
export async function editDraft(
  shop: AppContext,
  staff: Staff,
  change: (theme: Theme) => ThemeFields,
): Promise<void> {
  await shop.node.settings.update(draftSetting, (draft) =>
    addChanges(shop, staff, draft, change(applyFields(shop.branding.theme, draft))),
  )
}

/** Like `editDraft`, for the fields of a form. @throws also `precondition-failed` if they had another `revision` */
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

/** Returns the changes that a staff member may publish or discard. @throws `precondition-failed`, and like a setting's write */
async function takeChanges(
  { node }: AppContext,
  staff: Staff,
  revision: number | null,
): Promise<ThemeFields> {
  // This node may lag. Only a write proves that it has the newest draft.
  const draft = await node.settings.readModifyWrite(
    () => node.settings.read(draftSetting),
    async (read) => {
      await node.settings.write(draftSetting, read.value, read.revision)
      return read
    },
  )
  const own = filterFields(draft.value, (name) => mayChange(staff, name))
  // Without changes it is a retry, or somebody else was faster.
  if (revision !== null && revision !== draft.revision && Object.keys(own).length > 0)
    throw new SoukError('precondition-failed', 'the draft has changed since you saw it')
  return own
}

/** Removes changes from the draft, except those that somebody has edited again meanwhile. */
async function removeChanges({ node }: AppContext, changes: ThemeFields): Promise<void> {
  await node.settings.update(draftSetting, (draft) =>
    filterFields(draft, (name, value) => !isDeepStrictEqual(value, changes[name])),
  )
}

/**
 * Shows shoppers the changes that `staff` may make. If it fails halfway, the draft is still complete, and publishing again
 * finishes it. A null `revision` accepts any draft. @throws `precondition-failed`, `invalid-request`, and like a setting's write
 */
export async function publishDraft(shop: AppContext, staff: Staff, revision: number | null): Promise<void> {
  const { settings } = shop.node
  const changes = await takeChanges(shop, staff, revision)
  const [ofBrand, others] = splitFields(checkChanges(shop.branding.theme, changes))
  requireFits(themeSetting, JSON.stringify({ ...settings.read(themeSetting).value, ...others }))
  if (Object.keys(ofBrand).length > 0)
    await settings.update(brandSetting, (brand) => ({ ...brand, ...ofBrand }))
  await settings.update(themeSetting, (theme) => ({ ...theme, ...others }))
  await removeChanges(shop, changes)
}

/** Drops the changes that `staff` may make. Throws like `publishDraft`. */
export async function discardDraft(shop: AppContext, staff: Staff, revision: number | null): Promise<void> {
  await removeChanges(shop, await takeChanges(shop, staff, revision))
}

/** Changes the published fields and the draft alike. */
async function editBoth({ node }: AppContext, change: (fields: ThemeFields) => ThemeFields): Promise<void> {
  const edit = (fields: ThemeFields): ThemeFields => omitUndefined({ ...fields, ...change(fields) })
  for (const setting of [themeSetting, draftSetting]) {
    const { value } = node.settings.read(setting)
    if (!isDeepStrictEqual(edit(value), value)) await node.settings.update(setting, edit)
  }
}

/**
 * Deletes a collection, and takes it out of the sections, so that a later one with its handle does not appear there.
 * @throws like `CollectionService.delete`
 */
export async function deleteCollection(
  shop: AppContext,
  handle: string,
  revision: number | null,
): Promise<void> {
  await shop.node.collections.delete(handle, revision)
  const strip = (sections: Section[]): Section[] =>
    sections.flatMap((section) => {
      if (!listSectionCollections(section).includes(handle)) return section
      if (section.type !== 'collection-list') return []
      return { ...section, collections: section.collections.filter((one) => one !== handle) }
    })
  await editBoth(shop, ({ home, pages }) => ({
    home: home && strip(home),
    pages: pages?.map(({ name, sections }) => ({ name, sections: strip(sections) })),
  }))
}

/**
 * Replaces the content pages, and returns their revision. A deleted page loses its sections, so that a later one with its name
 * does not show them. @throws like a setting's write
 */
export async function writePages(
  shop: AppContext,
  next: ContentPage[],
  revision: number,
  renames: Rename[] = [],
): Promise<number> {
  const gone = new Set(shop.node.content.pages.map(({ name }) => name))
  for (const { name } of next) gone.delete(name)
  // The write gives the sections of a renamed page its new name.
  const written = await shop.node.settings.write(contentPagesSetting, next, revision, renames)
  await editBoth(shop, ({ pages }) => ({ pages: pages?.filter(({ name }) => !gone.has(name)) }))
  return written
}
