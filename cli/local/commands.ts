/** The launcher's commands for an existing cluster. Each throws CliError on failure. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, rmSync } from 'node:fs'
import type { ClusterClient } from '#cli/client.ts'
import { CliError, ConfirmationRequiredError } from '#cli/errors.ts'
import { updateMember, waitForHandOff, isMember, removeMember, retryWhileReplicating } from '#cli/members.ts'
import { minuteMs } from '#util/durations.ts'
import { progress } from './caller.ts'
import {
  hasData,
  getNode,
  listNodes,
  readRecord,
  resolveDirectory,
  applyOptions,
  checkCurrency,
  withMoreNodes,
  writeRecord,
  type ClusterRecord,
  type LocalNode,
} from './directory.ts'
import { createClient, isRemoved } from './http.ts'
import { withLock } from './lock.ts'
import { formatCommand, type NodeCommand, type Options } from './options.ts'
import { waitForNodes, type Patience } from './patience.ts'
import { checkPorts } from './ports.ts'
import { isRunning, killNode, livePid, pauseNode, signalNode } from './process.ts'
import { launch, readyWaitMs, waitReady, waitShop } from './start.ts'
import { clusterStatus } from './status.ts'

/**
 * How long a node may take to shut down gracefully, including handing over its roles, before it is killed as
 * hung.
 */
const stopPatience: Patience = { idleMs: 30_000, totalMs: 2 * minuteMs }
/** Timeout for replicating a leaving node's images, and again for handing off its carts. */
const handOffWaitMs = 10 * 60_000
/** How long to wait for an election, which normally takes less than a second. */
const electionPatience: Patience = { idleMs: 10_000, totalMs: 2 * minuteMs }

type Target = { readonly directory: string; readonly record: ClusterRecord; readonly local: LocalNode }

/**
 * Loads the cluster in the data directory.
 * @throws CliError if there is none, or it conflicts with the options.
 */
export function openCluster(options: Options): { directory: string; record: ClusterRecord } {
  const directory = resolveDirectory(options.data)
  const record = readRecord(directory)
  if (record === null)
    throw new CliError(`there is no cluster in ${directory}; create one with ${formatCommand(options, 'up')}`)
  checkCurrency(directory, record.currency, options.currency)
  return { directory, record: applyOptions(directory, record, options) }
}

/** Removes a member permanently. Does nothing if it is not a member. */
async function leave(client: ClusterClient, name: string, isConfirmed: boolean): Promise<void> {
  if (await isMember(client, name))
    await retryWhileReplicating(() => removeMember(client, name, isConfirmed), handOffWaitMs)
}

function openNode(options: Options, name: string): Target {
  const { directory, record } = openCluster(options)
  const local = listNodes(directory, record).find((node) => node.name === name)
  if (local !== undefined) return { directory, record, local }
  const names = record.nodes.map((index) => `n${index}`).join(' ')
  throw new CliError(`there is no node ${name} in ${directory}; it has ${names}`)
}

/**
 * Returns the name of the primary, and waits for it during an election.
 * @throws CliError if there is none.
 */
async function findPrimary(options: Options): Promise<string> {
  const { directory, record } = openCluster(options)
  let primary = null as string | null
  const isElected = async (): Promise<boolean> => {
    const status = await clusterStatus(directory, record)
    primary = status.primary
    return primary !== null || status.nodes.every(({ pid }) => pid === null)
  }
  const running = listNodes(directory, record).filter(isRunning)
  await waitForNodes(running, electionPatience, isElected, () => 'the election of a primary')
  if (primary === null)
    throw new CliError(`there is no primary; start the nodes with ${formatCommand(options, 'up')}`)
  return primary
}

