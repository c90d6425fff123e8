/**
 * The admin page that overrides the storefront's texts: one group at a time, or those that a search finds.
 */

import { html } from 'hono/html'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { merchantTexts } from '#http/core/languages.ts'
import { queryTextLengthMax } from '#http/core/limits.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { emptyState, pageHead, searchForm, searchInput } from '#http/core/ui/admin-lists.ts'
import { badge, paragraph, textLink, submitButton } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { getBuiltInMessages, type MessageKey } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { checkBrand } from '#http/core/ui/theme/checks.ts'
import { isCatalogText, isLimited, writeBrand } from '#http/shop/content/permissions.ts'
import { brandFormSizeBytesMax } from '#node/shop/theme/schema/brand.ts'
import { isPaymentText } from '#node/shop/theme/schema/payment-texts.ts'

const path = '/admin/texts'
const foundMax = 50

type TextGroup = (MessageKey extends `${infer Prefix}.${string}` ? Prefix : never) | 'extension'
/** The title of each group of editable storefront texts. A group is the prefix of its texts' keys. */
const groupTitles: { readonly [group in TextGroup]: string } = {
  frame: msg('Header and footer'),
  problem: msg('Error pages'),
  cart: msg('Cart'),
  totals: msg('Totals'),
  checkout: msg('Checkout'),
  shipping: msg('Shipping methods'),
  discount: msg('Discount codes'),
  giftCard: msg('Gift cards'),
  address: msg('Addresses'),
  billing: msg('Company and billing address'),
  order: msg('Order page'),
  pay: msg('Payment'),
  orders: msg('Order list'),
  find: msg('Order lookup'),
  subscribe: msg('Mailing list'),
  withdraw: msg('Withdrawal function'),
  legal: msg('Titles of new legal pages'),
  entry: msg('Login and registration'),
  forgot: msg('Password reset'),
  account: msg('Account'),
  catalog: msg('Products and search'),
  suggestions: msg('Search suggestions'),
  product: msg('Product page'),
  consent: msg('Consent banner'),
  backorder: msg('Backorders'),
  mail: msg('Emails'),
  sheet: msg('Packing slips and invoices'),
  shipment: msg('Shipping'),
  extension: msg('Extensions'),
}

type Text = { readonly key: string; readonly builtIn: string; readonly own: string | undefined }

/**
 * Returns the texts that extensions have declared, by their keys. Each text is in the shop's own language if
 * the extension has that language.
 */
function listExtensionTexts(shop: AppContext): Readonly<Record<string, string>> {
  const texts = merchantTexts.list(shop).flatMap(({ list }) => [...list(shop)])
  const entries = texts.flatMap(({ place, source, findBuiltIn }) =>
    findBuiltIn ? [[place, findBuiltIn(shop.i18n.locale) ?? source] as const] : [],
  )
  return Object.fromEntries(entries)
}

/** Returns the storefront texts, such as button labels, that this staff member's role may override. */
function listTexts({ shop, staff }: AdminVisit): Text[] {
  const own = shop.node.themes.readBrand().value.texts
  return Object.entries({ ...getBuiltInMessages(shop.branding.brand.locale), ...listExtensionTexts(shop) })
    .filter(([key]) => !isLimited(staff) || isCatalogText(key))
    .filter(([key]) => hasPermission(staff, 'system') || !isPaymentText(key))
    .map(([key, builtIn]) => ({ key, builtIn, own: own?.[key] }))
}

function readQuery({ context }: AdminVisit): { q?: string; group?: TextGroup } {
  const { q = '', group = '' } = context.req.query()
  if (q.trim() !== '') return { q: q.trim().slice(0, queryTextLengthMax) }
  return Object.hasOwn(groupTitles, group) ? { group: group as TextGroup } : {}
}

/** Returns the texts of the query's group or search. */
function findTexts(visit: AdminVisit): Text[] {
  const { q, group } = readQuery(visit)
  if (q === undefined) return listTexts(visit).filter(({ key }) => key.split('.')[0] === group)
  const isMatch = ({ key, builtIn, own = '' }: Text): boolean =>
    `${key}\n${builtIn}\n${own}`.toLowerCase().includes(q.toLowerCase())
  return listTexts(visit).filter(isMatch).slice(0, foundMax)
}

function groupsHtml(visit: AdminVisit): Html {
  const groups = Map.groupBy(listTexts(visit), ({ key }) => key.split('.')[0])
  const links = Object.entries(groupTitles).map(([group, title]) => {
    const count = groups.get(group)?.filter(({ own }) => own !== undefined).length
    if (count === undefined) return ''
    return html`<a class="panel spread" href="${path}?group=${group}"
      >${t(title)} ${count !== 0 && badge(t('{count} changed', { count }), 'active')}</a
    >`
  })
  return html`<div class="text-groups">${links}</div>`
}

/** The admin page that edits the storefront's texts. */
export const textPages = editPages({
  route: {
    path,
    read: 'catalog:read',
    write: 'catalog:write',
    limits: { bodySizeBytesMax: brandFormSizeBytesMax },
  },
  noun: msg('texts'),
  load: ({ shop }) => {
    const { value, revision } = shop.node.themes.readBrand()
    return { value: { texts: value.texts } as object, revision }
  },
  inputs: (input, visit) => {
    const parts = findTexts(visit).map(({ key, builtIn }) => {
      const text = input.text(builtIn, { name: `texts.${key}`, lengthMax: 2_000, marker: '' })
      return [key, text.default(undefined)] as const
    })
    return { texts: input.group(Object.fromEntries(parts)) }
  },
  save: (values, submit) => {
    const { shop, revision } = submit
    const { texts: stored = {}, ...brand } = shop.node.themes.readBrand().value
    const shown = new Set(findTexts(submit).map((text) => text.key))
    const texts = [
      ...Object.entries(stored).filter(([key]) => !shown.has(key)),
      ...Object.entries(values.texts).filter(([, text]) => text !== undefined),
    ]
    const edited = texts.length === 0 ? brand : { ...brand, texts: Object.fromEntries(texts) }
    return writeBrand(submit, checkBrand(edited, listExtensionTexts(shop)), revision)
  },
  next: (_, submit) => path + toQueryString({ ...readQuery(submit), done: 'saved' }),
  layout: ({ texts }, visit) => {
    const { q, group } = readQuery(visit)
    const count = findTexts(visit).length
    const hint = t(
      "Override any text, or leave a field empty to keep the default. Placeholders in '{braces}' are filled in automatically.",
      {},
    )
    const search = searchInput(q, { placeholder: t('Search texts'), lengthMax: queryTextLengthMax })
    const title = t('Storefront text')
    const limitNote = t('Showing the first {count}. Search for more words to see others.', { count })
    return {
      title,
      action: path + toQueryString({ q, group }),
      fields: section(
        group === undefined ? t('“{text}”', { text: q ?? '' }) : t(groupTitles[group]),
        texts,
        hint,
      ),
      buttons: [submitButton(t('Save')), textLink(path, t('All texts'))],
      body: (form, message) =>
        html`<div class="settings">
          ${pageHead(title)} ${message} ${searchForm(path, title, search)}
          ${q !== undefined && count === 0 && emptyState(t('No results.'))}
          ${q !== undefined && count === foundMax && paragraph(limitNote)}
          ${count === 0 ? groupsHtml(visit) : form}
        </div>`,
    }
  },
})
