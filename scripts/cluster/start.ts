/** Starting node processes, and waiting until they are ready. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, openSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { listVariableWarnings } from '../../command/verbs.ts'
import { environmentName } from '../../node/process/command-line.ts'
import { nodeFlags } from '../../node/process/flags.ts'
import { makeDirectory } from '../../node/state/places.ts'
import { filesOf, hasData, placesOf, shopAddress, type ClusterRecord, type NodePlace } from './directory.ts'
import { codeOf, Failure } from '../../command/failure.ts'
import { progress } from './progress.ts'
import { answeringNode, isReady } from './http.ts'
import { livePid, processState, signalNode } from './process.ts'
import { mapBounded, poll } from '../../command/wait.ts'

/** Issue 2: `start`, `resume` and `add` give up after this. */
export const readyWaitMs = 30_000
/** A node looks ten times a second whether it can have the address of the shop. */
const shopWaitMs = 3_000
/** At `up` many nodes share the cores; the last of 25 may take its time. */
export const readyWaitUpMs = 90_000
/** More starts at once only make each of them slower, on the 2 cores that are the reference. */
const startsAtOnce = 4
/** A node may need the others in order to get ready, so none holds its place among the starting for longer. */
const startSlotMs = 8_000
/** Between fork and exec a process waits for the disk at most; longer is a broken machine. */
const recogniseWaitMs = 10_000
/** A log that has outgrown this is set aside at the next start, with one predecessor kept. */
const logSizeMaxBytes = 16 * 1024 * 1024
/** Enough to show why a node ended, without a page of JSON. */
const logTailLines = 20
const logTailBytes = 64 * 1024

/** The command `souk`. SOUK_ENTRY puts a stand-in there; it exists for the launcher's own tests. */
function soukEntry(env: NodeJS.ProcessEnv): string {
  return env['SOUK_ENTRY'] ?? fileURLToPath(new URL('../../command/main.ts', import.meta.url))
}

/** The node's arguments, the same at each of its starts. Throws Failure when the data of all nodes is gone. */
export function nodeArguments(directory: string, record: ClusterRecord, place: NodePlace): string[] {
  const files = filesOf(directory)
  const all = placesOf(directory, record)
  // The nodes would begin an empty shop in its place.
  if (record.initialised && !all.some(hasData))
    throw new Failure('no node has data any more: the cluster is lost; begin anew: up --fresh')
  const flags = ['--name', place.name, '--data', place.directory]
  flags.push('--http', `127.0.0.1:${place.httpPort}`, '--p2p', `127.0.0.1:${place.p2pPort}`)
  const shop = shopAddress(record)
  flags.push('--shop', shop, '--public-url', `http://${shop}`)
  flags.push('--secret-file', files.secret, '--admin-token-file', files.adminToken)
  flags.push('--join', all.map(({ p2pPort }) => `127.0.0.1:${p2pPort}`).join(','))
  flags.push('--expect', String(all.length))
  if (!place.eligible) flags.push('--not-eligible')
  return flags
}

/**
 * Makes the node's process run: continues a paused one, starts one that is down. It lives in its own
 * session, with no descriptor but its log, so that it outlives the terminal and the caller's pipes.
 */
export async function launch(
  directory: string,
  record: ClusterRecord,
  place: NodePlace,
  env = process.env,
): Promise<void> {
  const state = processState(place)
  if (state.kind === 'running') return
  if (state.kind === 'paused') {
    progress(`${place.name} is paused; continuing it`)
    signalNode(place, 'SIGCONT')
    return
  }
  const flags = nodeArguments(directory, record, place)
  makeDirectory(place.directory)
  rotateLog(place)
  const log = openSync(place.logFile, 'a', 0o600)
  try {
    const child = spawn(process.execPath, [soukEntry(env), 'start', ...flags], {
      cwd: dirname(place.directory),
      detached: true,
      stdio: ['ignore', log, log],
      env: nodeEnvironment(env),
    })
    await once(child, 'spawn')
    child.unref()
    writeFileSync(place.pidFile, `${child.pid}\n`, { mode: 0o600 })
    // The system shows a new process without arguments at first; nobody would take it for this node.
    const hasEnded = (): boolean => child.exitCode !== null || child.signalCode !== null
    await poll(() => (livePid(place) !== null || hasEnded() ? true : null), recogniseWaitMs)
    progress(`started ${place.name} (pid ${child.pid}) at ${place.url}`)
  } finally {
    closeSync(log)
  }
}