/** Runs a command that acts on one node. `selector` is the node's name, or `primary`. */
export async function runNodeCommand(
  options: Options,
  command: NodeCommand,
  selector: string,
): Promise<void> {
  const name = selector === 'primary' ? await findPrimary(options) : selector
  const target = openNode(options, name)
  const { directory, local } = target
  switch (command) {
    case 'start':
      await withLock(directory, () => start(target))
      return waitServing(target)
    case 'resume':
      if (!signalNode(local, 'SIGCONT')) throw new CliError(`${name} is not running; use start`)
      return waitServing(target)
    case 'stop':
      if (livePid(local) === null) progress(`${name} is not running, so nothing was stopped`)
      await stop(local)
      return waitShopTakeover(target)
    case 'kill':
      await kill(options, local, selector === 'primary' ? `the primary, ${name}` : name)
      return waitShopTakeover(target)
    case 'pause':
      return pauseNode(local)
    case 'wipe':
      return withLock(directory, () => wipe(options, target))
    case 'remove':
      return remove(options, target)
    case 'logs':
      return showLog(local, options)
  }
}

async function waitServing({ directory, record, local }: Target): Promise<void> {
  await waitReady(readyWaitMs, local)
  if (await isRemoved(local))
    throw new CliError(`${local.name} was removed from the cluster; delete it with remove ${local.name}`)
  await waitShop(directory, record)
}

/**
 * Waits until a remaining node serves the shop's port after a node has stopped. That is unnecessary on Linux,
 * where all nodes listen on it at once (SO_REUSEPORT).
 */
async function waitShopTakeover({ directory, record }: Target): Promise<void> {
  if (process.platform === 'linux') return
  const { nodes } = await clusterStatus(directory, record)
  if (nodes.some(({ state }) => state === 'ready')) await waitShop(directory, record)
}

async function start({ directory, record, local }: Target): Promise<void> {
  if (livePid(local) === null) await checkPorts(directory, record, [local])
  await launch(directory, record, local)
}

async function kill(options: Options, local: LocalNode, description: string): Promise<void> {
  const pid = livePid(local)
  if (pid === null) return progress(`${local.name} is not running, so nothing was killed`)
  await killNode(local)
  const start = formatCommand(options, `start ${local.name}`)
  progress(`killed ${description} (pid ${pid}); restart it with ${start}`)
}

/**
 * Sends SIGTERM, then SIGCONT in case the node is paused. On timeout, kills the node (which loses no data)
 * and throws.
 */
async function stop(local: LocalNode): Promise<void> {
  if (signalNode(local, 'SIGTERM')) {
    signalNode(local, 'SIGCONT')
    const hasExited = (): boolean => livePid(local) === null
    const { isDone, waitedSeconds } = await waitForNodes(
      [local],
      stopPatience,
      hasExited,
      () => `${local.name} to stop`,
    )
    if (!isDone) {
      await killNode(local)
      throw new CliError(`${local.name} did not stop within ${waitedSeconds} s and was killed`)
    }
    progress(`${local.name} stopped`)
    // Delete the pid file, so that the node shows as stopped and not as crashed. Keep the file if another
    // launcher has restarted the node meanwhile.
    if (livePid(local) === null) rmSync(local.pidFile, { force: true })
  }
}

/**
 * Kills a node and empties its data directory, to simulate a lost disk.
 *
 * If the cluster has a quorum without this node, it is told that an empty node may replace the member. If the
 * quorum needs this node, the member is instead removed from the cluster before it is killed, while its vote
 * can still commit the removal.
 */
async function wipe(options: Options, { directory, record, local }: Target): Promise<void> {
  const { view, nodes } = await clusterStatus(directory, record)
  const voters = view?.members.filter(({ voter }) => voter).map(({ node }): string => node) ?? []
  const left = nodes.filter(
    (node) => node.state === 'ready' && node.local.name !== local.name && voters.includes(node.local.name),
  )
  // If no node responds, the voters are unknown, so assume that a node with data is a voter.
  const isVoter = view === null ? hasData(local) : voters.includes(local.name)
  const isNeeded = isVoter && left.length <= voters.length / 2
  if (isNeeded) {
    const [through] = left
    if (through !== undefined) await leave(createClient(directory, through.local), local.name, options.yes)
    else if (!options.yes)
      throw new ConfirmationRequiredError(
        `no other voter is ready: catalog, orders and accounts may be lost with the disk of ${local.name}; ` +
          'pass --yes to confirm, then start over with up --fresh',
      )
  }
  await killNode(local)
  const witness = nodes.find((node) => node.state === 'ready' && node.local.name !== local.name)
  if (witness !== undefined && !isNeeded) {
    const client = createClient(directory, witness.local)
    const allowReplacement = () => updateMember(client, local.name, { replaceable: true }, options.yes)
    if (await isMember(client, local.name)) await retryWhileReplicating(allowReplacement, handOffWaitMs)
  }
  rmSync(local.directory, { recursive: true, force: true })
  mkdirSync(local.directory, { mode: 0o700 })
}

