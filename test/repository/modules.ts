/** The layering rules: which module may import which, and which files may use clocks and randomness. */
import type { SourceInfo, Import } from './sources.ts'

type Module = {
  readonly name: string
  readonly files: RegExp
  /** The npm packages that the module may import, besides zod. */
  readonly packages?: RegExp
  /** Whether the module may import Node's built-in modules. All others may use only the hashing of node:crypto. */
  readonly usesNode?: true
}

/**
 * The layers from top to bottom. A module imports only from itself and from modules below it. Tests, scripts, examples and
 * benchmarks are exempt.
 */
const modules: readonly Module[] = [
  { name: 'command', files: /^command\//, usesNode: true },
  { name: 'the program', files: /^node\/main\.ts$/, packages: /./, usesNode: true },
  {
    name: 'http',
    files: /^http\//,
    packages: /^(?!better-sqlite3|yjs|libp2p|@libp2p\/|@chainsafe\/|@multiformats\/)/,
    usesNode: true,
  },
  { name: 'node/process', files: /^node\/process\//, packages: /^pino$/, usesNode: true },
  { name: 'node', files: /^node\/[\w-]+\.ts$/ },
  { name: 'node/shop/backup', files: /^node\/backup\//, usesNode: true },
  { name: 'node/core/state', files: /^node\/state\//, packages: /^better-sqlite3$/, usesNode: true },
  { name: 'node/shop/webhooks', files: /^node\/webhooks\// },
  { name: 'node/shop/events', files: /^node\/feed\// },
  { name: 'node/shop/erasure', files: /^node\/erasure\// },
  { name: 'node/shop/orders', files: /^node\/orders\// },
  { name: 'node/shop/accounts', files: /^node\/accounts\// },
  { name: 'node/shop/images', files: /^node\/pictures\// },
  { name: 'node/shop/carts', files: /^node\/carts\// },
  { name: 'node/shop/catalog', files: /^node\/catalog\//, packages: /^@orama\/stemmers\/.+$/ },
  { name: 'node/shop/settings', files: /^node\/preferences\// },
  { name: 'node/core/homes', files: /^node\/homes\// },
  { name: 'node/core/cluster', files: /^node\/cluster\// },
  { name: 'node/core/log', files: /^node\/log\// },
  {
    name: 'node/core/network',
    files: /^node\/network\//,
    packages: /^(libp2p|@libp2p\/.+|@chainsafe\/.+|@multiformats\/.+)$/,
    usesNode: true,
  },
  { name: 'node/core/sqlite', files: /^node\/sqlite\//, packages: /^better-sqlite3$/, usesNode: true },
  { name: 'node/core/raft', files: /^node\/raft\// },
  { name: 'crdt', files: /^crdt\//, packages: /^yjs$/ },
  { name: 'node/util', files: /^node\/kit\// },
]

/** Files with only value types and their schemas, which any module may import. */
const values =
  /^node\/(catalog\/(product|queries|synonyms)|carts\/cart|orders\/order|erasure\/erasure|feed\/event|webhooks\/webhook|pictures\/picture|accounts\/account|preferences\/preference|cluster\/(member|view|user-events|operators\/(event|vitals)))\.ts$/
/** The files of node/ that http/ may import. */
const knownToHttp = new RegExp(`^node/(api\\.ts$|kit/)|${values.source}`)

/** The files of node/ that the CLI may import. It reaches nodes over HTTP; only commands such as `start` load one. */
const knownToCommand = /^node\/(kit\/|process\/(command-line|flag-values|flags)\.ts$)/
const isProgramOf = (path: string, target: string): boolean =>
  target === 'node/main.ts' && path.startsWith('cli/commands/')

/** Implementations that the simulator replaces. Modules reach them through ports, and only `usedBy` may import them. */
const replaced: readonly { readonly files: RegExp; readonly usedBy: RegExp }[] = [
  {
    files: /^node\/network\/(?!(port|messages|peers|frames|hello)\.ts$)/,
    usedBy: /^node\/(network\/|main\.ts$)/,
  },
  { files: /^node\/sqlite\/(open|connection)\.ts$/, usedBy: /^node\/(sqlite|state)\// },
]

/** Deterministic files, which may import only each other and types. */
const pure = new RegExp(
  '^(node/(raft|kit)/|crdt/)|/([a-z]+-)*(commands|decide|rules?|plan|placement|truncation|outcome|overload|voters|diff|canonical|digest)\\.ts$|^node/state/apply\\.ts$',
)
const usedByPure = new RegExp(
  `^node/(log/bounds|cluster/backlog|network/hello|[a-z]+/messages)\\.ts$|${values.source}`,
)

/** The files that may use clocks, randomness and timers directly. All others get them through ports. */
const impureFiles =
  /^(command\/|examples\/|node\/(main\.ts$|network\/|process\/)|http\/|scripts\/|test\/|bench\/)/
const impureModule = /^(node:)?(timers(\/promises)?|perf_hooks)$/
const impureUse =
  /^(Date|performance|setTimeout|setInterval|setImmediate|Math\.random|process\.hrtime|crypto\.(random.+|getRandomValues))$/
const impureImport = /^(random.+|getRandomValues|webcrypto|\*)$/
const hashing = /^(hash|createHash|createHmac|timingSafeEqual|Hash|Hmac)$/

/** Returns a file's violations of its module's rules, each as `file:line message`. */
export function findViolations(path: string, facts: SourceInfo): string[] {
  const layer = modules.findIndex(({ files }) => files.test(path))
  const found: string[] = []
  for (const imported of facts.imports) {
    const at = `${path}:${imported.line}`
    const isProgram = isProgramOf(path, imported.target)
    const why =
      imported.target === 'node/main.ts' && !isProgram
        ? 'only a verb may'
        : checkImport(path, layer, imported)
    if (why !== null) found.push(`${at} imports ${imported.target}, which ${why}`)
  }
  return impureFiles.test(path) ? found : [...found, ...findImpurities(path, facts)]
}

const ours = /^(command|node|crdt|http|scripts|test|bench)\//

/** Returns why the import is forbidden, or null if it is allowed. */
function checkImport(path: string, layer: number, { target, typeOnly, names }: Import): string | null {
  // An example must work when copied out of the repository.
  if (path.startsWith('examples/') && ours.test(target)) return 'an example may not know'
  const module = modules[layer]
  if (module === undefined) return null
  if (ours.test(target)) {
    const targetFloor = modules.findIndex(({ files }) => files.test(target))
    if (targetFloor < layer) return `is no room below ${module.name}`
    if (module.name === 'http' && !target.startsWith('http/') && !knownToHttp.test(target))
      return 'http may not know'
    if (module.name === 'command' && !typeOnly && !target.startsWith('cli/'))
      return knownToCommand.test(target) || isProgramOf(path, target) ? null : 'command may not know'
    const port = replaced.find(({ files }) => files.test(target))
    if (!typeOnly && port?.usedBy.test(path) === false) return 'the simulator replaces: use a port'
    const isRule = pure.test(target) || usedByPure.test(target)
    return typeOnly || !pure.test(path) || isRule ? null : 'is no rule, as this file is'
  }
  if (!target.startsWith('node:')) {
    const isOwn = module.packages?.test(target) === true
    if (pure.test(path) && !typeOnly) {
      const isNeeded = path.startsWith('crdt/') ? isOwn : target === 'zod'
      return isNeeded ? null : 'is no rule, as this file is'
    }
    return target === 'zod' || isOwn ? null : `${module.name} may not`
  }
  if (typeOnly || (module.usesNode === true && !pure.test(path))) return null
  const isHashing = target === 'node:crypto' && names.every((name) => hashing.test(name))
  return isHashing ? null : `${module.name} may not, beyond hashing`
}

/** Returns the files that are part of an import cycle. */
export function findCycles(imports: ReadonlyMap<string, readonly string[]>): string[] {
  let left = [...imports.keys()]
  for (let before = -1; before !== left.length;) {
    before = left.length
    const held = new Set(left)
    const imported = new Set(left.flatMap((path) => imports.get(path) ?? []))
    // A file without remaining imports or importers cannot be in a cycle.
    left = left.filter((path) => imported.has(path) && imports.get(path)?.some((target) => held.has(target)))
  }
  return left.toSorted()
}

function findImpurities(path: string, { imports, uses }: SourceInfo): string[] {
  const found: string[] = []
  for (const { target, typeOnly, names, line } of imports) {
    if (typeOnly) continue
    const name = impureModule.test(target)
      ? target
      : /^(node:)?crypto$/.test(target) && names.find((candidate) => impureImport.test(candidate))
    if (typeof name === 'string') found.push(`${path}:${line} takes ${name} from ${target}; use a port`)
  }
  for (const { name, line } of uses) {
    if (impureUse.test(name)) found.push(`${path}:${line} names ${name}; use a port`)
  }
  return found
}
