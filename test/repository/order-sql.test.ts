/** What a query needs of an order is a column, a single field or a fact (node/shop/orders/facts/README.md). */

import { expect, test } from 'vitest'
import { parseAst } from 'vitest/node'
import * as releasedIndexes from '#node/shop/orders/facts/released-indexes.ts'
import { ordersModule } from '#node/shop/orders/module.ts'
import { oldestFeatureLevel } from '#util/feature-level.ts'
import { getChildren, listProductFiles, readSource, type SyntaxNode } from './sources.ts'

/** Matches the column `json`, or a value that is extracted from it. */
const json = String.raw`(?:(?:json_extract\()?(?:\w+\.)?json\b(?:, '[^']*'\)| ->>? '[^']*')?|\$\{valueOf\([^)]*\)\})`
/** Matches a search in that text, a walk over its elements, and any path into a history. */
const search = new RegExp(
  String.raw`\b(?:instr|json_each|json_tree)\( ?${json}(?:, '[^']*')?|${json}\)? (?:NOT )?(?:GLOB|LIKE|REGEXP)\b|` +
    String.raw`\$\.history|(?:->>? |(?:valueOf|typeOf)\([^)]*)'history'`,
  'g',
)

function listStrings(node: SyntaxNode, source: string): string[] {
  const isString =
    node.type === 'TemplateLiteral' || (node.type === 'Literal' && typeof node['value'] === 'string')
  if (isString) return [source.slice(node.start, node['end'] as number).replaceAll(/\s+/g, ' ')]
  return getChildren(node).flatMap((child) => listStrings(child, source))
}

/**
 * Returns the searches in a file's SQL about orders: any string in the module of orders, and elsewhere the
 * strings that name their table.
 */
function findSearches(path: string, source: string): string[] {
  const isOwn = path.startsWith('node/shop/orders/')
  const ofOrders = /\b(FROM|JOIN|ON|UPDATE) orders\b|\borders\.json\b|\$\{(valueOf|typeOf)\(/
  if (!isOwn && !ofOrders.test(source)) return []
  return listStrings(parseAst(source, { lang: 'ts' }) as unknown as SyntaxNode, source)
    .filter((text) => isOwn || ofOrders.test(text))
    .flatMap((text) => text.match(search) ?? [])
    .filter((found) => !found.includes('unpaid_orders.json'))
}

const releasedSearches = ordersModule
  .migrations!.shop!.flatMap((step) =>
    typeof step === 'string' ? step : (step.level ?? 1) <= oldestFeatureLevel ? step.additive : [],
  )
  .flatMap((sql) => sql.replaceAll(/\s+/g, ' ').match(search) ?? [])

test('no SQL searches an order’s JSON as text or reads its history, except in two released indexes', () => {
  const found = listProductFiles()
    .map((path) => [path, findSearches(path, readSource(path))] as const)
    .filter(([, searches]) => searches.length > 0)
  expect(Object.fromEntries(found)).toEqual({
    'node/shop/orders/module.ts': releasedSearches,
    'node/shop/orders/facts/released-indexes.ts': releasedSearches,
  })
})

test('the conditions of those indexes are used only for orders that are not filled', () => {
  const used = new RegExp(String.raw`\$\{(${Object.keys(releasedIndexes).join('|')})\}[^\`]*`, 'g')
  const statements = listProductFiles().flatMap((path) => readSource(path).match(used) ?? [])
  expect(statements.length).toBeGreaterThan(0)
  expect(statements.filter((sql) => !sql.includes('AND log_index < '))).toEqual([])
})

test.for([
  `SELECT 1 FROM orders WHERE json GLOB '*credit":*'`,
  `SELECT 1 FROM orders o WHERE o.json NOT LIKE '%x%'`,
  `SELECT 1 FROM orders WHERE json ->> 'holds' LIKE '%x%'`,
  `SELECT 1 FROM orders WHERE instr(json_extract(json, '$.holds'), 'disputed')`,
  `SELECT 1 FROM sold JOIN orders, json_each(orders.json, '$.lines')`,
  `SELECT json ->> '$.history[0].at' FROM orders`,
])('the check finds the search in %s', (sql) => {
  expect(findSearches('features/any.ts', `const sql = \`${sql}\``)).toHaveLength(1)
})
