/** Nothing that is stored or compared between nodes depends on the runtime's CLDR and Unicode data, or on the host's locale. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { repositoryFiles, root } from './sources.ts'

const comments = /\/\*\*[^]*?\*\/|^\s*\/\/.*$/gm

/** Returns the files below the folders whose code matches the pattern. */
function findFiles(folders: RegExp, pattern: RegExp): string[] {
  const files = repositoryFiles().filter(
    (path) => folders.test(path) && /\.(ts|js)$|storefront\.md$/.test(path),
  )
  expect(files).not.toEqual([])
  return files.filter((path) => pattern.test(readFileSync(join(root, path), 'utf8').replaceAll(comments, '')))
}

const product = /^(node|crdt|http|command|scripts|examples|docs)\//
const replicated = /^(node|crdt)\//

test('nothing asks Intl for the digits of a currency, or for a list of valid values', () => {
  expect(findFiles(product, /resolvedOptions|supportedValuesOf/)).toEqual([])
})

test('nothing formats or sorts by the locale of the host', () => {
  const withoutLocale = /(toLocale\w+|Intl\.\w+)\((\)|undefined)|localeCompare\([^,()]*\)/
  expect(findFiles(product, withoutLocale)).toEqual([])
})

test('the replicated modules use neither Intl nor the local time zone', () => {
  const local = /\bIntl\b|\btoLocale|Temporal\.Now|\.get(FullYear|Month|Date|Day|Hours|TimezoneOffset)\(/
  expect(findFiles(replicated, local)).toEqual([])
})

test('the replicated modules use Unicode tables only where another version of them does no harm', () => {
  // The categories Cc, Co and Cs never change.
  const unicodeTables = /\.normalize\(|\.to(Lower|Upper)Case\(|localeCompare|\\p\{(?!C[cos]\})/
  const reviewed = {
    'registration accepts only ASCII addresses': ['node/accounts/accounts.ts', 'node/kit/ids.ts'],
    'the normal form of an assigned character never changes': ['node/process/system.ts'],
    'searches and sort keys, which no digest covers and no command reads': [
      'node/catalog/search/glossary.ts',
      'node/catalog/search/ranking.ts',
      'node/catalog/search/terms.ts',
      'node/catalog/words.ts',
      'node/orders/order-pages.ts',
    ],
    'the names of nodes and flags are ASCII': [
      'node/cluster/operators/condition-rules.ts',
      'node/cluster/operators/history.ts',
      'node/cluster/view.ts',
      'node/process/command-line.ts',
    ],
  }
  const allowed = new Set(Object.values(reviewed).flat())
  expect(findFiles(replicated, unicodeTables).filter((path) => !allowed.has(path))).toEqual([])
})
