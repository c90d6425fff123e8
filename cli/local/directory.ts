/** The data directory of a local cluster (`--data`): its layout, its cluster.json and its secrets. */

import { randomBytes } from 'node:crypto'
import {
  chmodSync,
  existsSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join, resolve } from 'node:path'
import { z } from 'zod'
import { getErrorCode, CliError } from '#cli/errors.ts'
import { findDirectoryRefusal, makeDirectory } from '#server/local.ts'
import { defaultCurrencyCode } from '#util/currencies.ts'
import { getErrorMessage, StorageError } from '#util/errors.ts'
import { tryParseJson } from '#util/json.ts'
import { nodeIndexMax, type Options } from './options.ts'

const positive = z.int().min(1)
const recordSchema = z.object({
  format: z.literal('souk-cluster-1'),
  basePort: positive,
  /** Only nodes up to this index may become voters. Null means all. */
  eligible: positive.nullable(),
  /** The currency with which the shop was created. */
  currency: z.string().default(defaultCurrencyCode),
  /** The absolute paths of the nodes' extensions. */
  extensions: z.array(z.string()).readonly().optional(),
  /** The indexes of the cluster's nodes, in the order in which they were added. */
  nodes: z.array(positive).readonly(),
  /** The index of the next node to add. It only increases, so that a removed node's index is never reused. */
  nextIndex: positive,
  /**
   * True once the cluster has been bootstrapped. From then on, the launcher refuses to start the cluster if
   * no node has any data.
   */
  initialised: z.boolean(),
  /**
   * How far the sample shop has been loaded, so that the next `up` can resume after an interruption.
   * `imported` means that only its catalog is loaded.
   */
  sample: z.enum(['wanted', 'imported', 'loaded', 'none']),
})
/** The contents of cluster.json. */
export type ClusterRecord = Readonly<z.infer<typeof recordSchema>>

/** The name, paths and ports of a node, derived from the data directory and its index. */
export type LocalNode = Readonly<ReturnType<typeof getNode>>

const basePortDefault = 8080
const secretBytes = 32
/** Matches the names that the launcher creates in the data directory. `--fresh` deletes only these. */
const ownEntry =
  /^(n\d+|n\d+\.(log|log\.1|pid)|cluster\.json(\.new)?|cluster-secret|admin-token|launcher\.lock(-journal)?)$/

/**
 * The optional secret files that the user may put into the data directory. Each is passed to the nodes as
 * `--NAME-file`. The launcher never writes or deletes them.
 */
export const merchantEntries: readonly string[] = ['smtp-url', 'stripe-key', 'paypal-credentials']

/** Returns the paths of the cluster-wide files in a data directory. */
export function getClusterFiles(directory: string) {
  return {
    record: join(directory, 'cluster.json'),
    secret: join(directory, 'cluster-secret'),
    adminToken: join(directory, 'admin-token'),
    lock: join(directory, 'launcher.lock'),
  }
}

/**
 * Returns the absolute path with symbolic links resolved, so that it can be compared with process arguments.
 */
export function resolveDirectory(data: string): string {
  const path = resolve(data)
  return existsSync(path) ? realpathSync(path) : path
}

/**
 * Creates the data directory with owner-only access, unless it exists.
 * @throws CliError if it has no cluster.json, but contains a node's directory or files that the launcher did
 * not create.
 */
