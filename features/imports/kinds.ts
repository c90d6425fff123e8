/** The kinds of CSV files, and the fields for which staff can choose a column in each. */

import { chooseColumns, mapColumns, parseChoices, type ColumnFields } from '#http/core/csv/columns.ts'
import type { Header } from '#http/core/csv/table.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { listOldUrlFields } from './formats/old-urls.ts'
import { shopifyFields } from './formats/shopify-columns.ts'
import { isWooCommerce, translateWooHeader, wooFields } from './formats/woocommerce-columns.ts'
import { customerFields, isOfCustomers } from './lists/customers.ts'
import { isOfRedirects, nameRedirectColumns, redirectFields } from './lists/redirects.ts'
import { beginsWithAddress, nameSubscriberColumns, subscriberFields } from './lists/subscribers.ts'
import type { ColumnChoice, FileKind, ImportJob } from './schemas.ts'

type Kind = {
  readonly label: string
  readonly fields: ColumnFields
  /** Names the columns that are known by their position. */
  readonly translate?: (header: Header) => Header
  readonly matches: (header: Header) => boolean
}

/** The first kind that matches a file is its own. The reader of `products` refuses an unknown file. */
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
    matches: () => true,
  },
}
const kindNames = Object.keys(fileKinds) as FileKind[]

/** Returns the kind that has a file's titles, or else the fields that were chosen for it. */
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
 * Returns the header by which a file is read, and which kind and columns that means.
 * @throws `invalid-request` for an unknown field or column
 */
export function applyChoice(
  given: Header,
  choice: ColumnChoice,
): { header: Header; columns: NonNullable<ImportJob['columns']> } {
  const kind = choice.kind ?? detectKind(given, choice.columns)
  const { translate, fields: fixed } = fileKinds[kind]
  const fields = 'oldUrl' in fixed ? { ...fixed, ...listOldUrlFields(given, kind) } : fixed
  const header = chooseColumns(translate?.(given) ?? given, fields, choice.columns)
  const map = mapColumns(header, fields)
  // Every role can read a job, so leave out a first line that has personal data instead of titles.
  if (beginsWithAddress(given)) map.titles.fill('')
  return { header, columns: { ...map, kind, consent: choice.consent, wording: choice.wording } }
}
