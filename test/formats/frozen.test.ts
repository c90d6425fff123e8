/**
 * Compares the golden files with those of earlier releases, so that `--update` can't accept a change that is
 * incompatible with a release.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { describe, expect, test } from 'vitest'
import { peerProtocol } from '#node/core/network/handshake.ts'
import { formatVersion } from '#node/core/sqlite/format.ts'
import { needs } from '#test/harness/requirements.ts'
import { root } from '#test/repository/sources.ts'
import { parseGolden } from './golden-file.ts'
import { compatibleRelease, history, readReleased, releases, type Release } from './releases.ts'

type Json = { readonly [key: string]: unknown }

function isObject(value: unknown): value is Json {
  return typeof value === 'object' && value !== null
}

/**
 * The paths in a JSON Schema at which it may grow. New properties are optional, because `required` may not.
 */
const growth = {
  none: /(?!)/,
  fields: /\.properties(\.code\.enum)?$/,
  choices: /\.(properties|enum|oneOf|anyOf)$/,
}

/**
 * The intended changes of messages since 1.0.0. Empty this list after a release. That release neither requires
 * nor reads the fields that are gone, and it always sends `toPrepare`.
 */
const agreedChanges = new Set([
  'announcement.properties.catalogDigest',
  'orders request.body.properties.hasProvider',
  'order-summary request.body.properties.hasProvider',
  'order-summary response.properties.best',
  'order-summary response.properties.lookedAt',
  'order-summary response.properties.isComplete',
  'order-summary response.required.toPrepare',
  // The gifts make a hash longer. A node of 1.0.0 refuses only one that also has hundreds of lines or long ids.
  'order-place request.properties.request.properties.hash.maxLength',
  // Only a cluster at feature level 5 issues invoices of format 3.
  ...[
    'event-feed response.anyOf.0.properties.events.items.properties.invoice',
    'mail-events response.properties.events.items.properties.invoice',
    'invoice response.anyOf.0',
    'invoices response.properties.items.items',
    'invoices-of-buyer response.properties.items.items',
  ].flatMap((invoice) => ['const', 'enum'].map((key) => `${invoice}.properties.formatVersion.${key}`)),
  // Only an order in a cluster at feature level 5 has the holds `inconsistent` and `ended-early`.
  ...['order-place response.properties.order', 'pending-orders response.properties.orders.items'].flatMap(
    (order) => [8, 9].map((index) => `${order}.properties.holds.items.enum.${index}`),
  ),
  ...[6, 7].map((index) => `order.release-hold.body.properties.hold.enum.${index}`),
  // Only a member, so at feature level 5, can get more than 25 gifts.
  'order-place request.properties.request.properties.gifts.maxItems',
  ...['place', 'refuse'].map(
    (verb) => `order.${verb}.body.properties.intent.properties.terms.properties.gifts.maxItems`,
  ),
  // Only a member, so at feature level 5, can be refused as `credit-limit`.
  'order-place response.properties.order.properties.reason.enum.12',
  'pending-orders response.properties.orders.items.properties.reason.enum.12',
  // Zod now names the format differently. Its patterns are the same.
  'checkout.configure.body.properties.settings.properties.taxRates.items.properties.firstDay.format',
])

/** Returns the paths at which `now` differs from `released`, apart from what was added where it `mayGrow`. */
function listChanges(released: unknown, now: unknown, mayGrow: RegExp, path: string): string[] {
  if (isDeepStrictEqual(released, now)) return []
  if (!isObject(released) || !isObject(now)) return [path]
  if (path.endsWith('.required')) {
    const [one, other] = [released, now].map((names) => new Set(Object.values(names) as string[]))
    return [...one!.symmetricDifference(other!)].map((name) => `${path}.${name}`)
  }
  if (mayGrow.test(path) && path.endsWith('.enum'))
    return Object.values(released).every((value) => Object.values(now).includes(value)) ? [] : [path]
  const keys = Object.keys(mayGrow.test(path) ? released : { ...released, ...now })
  return keys.flatMap((key) => listChanges(released[key], now[key], mayGrow, `${path}.${key}`))
}

function readBoth(release: Release, name: string): [released: string, now: string] {
  const path = `test/formats/golden/${name}.txt`
  return [readReleased(release, path), readFileSync(join(root, path), 'utf8')]
}

/** Returns what has changed in the entries that a golden file had in a release. New entries are no change. */
function compare(release: Release, name: string, mayGrow: (key: string) => RegExp): string[] {
  const [released, now] = readBoth(release, name).map(parseGolden)
  expect(released!.size).toBeGreaterThan(0)
  return [...released!].flatMap(([key, value]) => listChanges(value, now!.get(key), mayGrow(key), key))
}

