/**
 * Nothing that is stored or compared between nodes depends on the runtime's CLDR and Unicode data, or on the
 * host's locale.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { isSimulated, repositoryFiles, root } from './sources.ts'

const comments = /\/\*\*[^]*?\*\/|^\s*\/\/.*$/gm

/** Returns the included files whose code matches the pattern. */
function findFiles(isIncluded: (path: string) => boolean, pattern: RegExp): string[] {
  const files = repositoryFiles().filter(
    (path) => isIncluded(path) && /\.(ts|js)$|storefront\.md$/.test(path),
  )
  expect(files).not.toEqual([])
  return files.filter((path) => pattern.test(readFileSync(join(root, path), 'utf8').replaceAll(comments, '')))
}

const isShipped = (path: string): boolean => /^(?!test\/|bench\/)\w+\//.test(path)

test('no code uses Intl for currency digits or lists of valid values', () => {
  expect(findFiles(isShipped, /resolvedOptions|supportedValuesOf/)).toEqual([])
})

test('nothing formats or sorts by the locale of the host', () => {
  const withoutLocale = /(toLocale\w+|Intl\.\w+)\((\)|undefined)|localeCompare\([^,()]*\)/
  expect(findFiles(isShipped, withoutLocale)).toEqual([])
})

test('the replicated modules use neither Intl nor the local time zone', () => {
  const local = /\bIntl\b|\btoLocale|Temporal\.Now|\.get(FullYear|Month|Date|Day|Hours|TimezoneOffset)\(/
  // The schema of a setting checks a locale. No command runs it.
  expect(findFiles(isSimulated, local)).toEqual(['node/shop/theme/schema/brand.ts'])
})

test('Temporal comes from one file, because the other entry points of its package prefer the global', () => {
  expect(findFiles(isShipped, /'temporal-polyfill/)).toEqual(['util/temporal.ts'])
})

test('replicated modules import time zone rules only in the files that run before a command is proposed, or that serve reads', () => {
  expect(findFiles(isSimulated, /\/temporal\.ts'/)).toEqual([
    'node/shop/invoices/month-report.ts',
    'node/shop/invoices/retention.ts',
    'node/shop/orders/on-invoice/due-day.ts',
    'node/shop/quotes/today.ts',
    'node/shop/quotes/validation.ts',
  ])
})

test('replicated modules use Unicode-dependent functions only in reviewed files, where nodes with different Unicode versions can’t diverge', () => {
  // The categories Cc, Co and Cs never change.
  const unicodeTables =
    /\.normalize\(|normalizeUnicode\(|\.to(Lower|Upper)Case\(|localeCompare|\\p\{(?!C[cos]\})/
  const reviewed = {
    'an address is proposed in a form that no version changes: normalized, lower case, assigned characters': [
      'node/shop/accounts/accounts.ts',
      'util/email.ts',
    ],
    'a country code is accepted only in ASCII letters': ['node/shop/catalog/variant.ts'],
    'its callers are reviewed': ['util/unicode.ts'],
    'searches and sort keys, which no digest covers and no command reads': [
      'node/shop/search/natural-order.ts',
      'node/shop/search/index/codes.ts',
      'node/shop/search/index/term-dictionary.ts',
      'node/shop/search/ranking.ts',
      'node/shop/search/related.ts',
      'node/shop/search/text/analyzer.ts',
      'node/shop/search/text/characters.ts',
      'node/shop/search/text/languages.ts',
      'node/shop/search/text/measures.ts',
      'node/shop/catalog/normalize.ts',
      'node/shop/audit/audit-report.ts',
      'node/shop/invoices/scan.ts',
      'features/customers/node/customer-report.ts',
      'features/redirects/node/redirects.ts',
    ],
    'only the primary folds the texts of a search, and the log carries them': [
      'node/shop/audit/audit-rows.ts',
      'node/shop/orders/search/order-texts.ts',
    ],
    'only the primary folds the name of an option, and the log carries the rows that it writes': [
      'util/text-contexts.ts',
    ],
    'only the primary or the proposing node compares the names of attributes': [
      'node/shop/catalog/attributes.ts',
    ],
    'only the node that reads an import looks up the spellings of a SKU': [
      'node/shop/catalog/variants-table.ts',
    ],
    'only ASCII letters are converted': [
      'node/shop/discounts/discounts-table.ts',
      'node/shop/invoices/invoices-table.ts',
      'node/shop/quotes/places.ts',
      'features/languages/node/entry-ids.ts',
      'features/redirects/node/redirect.ts',
      'util/image-types.ts',
    ],
    'only letters whose case is settled are converted': ['node/shop/quotes/tax-rate.ts'],
    'a code is normalized before it is proposed, and commands compare it exactly': [
      'node/shop/discounts/discount.ts',
    ],
    'checkout settings are normalized and checked before they are proposed': [
      'node/shop/quotes/validation.ts',
    ],
    'the URL of a collection or page is checked before it is proposed, and not when it is read': [
      'node/shop/collections/collection.ts',
      'node/shop/content/content-page.ts',
    ],
    'a barcode is looked up before a change is proposed': ['util/barcodes.js'],
    'the names of staff are compared before a change is proposed': ['node/shop/staff/people.ts'],
    'the result is compared only with the ASCII names of HTML': ['util/html.ts'],
    'the text of an alert goes into an email, and never into the log': ['node/ops/alerts/text.ts'],
    'the names of nodes and flags are ASCII': [
      'util/format-list.ts',
      'node/ops/monitoring/stats-history.ts',
      'node/ops/monitoring/status.ts',
    ],
  }
  const allowed = new Set(Object.values(reviewed).flat())
  expect(findFiles(isSimulated, unicodeTables).filter((path) => !allowed.has(path))).toEqual([])
})