export function claimDirectory(directory: string): void {
  try {
    makeDirectory(directory)
  } catch (error) {
    throw new CliError(`can't create the directory ${directory}: ${getErrorMessage(error)}`, { cause: error })
  }
  // List the directory before reading cluster.json, in case another launcher is creating a cluster here right
  // now. That launcher writes cluster.json before any node directory. So if the listing has a node directory,
  // the read below is sure to find cluster.json.
  const entries = readdirSync(directory)
  if (readRecord(directory) !== null) return
  const foreign = entries.find((entry) => !ownEntry.test(entry) && !merchantEntries.includes(entry))
  if (foreign !== undefined) {
    throw new CliError(
      `${directory} is not a cluster's directory (it has no cluster.json, but ${foreign}); ` +
        'pass another --data',
    )
  }
  const node = entries.find((entry) => /^n\d+$/.test(entry))
  if (node !== undefined) {
    throw new CliError(
      `${directory} has no cluster.json, but ${node}; put it back, or delete ${directory} by hand. ` +
        'To start from a backup, use up --restore BACKUP instead of souk restore',
    )
  }
  chmodSync(directory, 0o700)
}

/**
 * Checks that this release can use the data of every node, without changing anything.
 * @throws StorageError if a node's data has an unsupported format.
 */
export function checkFormat(directory: string): void {
  if (readRecord(directory) === null) return
  for (const entry of readdirSync(directory).filter((name) => /^n\d+$/.test(name))) {
    const refusal = findDirectoryRefusal(join(directory, entry))
    if (refusal === null) continue
    const restart = 'To start afresh, pass another --data, or delete the shop with up --fresh'
    throw new StorageError(directory, `${refusal.replace(/\.$/, '')}. ${restart}`)
  }
}

/** Deletes the launcher's files from the data directory, and nothing else. */
export function deleteData(directory: string, { keepsSecrets = false } = {}): void {
  for (const entry of readdirSync(directory)) {
    // Keep `launcher.lock`. The caller holds that lock, and deleting the file would let a second launcher
    // take it.
    if (!ownEntry.test(entry) || entry === 'launcher.lock') continue
    if (keepsSecrets && (entry === 'cluster-secret' || entry === 'admin-token')) continue
    rmSync(join(directory, entry), { recursive: true, force: true })
  }
}

/**
 * Reads cluster.json. Returns null if it does not exist.
 * @throws CliError if it is unreadable or invalid.
 */
export function readRecord(directory: string): ClusterRecord | null {
  const path = getClusterFiles(directory).record
  let text: string
  try {
    text = readFileSync(path, 'utf8')
  } catch (error) {
    if (getErrorCode(error) === 'ENOENT' || getErrorCode(error) === 'ENOTDIR') return null
    throw new CliError(`can't read ${path}: ${getErrorMessage(error)}`, { cause: error })
  }
  const { success, data } = recordSchema.safeParse(tryParseJson(text))
  if (!success) throw new CliError(`${path} is damaged; repair it, or delete the data in ${directory}`)
  return data
}

/** Writes cluster.json atomically. */
export function writeRecord(directory: string, record: ClusterRecord): void {
  const path = getClusterFiles(directory).record
  writeFileSync(`${path}.new`, `${JSON.stringify(record, null, 2)}\n`, { mode: 0o600, flush: true })
  renameSync(`${path}.new`, path)
}

/** Returns the contents of cluster.json for a new cluster that has no nodes yet. */
export function newRecord(
  options: Pick<Options, 'basePort' | 'eligible' | 'currency' | 'sample'>,
): ClusterRecord {
  return {
    format: 'souk-cluster-1',
    basePort: options.basePort ?? basePortDefault,
    eligible: options.eligible,
    currency: options.currency ?? defaultCurrencyCode,
    nodes: [],
    nextIndex: 1,
    initialised: false,
    sample: options.sample ? 'wanted' : 'none',
  }
}

/** @throws CliError if `--currency` is given and differs from the currency of the shop. */
export function checkCurrency(directory: string, stored: string, given: string | null): void {
  if (given === null || given === stored) return
  throw new CliError(
    `the shop in ${directory} sells in ${stored}, and its currency can't be changed; omit --currency, ` +
      `pass another --data, or delete the shop and all its orders with up --fresh --currency ${given}`,
  )
}

/**
 * Applies `--base-port` and `--eligible` to the contents of cluster.json.
 * @throws CliError if the port differs from the stored port, or if an existing node would gain or lose the
 * right to become a voter.
 */
