/** The rooms of the code: who may import what, and who may name time and chance. */
import type { Facts, Import } from './sources.ts'

type Room = {
  readonly name: string
  readonly files: RegExp
  /** Libraries of the room; zod is everybody's who reads what came from outside. */
  readonly packages?: RegExp
  /** It may use Node's own modules. All others may use node:crypto to hash. */
  readonly usesNode?: true
}

/** From the top to the bottom. A room uses only itself and rooms below it. Tests, scripts, examples and benchmarks are in none. */
const rooms: readonly Room[] = [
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
  { name: 'node/backup', files: /^node\/backup\//, usesNode: true },
  { name: 'node/state', files: /^node\/state\//, packages: /^better-sqlite3$/, usesNode: true },
  { name: 'node/webhooks', files: /^node\/webhooks\// },
  { name: 'node/feed', files: /^node\/feed\// },
  { name: 'node/erasure', files: /^node\/erasure\// },
  { name: 'node/orders', files: /^node\/orders\// },
  { name: 'node/accounts', files: /^node\/accounts\// },
  { name: 'node/pictures', files: /^node\/pictures\// },
  { name: 'node/carts', files: /^node\/carts\// },
  { name: 'node/catalog', files: /^node\/catalog\//, packages: /^@orama\/stemmers\/.+$/ },
  { name: 'node/preferences', files: /^node\/preferences\// },
  { name: 'node/homes', files: /^node\/homes\// },
  { name: 'node/cluster', files: /^node\/cluster\// },
  { name: 'node/log', files: /^node\/log\// },
  {
    name: 'node/network',
    files: /^node\/network\//,
    packages: /^(libp2p|@libp2p\/.+|@chainsafe\/.+|@multiformats\/.+)$/,
    usesNode: true,
  },
  { name: 'node/sqlite', files: /^node\/sqlite\//, packages: /^better-sqlite3$/, usesNode: true },
  { name: 'node/raft', files: /^node\/raft\// },
  { name: 'crdt', files: /^crdt\//, packages: /^yjs$/ },
  { name: 'node/kit', files: /^node\/kit\// },
]

/** The vocabulary that rooms share: values with their schemas, and no behaviour. */
const values =
  /^node\/(catalog\/(product|queries|synonyms)|carts\/cart|orders\/order|erasure\/erasure|feed\/event|webhooks\/webhook|pictures\/picture|accounts\/account|preferences\/preference|cluster\/(member|view|user-events|operators\/(event|vitals)))\.ts$/
/** All that http/ knows of a node. */
const knownToHttp = new RegExp(`^node/(api\\.ts$|kit/)|${values.source}`)

/** `souk` talks to nodes by HTTP. Only a verb may be a node's program itself, as `start` is. */
const knownToCommand = /^node\/(kit\/|process\/(command-line|flag-values|flags)\.ts$)/
const isProgramOf = (path: string, target: string): boolean =>
  target === 'node/main.ts' && path.startsWith('command/verbs/')

/** Rooms reach the parts that the simulator replaces through ports; only these files use them directly. */
const replaced: readonly { readonly files: RegExp; readonly usedBy: RegExp }[] = [
  {
    files: /^node\/network\/(?!(port|messages|peers|frames|hello)\.ts$)/,
    usedBy: /^node\/(network\/|main\.ts$)/,
  },
  { files: /^node\/sqlite\/(open|connection)\.ts$/, usedBy: /^node\/(sqlite|state)\// },
]

/** Rules that every node runs with one result: they use only each other, and types. */
const pure = new RegExp(
  '^(node/(raft|kit)/|crdt/)|/([a-z]+-)*(commands|decide|rules?|plan|placement|truncation|outcome|overload|voters|diff|canonical|digest)\\.ts$|^node/state/apply\\.ts$',
)
const usedByPure = new RegExp(
  `^node/(log/bounds|cluster/backlog|network/hello|[a-z]+/messages)\\.ts$|${values.source}`,
)

/** Only these may name time, chance and timers; everybody else gets them through a port. */
const worldly =
  /^(command\/|examples\/|node\/(main\.ts$|network\/|process\/)|http\/|scripts\/|test\/|bench\/)/
const worldlyModule = /^(node:)?(timers(\/promises)?|perf_hooks)$/
const worldlyUse =
  /^(Date|performance|setTimeout|setInterval|setImmediate|Math\.random|process\.hrtime|crypto\.(random.+|getRandomValues))$/
const worldlyImport = /^(random.+|getRandomValues|webcrypto|\*)$/
const hashing = /^(hash|createHash|createHmac|timingSafeEqual|Hash|Hmac)$/

/** The file's violations of its room's rules, each as `file:line what`. */
export function violations(path: string, facts: Facts): string[] {
  const floor = rooms.findIndex(({ files }) => files.test(path))
  const found: string[] = []
  for (const imported of facts.imports) {
    const at = `${path}:${imported.line}`
    const isProgram = isProgramOf(path, imported.target)
    const why =
      imported.target === 'node/main.ts' && !isProgram ? 'only a verb may' : refusal(path, floor, imported)
    if (why !== null) found.push(`${at} imports ${imported.target}, which ${why}`)
  }
  return worldly.test(path) ? found : [...found, ...worldlyViolations(path, facts)]
}

const ours = /^(command|node|crdt|http|scripts|test|bench)\//

/** Why the file may not import it; null when it may. */
function refusal(path: string, floor: number, { target, typeOnly, names }: Import): string | null {
  // Whoever takes an example along has nothing else of the repository.
  if (path.startsWith('examples/') && ours.test(target)) return 'an example may not know'
  const room = rooms[floor]
  if (room === undefined) return null
  if (ours.test(target)) {
    const targetFloor = rooms.findIndex(({ files }) => files.test(target))
    if (targetFloor < floor) return `is no room below ${room.name}`
    if (room.name === 'http' && !target.startsWith('http/') && !knownToHttp.test(target))
      return 'http may not know'
    if (room.name === 'command' && !typeOnly && !target.startsWith('command/'))
      return knownToCommand.test(target) || isProgramOf(path, target) ? null : 'command may not know'
    const port = replaced.find(({ files }) => files.test(target))
    if (!typeOnly && port?.usedBy.test(path) === false) return 'the simulator replaces: use a port'
    const isRule = pure.test(target) || usedByPure.test(target)
    return typeOnly || !pure.test(path) || isRule ? null : 'is no rule, as this file is'
  }
  if (!target.startsWith('node:')) {
    const isOwn = room.packages?.test(target) === true
    if (pure.test(path) && !typeOnly) {
      const isNeeded = path.startsWith('crdt/') ? isOwn : target === 'zod'
      return isNeeded ? null : 'is no rule, as this file is'
    }
    return target === 'zod' || isOwn ? null : `${room.name} may not`
  }
  if (typeOnly || (room.usesNode === true && !pure.test(path))) return null
  const isHashing = target === 'node:crypto' && names.every((name) => hashing.test(name))
  return isHashing ? null : `${room.name} may not, beyond hashing`
}

/** Files that import each other in a circle; empty when there are none. */
export function circles(imports: ReadonlyMap<string, readonly string[]>): string[] {
  let left = [...imports.keys()]
  for (let before = -1; before !== left.length;) {
    before = left.length
    const held = new Set(left)
    const imported = new Set(left.flatMap((path) => imports.get(path) ?? []))
    // Whatever imports nothing that is left, or is imported by nothing that is left, is in no circle.
    left = left.filter((path) => imported.has(path) && imports.get(path)?.some((target) => held.has(target)))
  }
  return left.toSorted()
}

function worldlyViolations(path: string, { imports, uses }: Facts): string[] {
  const found: string[] = []
  for (const { target, typeOnly, names, line } of imports) {
    if (typeOnly) continue
    const name = worldlyModule.test(target)
      ? target
      : /^(node:)?crypto$/.test(target) && names.find((candidate) => worldlyImport.test(candidate))
    if (typeof name === 'string') found.push(`${path}:${line} takes ${name} from ${target}; use a port`)
  }
  for (const { name, line } of uses) {
    if (worldlyUse.test(name)) found.push(`${path}:${line} names ${name}; use a port`)
  }
  return found
}