/**
 * Stops all nodes.
 * @throws CliError if a node hangs, after stopping the others.
 */
export async function down(options: Options): Promise<void> {
  const { directory, record } = openCluster(options)
  const ends = await withLock(directory, () => Promise.allSettled(listNodes(directory, record).map(stop)))
  const failures = ends.flatMap((end) =>
    end.status === 'rejected' ? [String((end.reason as Error).message)] : [],
  )
  if (failures.length > 0) throw new CliError(failures.join('\n  '))
}

/** Adds one node to a running cluster and waits until it is ready. */
export async function add(options: Options): Promise<void> {
  const { directory } = openCluster(options)
  const target = await withLock(directory, async () => {
    const { record: before } = openCluster(options)
    if (!listNodes(directory, before).some((other) => livePid(other) !== null)) {
      throw new CliError('no node is running that a new one could join; use up first')
    }
    const record = withMoreNodes(before, 1)
    const added = getNode(directory, record, before.nextIndex)
    await checkPorts(directory, record, [added])
    writeRecord(directory, record)
    await launch(directory, record, added)
    return { directory, record, local: added }
  })
  await waitServing(target)
}

/**
 * Removes a node from the cluster, waits until other members have its carts, and only then deletes its files.
 */
async function remove(options: Options, { directory, record, local }: Target): Promise<void> {
  if (record.nodes.length === 1) throw new CliError(`${local.name} is the only node; use down, or up --fresh`)
  const ready = (await clusterStatus(directory, record)).nodes.filter(({ state }) => state === 'ready')
  const through = ready.find((node) => node.local.index !== local.index)
  if (through === undefined)
    throw new CliError(`no other node is ready to remove ${local.name} from the cluster`)
  await leave(createClient(directory, through.local), local.name, options.yes)
  await retire(directory, local)
  for (const path of [local.directory, local.logFile, `${local.logFile}.1`, local.pidFile])
    rmSync(path, { recursive: true, force: true })
}

/**
 * Stops a node that has left the cluster, and takes it out of cluster.json. Its files stay.
 * @throws CliError if the node does not hand off its carts in time.
 */
export async function retire(directory: string, local: LocalNode): Promise<void> {
  // Wait until the node has handed its carts to other members, because its directory may hold their only
  // copy.
  if (isRunning(local) && !(await waitForHandOff(local.url, handOffWaitMs)))
    throw new CliError(
      `${local.name} left the cluster, but still has carts to hand off; ` +
        'retry later, or kill it first to discard them',
    )
  await withLock(directory, async () => {
    await stop(local)
    const now = readRecord(directory)!
    writeRecord(directory, { ...now, nodes: now.nodes.filter((index) => index !== local.index) })
  })
}

/** Prints the node's log to stdout, or to stderr with `--json`. */
async function showLog(local: LocalNode, options: Options): Promise<void> {
  if (!existsSync(local.logFile)) throw new CliError(`${local.name} has no log yet`)
  const follow = options.follow ? ['-F'] : []
  const output = options.json ? 2 : 1
  const child = spawn('tail', ['-n', '+1', ...follow, '--', local.logFile], { stdio: ['ignore', output, 2] })
  const [code] = (await once(child, 'exit')) as [number | null]
  if (code !== 0 && code !== null) throw new CliError(`can't read ${local.logFile}`)
}