export function applyOptions(
  directory: string,
  record: ClusterRecord,
  options: Pick<Options, 'basePort' | 'eligible'>,
): ClusterRecord {
  if (options.basePort !== null && options.basePort !== record.basePort) {
    throw new CliError(
      `the cluster in ${directory} has base port ${record.basePort}, not ${options.basePort}; ` +
        'omit --base-port, or pass another --data',
    )
  }
  if (options.eligible === null || options.eligible === record.eligible) return record
  const after = { ...record, eligible: options.eligible }
  if (record.nodes.some((index) => isEligible(record, index) !== isEligible(after, index))) {
    const before = record.eligible === null ? 'without --eligible' : `with --eligible ${record.eligible}`
    throw new CliError(
      `the cluster in ${directory} was created ${before}; omit the flag, or pass another --data`,
    )
  }
  return after
}

function isEligible(record: ClusterRecord, index: number): boolean {
  return record.eligible === null || index <= record.eligible
}

/**
 * Returns the contents of cluster.json with `count` more nodes.
 * @throws CliError if that exceeds `nodeIndexMax`.
 */
export function withMoreNodes(record: ClusterRecord, count: number): ClusterRecord {
  const added = Array.from({ length: count }, (_, position) => record.nextIndex + position)
  if (record.nextIndex + count - 1 > nodeIndexMax) {
    throw new CliError(`no more than ${nodeIndexMax} nodes can ever be added to one cluster on one machine`)
  }
  return { ...record, nodes: [...record.nodes, ...added], nextIndex: record.nextIndex + count }
}

/** Returns the name, paths and ports of the node with this index. */
export function getNode(directory: string, record: ClusterRecord, index: number) {
  const name = `n${index}`
  const httpPort = record.basePort + index
  return {
    index,
    name,
    directory: join(directory, name),
    logFile: join(directory, `${name}.log`),
    pidFile: join(directory, `${name}.pid`),
    httpPort,
    p2pPort: record.basePort + 1000 + index,
    url: `http://127.0.0.1:${httpPort}`,
    eligible: isEligible(record, index),
  }
}

/** Returns the host and port that all nodes share to serve the shop. */
export function shopAddress({ basePort }: ClusterRecord): string {
  return `127.0.0.1:${basePort}`
}

/** Returns all nodes of the cluster. */
export function listNodes(directory: string, record: ClusterRecord): LocalNode[] {
  return record.nodes.map((index) => getNode(directory, record, index))
}

/** Returns true if any of the node's database files exists, which means that the node has run before. */
export function hasData(node: LocalNode): boolean {
  // If a running node's databases are deleted, it saves copies as `*.rescued` for its next start. They count
  // as data.
  const files = ['log.db', 'shop.db', 'local.db'].flatMap((file) => [file, `${file}.rescued`])
  return files.some((file) => existsSync(join(node.directory, file)))
}

/**
 * Creates the cluster keyring (one `KEYID:BASE64KEY` per line) and the admin token with owner-only access, if
 * missing.
 * @throws CliError if a file is missing although nodes have data: running nodes would still use the lost
 * secret.
 */
export function ensureSecrets(directory: string, nodes: readonly LocalNode[]): void {
  const files = getClusterFiles(directory)
  const key = `${randomBytes(4).toString('hex')}:${randomBytes(secretBytes).toString('base64')}`
  const wanted: [string, string][] = [
    [files.secret, key],
    [files.adminToken, randomBytes(secretBytes).toString('base64url')],
  ]
  for (const [path, content] of wanted) {
    if (existsSync(path)) continue
    if (nodes.some(hasData)) throw new CliError(`${path} is missing though the cluster has data; put it back`)
    writeFileSync(path, `${content}\n`, { mode: 0o600, flag: 'wx', flush: true })
  }
}
