import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CliError } from '#cli/errors.ts'
import { waitUntil } from '#cli/wait.ts'
import { environmentName } from '#server/flags/command-line.ts'
import { nodeFlags } from '#server/flags/flags.ts'
import { makeDirectory } from '#server/local.ts'
import { mapConcurrently } from '#util/concurrency.ts'
import { minuteMs } from '#util/durations.ts'
import { getCaller, progress } from './caller.ts'
import {
  getClusterFiles,
  hasData,
  listNodes,
  merchantEntries,
  shopAddress,
  type ClusterRecord,
  type LocalNode,
} from './directory.ts'
import { explainUnready, fetchNodeName, hasStarted } from './http.ts'
import { waitForNodes } from './patience.ts'
import { isRunning, livePid, processState, signalNode } from './process.ts'

/** For how long a node may be idle without being ready, in `start`, `resume` and `add`. */
export const readyWaitMs = 30_000
/** For how long the nodes may be idle without having bound the shop's port. They retry every 250 ms. */
const shopWaitMs = 3_000
/** Like {@link readyWaitMs}, for `up`. It is longer, because up to 25 nodes wait for each other. */
export const readyWaitUpMs = 90_000
/** The most nodes that start at once. On a machine with 2 cores, more only slow each other down. */
const concurrentStartsMax = 4
/**
 * How long to wait for a node to be ready before starting the next node anyway. The wait must be limited,
 * because a node may be unable to become ready until more nodes run.
 */
const startSlotMs = 8_000
/** Timeout for a spawned process to get from fork to exec. */
const execWaitMs = 60_000
/**
 * A node's log file that exceeds this size is rotated when the node next starts. One old file is retained.
 */
const logSizeBytesMax = 16 * 1024 * 1024
/** Log lines shown when a node fails to start. */
const logTailLines = 20
const logTailBytes = 64 * 1024

/** Returns the `souk` entry point. The launcher's tests override it with SOUK_ENTRY. */
export function findSoukEntry(env: NodeJS.ProcessEnv): string {
  return env['SOUK_ENTRY'] ?? fileURLToPath(new URL('../main.ts', import.meta.url))
}

/**
 * Returns the arguments of `souk start` for a node.
 * @throws CliError if every node has lost its data.
 */
export function nodeArguments(directory: string, record: ClusterRecord, node: LocalNode): string[] {
  const files = getClusterFiles(directory)
  const all = listNodes(directory, record)
  // Refuse to start if an existing cluster has lost all its data, or the nodes would bootstrap an empty shop.
  if (record.initialised && !all.some(hasData))
    throw new CliError('no node has any data: the cluster is lost; start over with up --fresh')
  const flags = ['--name', node.name, '--data', node.directory]
  flags.push('--http', `127.0.0.1:${node.httpPort}`, '--p2p', `127.0.0.1:${node.p2pPort}`)
  const shop = shopAddress(record)
  flags.push('--shop', shop, '--public-url', `http://${shop}`)
  flags.push('--secret-file', files.secret, '--admin-token-file', files.adminToken)
  flags.push('--join', all.map(({ p2pPort }) => `127.0.0.1:${p2pPort}`).join(','))
  flags.push('--expect', String(all.length))
  for (const file of record.extensions ?? []) flags.push('--extension', file)
  if (!node.eligible) flags.push('--not-eligible')
  return flags
}

/**
 * Returns the flags that pass the optional secret files in the data directory, such as `smtp-url`, to a node.
 * A file is skipped if an environment variable sets the same secret.
 */
export function merchantArguments(directory: string, env: NodeJS.ProcessEnv): string[] {
  return merchantEntries.flatMap((name) => {
    const flag = `${name}-file`
    const path = join(directory, name)
    const isOverridden = env[environmentName(name)] || env[environmentName(flag)]
    return existsSync(path) && !isOverridden ? [`--${flag}`, path] : []
  })
}

/**
 * Returns the `stdio` of a node, in which the log replaces every descriptor that the node might inherit.
 * Node.js lets a child inherit some of the caller's descriptors above 15, such as the lock of `flock 200`.
 */
function redirectDescriptors(log: number): (number | 'ignore')[] {
  const open = new Set(readdirSync('/dev/fd').map(Number))
  const isReplaced = (fd: number): boolean => fd === 1 || fd === 2 || (fd > 15 && open.has(fd))
  return Array.from({ length: Math.max(...open) + 1 }, (_, fd) => (isReplaced(fd) ? log : 'ignore'))
}

/**
 * Starts a node, or resumes it if it is paused. The process is detached and inherits only its log file, so
 * that it outlives the terminal and the caller's pipes.
 */
export async function launch(
  directory: string,
  record: ClusterRecord,
  node: LocalNode,
  env = process.env,
): Promise<void> {
  const state = processState(node)
  if (state.kind === 'running') return
  if (state.kind === 'paused') {
    progress(`${node.name} is paused; resuming it`)
    signalNode(node, 'SIGCONT')
    return
  }
  const flags = [...nodeArguments(directory, record, node), ...merchantArguments(directory, env)]
  makeDirectory(node.directory)
  const logSizeBytes = statSync(node.logFile, { throwIfNoEntry: false })?.size ?? 0
  if (logSizeBytes > logSizeBytesMax) renameSync(node.logFile, `${node.logFile}.1`)
  const log = openSync(node.logFile, 'a', 0o600)
  try {
    const souk = [...getCaller().runtimeFlags, findSoukEntry(env)]
    const child = spawn(process.execPath, [...souk, 'start', ...flags], {
      cwd: dirname(node.directory),
      detached: true,
      stdio: redirectDescriptors(log),
      // Pass the currency only when the cluster is created. Nodes that start later learn it from the cluster.
      env: { ...nodeEnvironment(env), SOUK_CURRENCY: record.initialised ? undefined : record.currency },
    })
    await once(child, 'spawn')
    child.unref()
    writeFileSync(node.pidFile, `${child.pid}\n`, { mode: 0o600 })
    // Wait for the child to exec. `livePid` recognizes a node by its command line, which the child lacks
    // until then.
    const hasEnded = (): boolean => child.exitCode !== null || child.signalCode !== null
    await waitUntil(() => livePid(node) !== null || hasEnded(), execWaitMs)
    progress(`started ${node.name} (pid ${child.pid}) at ${node.url}`)
  } finally {
    closeSync(log)
  }
}