/** Without a trusted proxy, every client has the address of this machine, also all shoppers of a load test. */
const shoppersHere = '1000000'

/** The variables of the flags that the launcher sets for each node. */
const ownVariable =
  /^SOUK_(NAME|DATA|HTTP|SHOP|P2P|P2P_PUBLIC|NODE_URL|PUBLIC_URL|SECRET_FILE|ADMIN_TOKEN_FILE|JOIN|EXPECT|NOT_ELIGIBLE)$/

/** Returns a warning for each `SOUK_*` variable that does not reach all nodes. `running` names the nodes that are up already. */
export async function listIgnoredVariables(
  env: NodeJS.ProcessEnv,
  running: readonly string[],
): Promise<string[]> {
  const given = Object.keys(nodeFlags)
    .map(environmentName)
    .filter((name) => env[name] !== undefined)
  const unused = given.flatMap((name) => {
    if (ownVariable.test(name)) return [`${name} is ignored: the launcher sets this flag itself`]
    return running.length === 0
      ? []
      : [`${name} does not change nodes that run already: ${running.join(', ')}`]
  })
  return [...(await listVariableWarnings(env, nodeFlags)), ...unused]
}

/** Returns the environment of a node: the caller's, with the launcher's defaults, and without the flags that the launcher sets. */
export function nodeEnvironment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const given = Object.entries(env).filter(([name]) => !ownVariable.test(name))
  const shoppers = env['SOUK_TRUSTED_PROXY'] === undefined ? { SOUK_SHOPPERS_PER_ADDRESS: shoppersHere } : {}
  // No balancer asks these nodes whether they are ready.
  return { ...shoppers, SOUK_STOP_DELAY: '0s', ...Object.fromEntries(given) }
}

function rotateLog(place: NodePlace): void {
  try {
    if (statSync(place.logFile).size > logSizeMaxBytes) renameSync(place.logFile, `${place.logFile}.1`)
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw error
  }
}

/** The first one that is late; null when all are ready within the time. Throws Failure at once when a process ends. */
async function lateAfter(timeoutMs: number, places: readonly NodePlace[]): Promise<NodePlace | null> {
  const waiting = [...places]
  // Only one is asked at a time, because the nodes need the processor themselves.
  const areReady = await poll(async () => {
    const ended = waiting.find((place) => livePid(place) === null)
    if (ended !== undefined) throw new Failure(`${ended.name} ended while starting:\n${logTail(ended)}`)
    while (waiting[0] !== undefined && (await isReady(waiting[0]))) waiting.shift()
    return waiting.length === 0 ? true : null
  }, timeoutMs)
  return areReady === true ? null : (waiting[0] ?? null)
}

/** Throws Failure when a node is not ready in time. */
export async function waitReady(timeoutMs: number, ...places: readonly NodePlace[]): Promise<void> {
  const late = await lateAfter(timeoutMs, places)
  if (late !== null)
    throw new Failure(`${late.name} is not ready after ${timeoutMs / 1000} s:\n${logTail(late)}`)
}

/** A node that is ready serves the address of the shop a moment later. Says so when nobody of this cluster does. */
export async function waitShop(directory: string, record: ClusterRecord): Promise<void> {
  const shop = `http://${shopAddress(record)}`
  const names = placesOf(directory, record).map(({ name }) => name)
  const isServed = async (): Promise<true | null> =>
    names.includes((await answeringNode(shop)) ?? '') ? true : null
  if ((await poll(isServed, shopWaitMs)) === null)
    progress(`no node answers at ${shop}: another program has this port; end it, or use the nodes' own URLs`)
}

function logTail(place: NodePlace): string {
  const text = existsSync(place.logFile) ? readFileSync(place.logFile, 'utf8').slice(-logTailBytes) : ''
  const lines = text.trimEnd().split('\n').slice(-logTailLines)
  return [...lines, `see ${place.logFile}`].map((line) => `  ${line}`).join('\n')
}

/** Starts all of them, a few at a time: first those that know the cluster already, then those that join. */
export async function launchAll(
  directory: string,
  record: ClusterRecord,
  places: readonly NodePlace[],
): Promise<void> {
  for (const joins of [false, true]) {
    const group = places.filter((place) => hasData(place) !== joins)
    await mapBounded(group, startsAtOnce, async (place) => {
      await launch(directory, record, place)
      await lateAfter(startSlotMs, [place])
    })
  }
}
