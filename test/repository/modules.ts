/** The layering rules: which module may import which, and which files may use clocks and randomness. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Module } from '#node/core/module.ts'
import { application } from '#server/modules.ts'
import { type SourceInfo, type Import, analyzeFile, root } from './sources.ts'

type Layer = {
  /** A file, or a folder that ends in a slash. A file belongs to the layer with the longest matching path. */
  readonly path: string
  /** The npm packages that the layer may import, besides zod. */
  readonly packages?: RegExp
  /**
   * Whether the layer may import Node's built-in modules. All others may use only the hashing of node:crypto.
   */
  readonly usesNode?: true
}

/** The schema of a theme. The layout of every page depends on it, so it is a layer below the modules. */
const themeSchema = 'node/shop/theme/schema/'

const httpFolders = ['', 'ops/', 'shop/', 'core/', 'i18n/']
const httpPackages = /^(?!better-sqlite3|yjs|libp2p|@libp2p\/|@chainsafe\/|@multiformats\/)/

const moduleExtras: { readonly [name: string]: Omit<Layer, 'path'> } = {
  backup: { usesNode: true },
  search: { packages: /^@orama\/stemmers\/.+$/ },
}

/** Returns the folder of a module, such as `node/shop/carts/`. */
function findFolder(name: string): string {
  return existsSync(join(root, 'node/ops', name)) ? `node/ops/${name}/` : `node/shop/${name}/`
}

const moduleLayers = application.modules
  .toReversed()
  .map(({ name }): Layer => ({ path: findFolder(name), ...moduleExtras[name] }))

/**
 * From top to bottom. A layer imports only from itself and from layers below it. Tests, scripts and
 * benchmarks are exempt.
 */
const layers: readonly Layer[] = [
  { path: 'cli/', usesNode: true },
  { path: 'server/main.ts', usesNode: true },
  { path: 'server/offline.ts', usesNode: true },
  { path: 'server/lifecycle/', usesNode: true },
  ...httpFolders.map((folder): Layer => ({ path: `http/${folder}`, packages: httpPackages, usesNode: true })),
  {
    path: 'server/',
    packages: /^(acme-client|age-encryption|aws4fetch|htmlparser2|nodemailer|pino|stripe|ipaddr\.js)$/,
    usesNode: true,
  },
  { path: 'node/' },
  { path: 'node/restore/' },
  { path: 'node/modules.ts' },
  ...moduleLayers.filter(({ path }) => path.startsWith('node/ops/')),
  ...moduleLayers.filter(({ path }) => path.startsWith('node/shop/')),
  { path: themeSchema },
  { path: 'crdt/', packages: /^yjs$/ },
  { path: 'node/core/' },
  { path: 'node/core/state/', packages: /^better-sqlite3$/, usesNode: true },
  { path: 'node/core/homes/' },
  { path: 'node/core/cluster/' },
  { path: 'node/core/log/' },
  {
    path: 'node/core/network/',
    packages: /^(libp2p|@libp2p\/.+|@chainsafe\/.+|@multiformats\/.+|ipaddr\.js)$/,
    usesNode: true,
  },
  { path: 'node/core/sqlite/', packages: /^better-sqlite3$/, usesNode: true },
  { path: 'node/core/raft/' },
  { path: 'util/thread.ts', usesNode: true },
  { path: 'util/', packages: /^(@prometheus-io\/client|ipaddr\.js|temporal-polyfill\/implementation)$/ },
]

function findLayer(file: string): Layer | undefined {
  const matching = layers.filter(({ path }) => file.startsWith(path))
  return matching.toSorted((one, other) => other.path.length - one.path.length)[0]
}

function listNeeds({ needs = [] }: Module): string[] {
  return needs.flatMap((needed) => [needed.name, ...listNeeds(needed)])
}

/**
 * Maps the folder of each shop module to the module folders that it may import: its own, and its transitive
 * `needs`.
 */
const moduleImports = new Map(
  application.modules.map((module) => [
    findFolder(module.name),
    [module.name, ...listNeeds(module)].map(findFolder),
  ]),
)