const before = { properties: { a: { enum: [1] }, code: { enum: ['x', 'z'] } }, required: ['a'] }
const having = (properties: Json) => ({ ...before, properties: { ...before.properties, ...properties } })

test.for([
  ['an optional field', having({ b: {} }), ['fields', 'choices']],
  ['an error code', having({ code: { enum: ['x', 'y', 'z'] } }), ['fields', 'choices']],
  ['another choice', having({ a: { enum: [1, 2] } }), ['choices']],
  ['a required field', { ...having({ b: {} }), required: ['a', 'b'] }, []],
  ['a removed field', having({ a: undefined }), []],
  ['a removed error code', having({ code: { enum: ['x'] } }), []],
] as const)(
  'the compatibility check accepts %s only under the rules that allow that kind of schema change',
  ([, after, allowed]) => {
    const passing = Object.entries(growth).filter(
      ([, paths]) => listChanges(before, after, paths, '').length === 0,
    )
    expect(passing.map(([name]) => name)).toEqual(allowed)
  },
)

/**
 * The modules whose migrations of `shop.db` through 1.0.0-rc.3 became a `baseline`. `backups.test.ts` shows
 * that a baseline creates the tables that those migrations did.
 */
const replacedByBaseline =
  /^shop\.db (core|customers|orders|payments|remote-images|settings|withdrawals) \d+\.digest$/

describe.for(releases)('so that backup files of $version can still be restored', (release) => {
  test('no migration has changed', needs(history), () => {
    const changes = compare(release, 'migrations', () => growth.none)
    const isExcused = (path: string): boolean =>
      release.version === '1.0.0-rc.3' && replacedByBaseline.test(path)
    expect(changes.filter((path) => !isExcused(path))).toEqual([])
  })

  test.for(['settings', 'backup', 'records'])(
    'the formats in %s.txt have changed only by additions',
    needs(history),
    (name) => {
      const mayGrow = (key: string) => (key.endsWith('(divisible)') ? growth.choices : growth.fields)
      expect(compare(release, name, mayGrow)).toEqual([])
    },
  )
})

describe.for(releases)('so that data directories and logs of $version can still be read', (release) => {
  test(
    'the storage format version is the same, and the format of log entries has changed only by additions',
    needs(history),
    () => {
      expect(readReleased(release, 'node/core/sqlite/format.ts')).toContain(
        `formatVersion = ${formatVersion}\n`,
      )
      const changes = compare(release, 'commands', () => growth.fields)
      expect(changes.filter((path) => path.startsWith('(entry)'))).toEqual([])
    },
  )

  test(
    'cart documents and derived keys are the same, and tokens have changed only by additions',
    needs(history),
    () => {
      expect(compare(release, 'carts', () => growth.none)).toEqual([])
      expect(compare(release, 'tokens', () => growth.fields)).toEqual([])
    },
  )
})

describe.for([compatibleRelease])('so that this code can run in one cluster with $version', (release) => {
  test(
    'peer messages have changed only by additions, unless the protocol version was raised',
    needs(history),
    () => {
      const source = readReleased(release, 'node/core/network/handshake.ts')
      const version = Number(/peerProtocol = .*newest: (\d+)/.exec(source)?.[1])
      expect(peerProtocol.oldest).toBeLessThanOrEqual(version)
      if (peerProtocol.newest > version) return
      const ofMessages = ['frames', 'rpcs', 'topics', 'commands'].flatMap((name) =>
        compare(release, name, () => growth.fields),
      )
      // Rows get a new choice only at a later feature level, which all nodes then have.
      const mayGrow = (key: string) => (key.endsWith(' request') ? growth.fields : growth.choices)
      const ofAnswers = ['queries', 'results'].flatMap((name) => compare(release, name, mayGrow))
      expect(new Set([...ofMessages, ...ofAnswers])).toEqual(agreedChanges)
    },
  )

  test('every new migration is additive, so that a host can be downgraded', needs(history), () => {
    const [released, now] = readBoth(release, 'migrations').map(parseGolden)
    const added = [...now!].filter(([key]) => !released!.has(key))
    expect(added.filter(([, migration]) => (migration as Json)['isAdditive'] !== true)).toEqual([])
  })

  test('new tables and columns of shop.db are used only at a new feature level', needs(history), () => {
    const source = readReleased(release, 'util/feature-level.ts')
    const releasedLevel = Number(/featureLevel = (\d+)/.exec(source)?.[1])
    const [released, now] = readBoth(release, 'migrations').map(parseGolden)
    const added = [...now!].filter(([key]) => key.startsWith('shop.db') && !released!.has(key))
    expect(
      added.filter(([, migration]) => Number((migration as Json)['level'] ?? 1) <= releasedLevel),
    ).toEqual([])
  })
})
