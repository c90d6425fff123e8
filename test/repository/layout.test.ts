/** Tests the rules for the source tree: layering, determinism, and no machine-specific paths. */

import { readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { findCycles, findViolations, importsSharedTypes, pureFiles } from './modules.ts'
import { analyzeFile, analyzeSource, repositoryFiles, root } from './sources.ts'

const files = repositoryFiles()
const read = (path: string): string => readFileSync(join(root, path), 'utf8')
const isSource = (path: string): boolean => /\.tsx?$/.test(path)

describe('the repository', () => {
  test('respects the layers, and uses clocks and randomness only where allowed', () => {
    const found = files.filter(isSource).flatMap((path) => findViolations(path, analyzeFile(path)))
    expect(found.join('\n')).toBe('')
  })

  test('has every file that is listed as pure', () => {
    expect(pureFiles.filter((path) => !files.includes(path))).toEqual([])
  })

  test('has no import cycles', () => {
    const sources = files.filter((path) => isSource(path) && /^(cli|node|http|crdt)\//.test(path))
    const imports = sources.map((path) => {
      const targets = analyzeFile(path)
        .imports.filter((each) => !importsSharedTypes(path, each))
        .map(({ target }) => target)
      return [path, targets] as const
    })
    expect(new Map(imports).get('node/core/node.ts')).toContain('node/core/wiring.ts')
    expect(findCycles(new Map(imports))).toEqual([])
  })

  test('loads the WebAuthn library only inside the functions that need it', () => {
    expect(read('http/shop/staff/passkeys.ts')).not.toMatch(/from '@simplewebauthn/)
  })

  test('loads acme-client, stripe and nodemailer only inside the functions that need them', () => {
    const lines = files
      .filter((path) => isSource(path) && /^(cli|node|http|crdt|scripts)\//.test(path))
      .flatMap(
        (path) => read(path).match(/^.*(from |import[ (])'(acme-client|stripe|nodemailer)['/].*$/gm) ?? [],
      )
    // `import { type A }` loads its package too.
    expect(lines.filter((line) => !line.startsWith('import type '))).toEqual([
      expect.stringMatching(/^ +const .* = await import\('acme-client'\)$/),
      expect.stringMatching(/^ +const .* = await import\('nodemailer'\)$/),
      expect.stringMatching(/^ +const .* = await import\('stripe'\)$/),
    ])
  })

  test('has gateways that take only the types of their contract from Souk', () => {
    const contract = 'node/shop/payments/gateway.ts'
    expect(analyzeFile(contract).imports).toEqual([])
    expect(read(contract)).not.toMatch(/^(export )?(const|function|class) /m)
    const own = files.filter((path) => path.startsWith('server/payment-gateways/paypal'))
    expect(own).not.toEqual([])
    for (const path of own) {
      const foreign = analyzeFile(path).imports.filter(({ target }) => !own.some((one) => one === target))
      expect(foreign).toMatchObject([{ target: contract, typeOnly: true }])
    }
  })

  test('names no package registry and no machine-specific path', () => {
    const binary = /\.(png|jpe?g|gif|ico|woff2?|gz|db|backup)$/
    const found = files.filter((path) => !binary.test(path)).flatMap((path) => foreignNames(path, read(path)))
    expect(found.join('\n')).toBe('')
  })

  test('has no download URLs in the lockfile', () => {
    const lock = JSON.parse(read('package-lock.json')) as {
      packages: { [path: string]: { resolved?: string } }
    }
    const hosts = Object.entries(lock.packages).filter(([, { resolved }]) => resolved !== undefined)
    expect(hosts.map(([path, { resolved }]) => `${path}: ${resolved}`).join('\n')).toBe('')
  })
})

/** Short roots such as /app also occur in URLs, so only deeper paths are searched for. */
const machinePaths = [root, homedir()].filter((path) => path.split('/').length > 2)
const foreign = /\bregistry\.[a-z0-9-]+\.[a-z]+|(?<![\w./:-])\/(work|root|Users|home)\/[\w.-]+\/[\w.-]+/i

function foreignNames(path: string, text: string): string[] {
  const lines = text.split('\n')
  return lines.flatMap((line, index) => {
    const found = machinePaths.find((machinePath) => line.includes(machinePath)) ?? foreign.exec(line)?.[0]
    return found === undefined ? [] : [`${path}:${index + 1} has ${found}`]
  })
}

describe('the checker itself', () => {
  const check = (path: string, source: string): string[] => findViolations(path, analyzeSource(path, source))

  const forbidden: [string, string][] = [
    ['crdt/a.ts', `import { step } from '../node/core/raft/raft.ts'`],
    ['crdt/a.ts', `import { readFileSync } from 'node:fs'`],
    ['node/core/raft/a.ts', `import { open } from '../sqlite/open.ts'`],
    ['node/core/raft/a.ts', `import { randomBytes } from 'node:crypto'`],
    ['node/core/raft/a.ts', `const late = await import('../network/stream.ts')`],
    ['node/core/raft/a.ts', `export * from '../node.ts'`],
    ['node/core/raft/a.ts', `import { parse } from 'csv-parse'`],
    ['node/core/raft/a.ts', `const now = globalThis.Date.now()`],
    ['node/core/raft/a.ts', `const jitter = Math['random']()`],
    ['node/core/homes/a.ts', `import { createTransport } from '../network/transport.ts'`],
    ['node/core/homes/a.ts', `import { setTimeout as sleep } from 'node:timers/promises'`],
    ['node/core/homes/placement.ts', `import { Homes } from './homes.ts'`],
    ['node/core/sqlite/a.ts', `import type { Frame } from '../network/frames.ts'`],
    ['node/core/sqlite/a.ts', `setTimeout(() => {}, 1)`],
    ['node/core/state/a.ts', `import { randomUUID } from 'node:crypto'`],
    ['node/core/network/a.ts', `import Database from 'better-sqlite3'`],
    ['node/core/a.ts', `import type { Cart } from '../shop/carts/cart.ts'`],
    ['node/core/a.ts', `import { application } from '../modules.ts'`],
    ['node/core/a.ts', `import type { CartDocument } from '#crdt/cart.ts'`],
    ['node/core/a.ts', `import { app } from '#http/app.ts'`],
    ['util/a.ts', `import type { Command } from '../core/log/commands.ts'`],
    ['node/shop/orders/a.ts', `import { open } from '../../core/sqlite/open.ts'`],
    ['node/shop/orders/placing/apply.ts', `import { readFileSync } from 'node:fs'`],
    ['node/shop/carts/a.ts', `import type { OrderRecord } from '../orders/order.ts'`],
    // Earlier in the list of modules, but not needed.
    ['node/shop/carts/a.ts', `import type { Image } from '../images/image.ts'`],
    ['http/a.ts', `import { SoukNode } from '../node/node.ts'`],
    ['http/a.ts', `import Database from 'better-sqlite3'`],
    ['http/core/a.ts', `import type { Page } from '../shop/carts/pages.ts'`],
    ['http/shop/a.ts', `import { createHttp } from '../app.ts'`],
    ['http/a.ts', `import { SettingsTable } from '../node/shop/settings/settings-table.ts'`],
    ['http/a.ts', `import { writeRecords } from '../node/shop/records/commands.ts'`],
    ['http/a.ts', `import { recordChanges } from '../node/shop/records/messages.ts'`],
    ['http/core/a.ts', `import { legalSetting } from '#node/shop/content/legal.ts'`],
    ['http/core/a.ts', `import type { Setting } from '#node/shop/settings/setting.ts'`],
    ['http/a.ts', `import type { ContentService } from '../node/shop/content/content.ts'`],
    ['node/shop/orders/placing/apply.ts', `import { SettingsService } from '../../settings/settings.ts'`],
    ['node/shop/catalog/a.ts', `import type { ProductQuery } from '../search/product-query.ts'`],
    ['node/shop/mail/a.ts', `import type { Backup } from '../../ops/backup/file.ts'`],
    ['http/shop/a.ts', `import { clusterFeature } from '../ops/cluster/feature.ts'`],
    ['cli/client.ts', `import { runNode } from '../node/main.ts'`],
    ['cli/commands/a.ts', `import { OrderService } from '#node/shop/orders/orders.ts'`],
    ['examples/a.ts', `import type { Money } from '../node/util/money.ts'`],
    ['test/node/a.test.ts', `import '#server/main.ts'`],
  ]
  test.each(forbidden)('%s may not: %s', (path, source) => {
    expect(check(path, source)).not.toEqual([])
  })

  const permitted: [string, string][] = [
    ['crdt/a.ts', `import * as Y from 'yjs'; import { createHash } from 'node:crypto'`],
    ['node/core/raft/a.ts', `import { type Random } from '../../util/clock.ts'`],
    [
      'node/core/raft/a.ts',
      `// Date.now() in a comment\nconst text = 'setTimeout'; const o = { performance: 1 }; o.performance`,
    ],
    ['node/core/raft/a.ts', `type Stamp = { Date: string; setTimeout(): void }`],
    [
      'node/core/homes/placement.ts',
      `import type { Homes } from './homes.ts'; import { advance } from '../log/cluster-time.ts'`,
    ],
    ['node/core/state/a.ts', `import Database from 'better-sqlite3'; import { join } from 'node:path'`],
    ['node/core/network/a.ts', `import { createLibp2p } from 'libp2p'; setTimeout(() => {}, 1)`],
    ['node/shop/carts/a.ts', `import { Homes } from '../../core/homes/homes.ts'`],
    // Needed through the carts module.
    ['node/shop/orders/a.ts', `import { CatalogService } from '../catalog/catalog.ts'`],
    ['cli/commands/start.ts', `const { runNode } = await import('#server/main.ts')`],
    ['cli/a.ts', `import type { ClusterView } from '../node/ops/monitoring/status.ts'; Date.now()`],
    ['examples/a.ts', `import { createTransport } from 'nodemailer'; import { readFileSync } from 'node:fs'`],
    ['http/a.ts', `import { legalSetting } from '../node/shop/content/legal.ts'`],
    ['server/main.ts', `import { app } from '../http/app.ts'; Date.now()`],
    ['server/runtime/system.ts', `export const wallMs = () => Date.now()`],
    ['http/shop/a.tsx', `import type { NodeApi } from '#node/api.ts'; const page = <p>Date</p>`],
    ['http/shop/a.ts', `import { layout } from '../core/ui/layout.ts'`],
  ]
  test.each(permitted)('%s may: %s', (path, source) => {
    expect(check(path, source)).toEqual([])
  })

  test('finds cycles of any length', () => {
    const imports = new Map([
      ['a', ['b', 'd']],
      ['b', ['c']],
      ['c', ['b']],
      ['d', []],
    ])
    expect(findCycles(imports)).toEqual(['b', 'c'])
    expect(findCycles(new Map([...imports, ['c', ['d']]]))).toEqual([])
  })

  test('reports the location and the rule', () => {
    expect(check('node/core/raft/a.ts', `\nconst now = Date.now()`)).toEqual([
      'node/core/raft/a.ts:2 names Date; use a port',
    ])
  })
})