/**
 * A `--shoppers-per-address` value so high that the per-IP rate limits don't apply. A local cluster needs it,
 * because all its clients come from localhost, including every simulated shopper of a load test.
 */
const localShoppersPerAddress = '1000000'

/** The environment variables of the flags that the launcher sets itself. */
const ownVariable = new RegExp(
  '^SOUK_(NAME|DATA|HTTP|SHOP|P2P|P2P_PUBLIC|NODE_URL|PUBLIC_URL|' +
    'SECRET_FILE|ADMIN_TOKEN_FILE|JOIN|EXPECT|NOT_ELIGIBLE)$',
)

/**
 * Returns a warning for each variable of a node's flag that will not take effect on all nodes. `running`
 * names the nodes that are already running, and so won't see the variables.
 */
export function listIgnoredVariables(env: NodeJS.ProcessEnv, running: readonly string[]): string[] {
  const given = Object.keys(nodeFlags)
    .map(environmentName)
    .filter((name) => env[name] !== undefined)
  return given.flatMap((name) => {
    if (ownVariable.test(name)) return [`${name} is ignored: the launcher sets this flag itself`]
    return running.length === 0 ? [] : [`${name} does not affect running nodes: ${running.join(', ')}`]
  })
}

/**
 * Returns a node's environment: the caller's, plus the launcher's defaults, minus the flags that the launcher
 * sets.
 */
export function nodeEnvironment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const given = Object.fromEntries(Object.entries(env).filter(([name]) => !ownVariable.test(name)))
  const shoppers =
    env['SOUK_TRUSTED_PROXY'] === undefined ? { SOUK_SHOPPERS_PER_ADDRESS: localShoppersPerAddress } : {}
  // Turn off the shutdown delay. It gives a load balancer time to notice, and a local cluster has no load
  // balancer.
  return { ...shoppers, SOUK_STOP_DELAY: '0s', ...given }
}

/**
 * Returns whether the node is ready or removed.
 * @throws CliError if its process has exited.
 */
async function checkStarted(node: LocalNode): Promise<boolean> {
  checkAlive(node)
  return await hasStarted(node)
}

function checkAlive(node: LocalNode): void {
  if (livePid(node) === null) throw new CliError(`${node.name} exited while starting:\n${logTail(node)}`)
}

/**
 * Waits until each node is ready, or knows that it was removed from the cluster.
 * @throws CliError if the nodes are idle for `idleMs` before that, or if a process exits.
 */
export async function waitReady(idleMs: number, ...nodes: readonly LocalNode[]): Promise<void> {
  const waiting = [...nodes]
  // Probes one node at a time, to leave the CPU to the starting nodes.
  const areStarted = async (): Promise<boolean> => {
    for (const node of waiting) checkAlive(node)
    while (waiting[0] !== undefined && (await hasStarted(waiting[0]))) waiting.shift()
    return waiting.length === 0
  }
  const describe = async (): Promise<string> =>
    `${waiting[0]!.name}, which is ${(await explainUnready(waiting[0]!)) ?? 'still starting'}`
  const { waitedSeconds } = await waitForNodes(nodes, { idleMs }, areStarted, describe)
  const [late] = waiting
  if (late === undefined) return
  const reason = await explainUnready(late)
  const ending = reason === null ? '' : `\n${late.name} is ${reason}`
  throw new CliError(`${late.name} is not ready after ${waitedSeconds} s:\n${logTail(late)}${ending}`)
}

/** Waits until a node of this cluster serves the shop's shared port, and warns if none does. */
export async function waitShop(directory: string, record: ClusterRecord): Promise<void> {
  const shop = `http://${shopAddress(record)}`
  const nodes = listNodes(directory, record)
  const names = nodes.map((node) => node.name)
  const isServed = async (): Promise<boolean> => names.includes((await fetchNodeName(shop)) ?? '')
  const { isDone } = await waitForNodes(
    nodes.filter(isRunning),
    { idleMs: shopWaitMs, totalMs: minuteMs },
    isServed,
  )
  if (!isDone)
    progress(
      `no node responds at ${shop}: another process uses this port; stop it, or use the nodes' own URLs`,
    )
}

function logTail(node: LocalNode): string {
  const text = existsSync(node.logFile) ? readFileSync(node.logFile, 'utf8').slice(-logTailBytes) : ''
  const lines = text.trimEnd().split('\n').slice(-logTailLines)
  return [...lines, `see ${node.logFile}`].map((line) => `  ${line}`).join('\n')
}

/** Starts the nodes with limited concurrency: first existing members, then nodes that have to join. */
export async function launchAll(
  directory: string,
  record: ClusterRecord,
  nodes: readonly LocalNode[],
): Promise<void> {
  for (const joins of [false, true]) {
    const group = nodes.filter((node) => hasData(node) !== joins)
    await mapConcurrently(group, concurrentStartsMax, async (node) => {
      await launch(directory, record, node)
      await waitUntil(() => checkStarted(node), startSlotMs)
    })
  }
}
