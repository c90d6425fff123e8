/** The kinds of CSV files, and the fields for which staff can choose a column in each. */

import { chooseColumns, mapColumns, parseChoices, type ColumnFields } from '#http/core/csv/columns.ts'
import { nameAmountColumns } from '#http/core/csv/currencies.ts'
import { Header } from '#http/core/csv/table.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { listTitles, nameListColumns } from './formats/lists.ts'
import { listMetafields } from './formats/metafields.ts'
import { listOldUrlFields } from './formats/old-urls.ts'
import { shopifyFields, shopifyTitles } from './formats/shopify-columns.ts'
import { isWooCommerce, translateWooHeader, wooFields } from './formats/woocommerce-columns.ts'
import { customerFields, isOfCustomers } from './lists/customers.ts'
import { isOfRedirects, nameRedirectColumns, redirectFields } from './lists/redirects.ts'
import { beginsWithAddress, nameSubscriberColumns, subscriberFields } from './lists/subscribers.ts'
import type { ColumnChoice, FileKind, ImportJob } from './schemas.ts'

type Kind = {
  readonly label: string
  readonly fields: ColumnFields
  /** Returns the header with standard titles for the columns that are recognized in another way. */
  readonly translate?: (header: Header) => Header
  readonly matches: (header: Header) => boolean
}

/**
 * The kinds of CSV files, in the order in which they are tried. The first match wins. `products` matches
 * every file, and its reader rejects a file of an unknown format.
 */
export const fileKinds: { readonly [name in FileKind]: Kind } = {
  woocommerce: {
    label: msg('Products from WooCommerce'),
    fields: { ...wooFields, ...listOldUrlFields() },
    translate: translateWooHeader,
    matches: isWooCommerce,
  },
  customers: { label: msg('Customers'), fields: customerFields, matches: isOfCustomers },
  redirects: {
    label: msg('Redirects'),
    fields: redirectFields,
    translate: nameRedirectColumns,
    matches: isOfRedirects,
  },
  subscribers: {
    label: msg('Mailing list'),
    fields: subscriberFields,
    translate: nameSubscriberColumns,
    matches: beginsWithAddress,
  },
  products: {
    label: msg('Products, prices or stock'),
    fields: { ...shopifyFields, ...listOldUrlFields() },
    translate: (header) =>
      nameListColumns(header.has(shopifyTitles.price) ? header : nameAmountColumns(header, ['Price'])),
    matches: () => true,
  },
}
const kindNames = Object.keys(fileKinds) as FileKind[]

/** The column titles of all kinds, by which a file's header is found. */
export const knownTitles = Object.values(fileKinds)
  .flatMap(({ fields }) => Object.values(fields).flatMap(({ titles }) => titles))
  .concat(Object.values(shopifyTitles).flat(), Object.values(listTitles).flat())

/**
 * Detects a file's kind from its header. If staff chose `columns` for fields that this kind lacks, it returns
 * the first kind that has all of those fields instead.
 */
function detectKind(header: Header, columns: string | undefined): FileKind {
  const matching = kindNames.find((name) => {
    const { translate, matches } = fileKinds[name]
    return matches(translate?.(header) ?? header)
  })!
  const chosen = [...parseChoices(columns).keys()]
  const hasAll = (kind: FileKind) => chosen.every((name) => Object.hasOwn(fileKinds[kind].fields, name))
  return [matching, ...kindNames].find(hasAll) ?? matching
}

/**
 * Returns the fields of a product file whose columns staff have chosen. The preview's form names every field,
 * so there a field counts only if its column has another title than the usual ones.
 */
export function listChosenFields(header: Header, columns: string | undefined): string[] {
  const named = [...parseChoices(columns).keys()]
  if (!Object.keys(shopifyFields).every((name) => named.includes(name))) return named
  const given = nameListColumns(new Header(header.titles, header.line))
  return Object.entries(shopifyFields).flatMap(([name, { titles }]) =>
    header.find(titles) === given.find(titles) ? [] : name,
  )
}

/**
 * Applies the kind and columns that staff chose, and detects the rest. Returns the header to read the file
 * with, and the resulting column mapping for display.
 * @throws `invalid-request` for an unknown field or column
 */
export function applyChoice(
  given: Header,
  { columns, metafields: chosenMetafields, ...choice }: ColumnChoice,
): { header: Header; columns: NonNullable<ImportJob['columns']> } {
  // Treat a request with a `consent` answer as a subscriber import, because only that import asks for one.
  // The header can't be used to detect the kind, since a subscriber file may have the same columns as a
  // customer file.
  const kind = choice.kind ?? (choice.consent ? 'subscribers' : detectKind(given, columns))
  const { translate, fields: fixed } = fileKinds[kind]
  const fields = 'oldUrl' in fixed ? { ...fixed, ...listOldUrlFields(given, kind) } : fixed
  const header = chooseColumns(translate?.(given) ?? given, fields, columns)
  const map = mapColumns(header, fields)
  // If the first line contains an email address, the file has no header row, and the "titles" are really a
  // person's data. Blank them, because titles are shown in the import job, which every staff role can read.
  if (beginsWithAddress(given)) map.titles.fill('')
  const found = kind === 'products' ? listMetafields(header, chosenMetafields) : []
  const metafields = found.length > 0 && {
    metafields: found.map(({ column: _column, ...metafield }) => metafield),
  }
  return { header, columns: { ...map, ...metafields, ...choice, kind } }
}
