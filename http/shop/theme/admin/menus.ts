/** The form for the announcement bar, the header's menu and the footer's columns. */

import { html } from 'hono/html'
import { largeForm } from '#http/core/limits.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import { type Input, Invalid } from '#http/core/ui/forms/input.ts'
import type { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { readDraft } from '#http/shop/theme/draft.ts'
import { listMenuProblems } from '#http/shop/theme/problems.ts'
import { createFooterColumns, createMenu } from '#http/shop/theme/storefront/navigation.ts'
import { themeBody, themeLimits } from '#node/shop/theme/schema/theme.ts'
import { draftFields, editorForm, warningList } from './frame.ts'
import { hrefInput, linkTargets, treeInput } from './links.ts'

const path = '/admin/menus'
const menuFields = ['announcement', 'menu', 'footerColumns', 'socialLinks'] as const

/**
 * Wraps the input for a list of rows with an "automatic" checkbox. While the box is checked, the rows are
 * hidden and the value is null. The hidden rows are prefilled with the `automatic` items, so that staff who
 * uncheck the box start from what the shop currently shows.
 */
function orAutomatic<Item>(
  input: InputTypes,
  name: string,
  label: string,
  rows: Input<Item[]>,
  automatic: Item[],
) {
  const box = `${name}IsAutomatic`
  const parts = { [box]: input.checkbox(label), [name]: rows.onlyIf((typed) => !typed[box]) }
  return input
    .group(
      parts,
      (fields) =>
        html`<div class="automatic">
          ${fields[box]}
          <div>${fields[name]}</div>
        </div>`,
    )
    .convert<Item[] | null>(
      (values) => values[name] as Item[] | null,
      (items) => ({ [box]: items === null, [name]: items ?? automatic }),
    )
}

function socialLinksInput(input: InputTypes): Input<string[]> {
  const max = themeLimits.socialLinks
  const invalid = t('Enter up to {max} URLs that start with https://, one per line.', { max })
  const options = { rows: 3, marker: '', placeholder: 'https://' }
  return input
    .text(t('Your profiles, one URL per line'), options)
    .default('')
    .convert(
      (text) => themeBody.shape.socialLinks.safeParse(text.match(/\S+/g) ?? []).data ?? new Invalid(invalid),
      (urls) => urls.join('\n'),
    )
}

/** The admin page that edits the menus. */
export const menuPages = editPages({
  route: { path, read: 'settings:read', write: 'settings:write', limits: largeForm },
  noun: msg('menus'),
  ...draftFields(menuFields, path),
  inputs: (input, { shop }) => ({
    announcement: input
      .group({
        text: input.text(t('Text'), { lengthMax: themeLimits.announcementLength, marker: '' }),
        href: hrefInput(input, shop, t('Link'), 'href').optional(),
      })
      .optional(),
    menu: orAutomatic(
      input,
      'menu',
      t('List my collections automatically'),
      treeInput(shop, { itemsMax: themeLimits.menuItems, sublabel: t('In submenu'), hasTopLinks: true }),
      createMenu(shop),
    ),
    footerColumns: orAutomatic(
      input,
      'footer',
      t('List my collections and pages automatically'),
      treeInput(shop, {
        itemsMax: themeLimits.footerColumns,
        sublabel: t('In column'),
        hasTopLinks: false,
      }).convert(
        (items) => items.map(({ label, links }) => ({ label, links })),
        (columns) => columns.map((column) => ({ ...column, href: null })),
      ),
      createFooterColumns(shop),
    ),
    socialLinks: socialLinksInput(input),
  }),
  layout: ({ announcement, menu, footerColumns, socialLinks }, visit) => ({
    ...editorForm(visit, path, warningList(listMenuProblems(visit.shop, readDraft(visit.shop).theme))),
    fields: [
      section(
        t('Announcement bar'),
        announcement,
        t('One line above the header. Leave it empty to have no bar.'),
      ),
      section(t('Menu'), menu),
      section(t('Footer'), footerColumns, t('Pages that no column lists are linked below the columns.')),
      section(t('Social media'), socialLinks),
      linkTargets(visit.shop),
    ],
  }),
})