/** Matches the files below `node/` with these names, which omit `.ts`. */
function nodeFiles(...names: readonly string[]): RegExp {
  return new RegExp(`^node/(${names.join('|')})\\.ts$`)
}

/** The value files outside the modules. */
const baseValues = /^(node\/(util\/.+|core\/cluster\/(member|user-events))|crdt\/(order-details|lines))\.ts$/
const values = new Map<string, boolean>()

/**
 * Whether a file has only types, schemas and functions of values, so that http/ and pure files may import it.
 * A file of a shop module does if it has no class, and loads only zod, hashing and other such files. That
 * excludes services, tables, commands and RPCs.
 */
function isValueFile(path: string): boolean {
  if (!/^node\/(shop|ops)\//.test(path)) return baseValues.test(path)
  if (!values.has(path)) {
    // Ends the recursion in an import cycle, which another test reports.
    values.set(path, false)
    const { hasClass, imports } = analyzeFile(path)
    const isAllowed = ({ target, typeOnly, names }: Import): boolean =>
      typeOnly || target === 'zod' || isHashing(target, names) || isValueFile(target)
    values.set(path, !hasClass && imports.every(isAllowed))
  }
  return values.get(path) === true
}

/** The files outside http/ that it may import, besides value files. */
const knownToHttp = nodeFiles('api', 'extension', 'core/thread', 'ops/monitoring/status')
/**
 * The files of node/ that the CLI may import. It reaches nodes over HTTP; only commands such as `start` load
 * one.
 */
const knownToCli = nodeFiles(
  'main',
  'offline',
  'util/.+',
  'process/backup/(backup-key|recovery-file)',
  'process/flags/.+',
  'process/hosts/(enrollment|host-settings|setting-changes)',
  'process/network/(extra-ca|reachable)',
  'process/secrets/keyring',
  'process/storage/atomic-write',
)

/**
 * Files that combine their parts into one interface, which those parts refer back to. Every file in `scope`
 * may import their types.
 */
const sharedTypes: readonly { readonly files: RegExp; readonly scope: string }[] = [
  { files: nodeFiles('core/(module|application|catalog-hooks)'), scope: 'node/core/' },
  { files: nodeFiles('core/state/layout'), scope: 'node/core/state/' },
  { files: nodeFiles('core/network/(peer-table|link)'), scope: 'node/core/network/' },
  { files: nodeFiles('core/cluster/dependencies'), scope: 'node/core/cluster/' },
]

/**
 * Whether an import takes only types from one of the `sharedTypes`. It is exempt from the layers and the
 * cycle check.
 */
export function importsSharedTypes(
  path: string,
  { target, typeOnly }: Pick<Import, 'target' | 'typeOnly'>,
): boolean {
  return typeOnly && sharedTypes.some(({ files, scope }) => files.test(target) && path.startsWith(scope))
}

/**
 * Implementations that the simulator replaces. Modules reach them through ports, and only `usedBy` may import
 * them.
 */
const replaced: readonly { readonly files: RegExp; readonly usedBy: RegExp }[] = [
  {
    files: /^node\/core\/network\/(?!(port|messages|rpc|frames|handshake)\.ts$)/,
    usedBy: nodeFiles('core/network/.+', 'lifecycle/.+', 'offline'),
  },
  {
    files: nodeFiles('core/sqlite/(open|connection)'),
    usedBy: nodeFiles('core/(sqlite|state)/.+', 'process/.+'),
  },
]

/**
 * The pure files that no pattern covers. A test checks that each exists, so that a rename cannot exempt it.
 */
export const pureFiles = [
  'core/cluster/capacity/overload',
  'core/cluster/incarnations/rollback-detection',
  'core/cluster/joining/bootstrap',
  'core/cluster/timelines/timeline',
  'core/cluster/voters',
  'core/homes/placement',
  'core/homes/retry-policy',
  'core/homes/selection',
  'core/log/calendar',
  'core/log/cluster-time',
  'core/log/compaction',
  'core/log/feature-level',
  'core/log/outcome',
  'core/state/scrubber/verdict',
  'core/state/state-digest',
  'shop/carts/guest-expiry',
  'shop/carts/pricing',
  'shop/catalog/apply-broadcast',
  'shop/catalog/canonical',
  'shop/catalog/diff',
  'shop/catalog/image-urls',
  'shop/catalog/merge',
  'shop/catalog/sales',
  'shop/catalog/unit-price',
  'shop/catalog/validation',
  'shop/catalog/variant-matching',
  'ops/backup/fork',
  'ops/certificates/schedule',
  'shop/events/delivery/deferred',
  'shop/events/delivery/queue',
  'shop/events/delivery/sender-choice',
  'shop/mail/classify',
  'ops/monitoring/event-messages',
  'ops/monitoring/health',
  'ops/monitoring/replication-issues',
  'shop/orders/changes/apply-change',
  'shop/orders/changes/apply-invoice',
  'shop/orders/changes/apply-metadata',
  'shop/orders/review/apply-review',
  'shop/orders/changes/deletion',
  'shop/orders/audit',
  'shop/orders/ledger/exchanges',
  'shop/orders/placing/intent',
  'shop/orders/ledger/invoicing',
  'shop/orders/placing/outbox-plan',
  'shop/orders/changes/pending-erasure',
  'shop/orders/changes/correction',
  'shop/orders/changes/credit-voids',
  'shop/orders/changes/marks',
  'shop/orders/changes/reissue',
  'shop/orders/changes/reopening',
  'shop/orders/ledger/state-machine',
  'shop/orders/placing/unpaid-limits',
  'shop/payments/disputes',
  'shop/payments/sessions',
  'shop/staff-orders/plan',
].map((name) => `node/${name}.ts`)
const alwaysPure = nodeFiles('(core/raft|shop/theme/schema|util)/.+', '.+/(commands|apply|digest)')

/**
 * Whether a file must compute the same results on every node. It may import only other pure files, values and
 * types.
 */
function isPure(path: string): boolean {
  return path.startsWith('crdt/') || alwaysPure.test(path) || pureFiles.includes(path)
}
const usedByPure = nodeFiles('core/(module|log/limits|cluster/backlog|network/handshake)', '.+/messages')

/** The files that may use clocks, randomness and timers directly. All others get them through ports. */
const impureFolders = /^(cli|examples|http|scripts|test|bench|node\/(core\/network|lifecycle|process))\//
const impureFiles = nodeFiles('main', 'offline', 'core/thread', 'core/state/reports/worker')
const impureModule = /^(node:)?(timers(\/promises)?|perf_hooks)$/
const impureUse = new RegExp(
  String.raw`^(Date|performance|setTimeout|setInterval|setImmediate|Math\.random|` +
    String.raw`process\.hrtime|crypto\.(random.+|getRandomValues))$`,
)
const impureImport = /^(random.+|getRandomValues|webcrypto|\*)$/
const hashing = /^(crc32|hash|createHash|createHmac|timingSafeEqual|Hash|Hmac)$/

function isHashing(target: string, names: readonly string[]): boolean {
  return /^node:(crypto|zlib)$/.test(target) && names.every((name) => hashing.test(name))
}

/** `createHistogram` is only a data structure, and reads no clock. */
function isHistogram(target: string, names: readonly string[]): boolean {
  return target === 'node:perf_hooks' && names.join() === 'createHistogram'
}

const entryPoints = nodeFiles('main', 'offline')
const ours = /^(cli|node|crdt|http|scripts|test|bench)\//

/** Returns a file's violations of its layer's rules, each as `file:line message`. */
export function findViolations(path: string, source: SourceInfo): string[] {
  const found = source.imports.flatMap((imported) => {
    const why = ours.test(imported.target)
      ? checkFileImport(path, imported)
      : checkPackageImport(path, imported)
    return why === null ? [] : [`${path}:${imported.line} imports ${imported.target}: ${why}`]
  })
  if (impureFolders.test(path) || impureFiles.test(path)) return found
  return [...found, ...findImpurities(path, source)]
}

/** Returns why `path` may not import this file of the repository, or null if it may. */
function checkFileImport(path: string, { target, typeOnly }: Import): string | null {
  if (path.startsWith('examples/')) return 'an example must work outside the repository'
  if (entryPoints.test(target) && !/^cli\/(commands|host)\//.test(path))
    return 'only a CLI command may start a node'
  const from = findLayer(path)
  const to = findLayer(target)
  if (from === undefined) return null
  if (importsSharedTypes(path, { target, typeOnly })) return null
  if (to === undefined || layers.indexOf(to) < layers.indexOf(from))
    return `not in a layer below ${from.path}`
  if (moduleImports.has(to.path) && moduleImports.get(from.path)?.includes(to.path) === false)
    return `${to.path} is not among the module's needs`
  if (path.startsWith('crdt/') && target.startsWith('node/core/')) return 'crdt/ is independent of the core'
  if (path.startsWith('http/core/') && /^node\/(shop|ops)\//.test(target) && to.path !== themeSchema)
    return 'http/core/ knows the modules only by the types of node/api.ts'
  if (
    path.startsWith('http/') &&
    !target.startsWith('http/') &&
    !knownToHttp.test(target) &&
    !isValueFile(target)
  )
    return 'http/ uses a node only through node/api.ts'
  if (typeOnly) return null
  if (path.startsWith('cli/'))
    return target.startsWith('cli/') || knownToCli.test(target) ? null : 'the CLI uses a node only over HTTP'
  if (replaced.some(({ files, usedBy }) => files.test(target) && !usedBy.test(path)))
    return 'the simulator replaces it, so use a port'
  if (isPure(path) && !isPure(target) && !usedByPure.test(target) && !isValueFile(target))
    return 'a pure file may import only pure files and types'
  return null
}

/** Returns why `path` may not import this npm package or built-in module, or null if it may. */
function checkPackageImport(path: string, { target, typeOnly, names }: Import): string | null {
  const layer = findLayer(path)
  if (layer === undefined || target === 'zod') return null
  // These load the files that modules declare as their `runningDigest` or as a report, and extensions.
  const loaders = nodeFiles(
    'core/state/(scrubber/integrity-thread|reports/worker)',
    'process/runtime/extension-loader',
  )
  if (target === '(computed)' && loaders.test(path)) return null
  const mustBePure = isPure(path) && !typeOnly
  if (!target.startsWith('node:')) {
    if (layer.packages?.test(target) !== true) return `not a package of ${layer.path}`
    return mustBePure && !/^(crdt|node\/util)\//.test(path) ? 'a pure file may import only zod' : null
  }
  if (isHistogram(target, names)) return null
  // The global `URL` can encode a domain, but not decode one.
  if (target === 'node:url' && names.join() === 'domainToUnicode') return null
  if (typeOnly || (layer.usesNode === true && !mustBePure)) return null
  return isHashing(target, names) ? null : 'this file may use Node.js only for hashing'
}

/** Returns the files that are part of an import cycle. */
export function findCycles(imports: ReadonlyMap<string, readonly string[]>): string[] {
  let left = [...imports.keys()]
  for (let before = -1; before !== left.length;) {
    before = left.length
    const remaining = new Set(left)
    const imported = new Set(left.flatMap((path) => imports.get(path) ?? []))
    // A file without remaining imports or importers cannot be in a cycle.
    left = left.filter(
      (path) => imported.has(path) && imports.get(path)?.some((target) => remaining.has(target)),
    )
  }
  return left.toSorted()
}

function findImpurities(path: string, { imports, uses }: SourceInfo): string[] {
  const found: string[] = []
  for (const { target, typeOnly, names, line } of imports) {
    if (typeOnly || isHistogram(target, names)) continue
    const name = impureModule.test(target)
      ? target
      : /^(node:)?crypto$/.test(target) && names.find((candidate) => impureImport.test(candidate))
    if (typeof name === 'string') found.push(`${path}:${line} takes ${name} from ${target}; use a port`)
  }
  for (const { name, line } of uses) {
    // `formatInstant` reads no clock. ECMAScript fixes the format of `toISOString`, so every runtime gives
    // the same text.
    if (name === 'Date' && path === 'node/core/log/outcome.ts') continue
    if (impureUse.test(name)) found.push(`${path}:${line} names ${name}; use a port`)
  }
  return found
}
