/** The verbs that look after an existing cluster. Each returns when it is done, or throws Failure. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, rmSync } from 'node:fs'
import {
  hasData,
  placeOf,
  placesOf,
  readRecord,
  resolveDirectory,
  withAsked,
  withMoreNodes,
  writeRecord,
  type ClusterRecord,
  type NodePlace,
} from './directory.ts'
import { Failure, Question } from '../../command/failure.ts'
import { progress } from './progress.ts'
import { withLock } from './lock.ts'
import type { NodeVerb, Options } from './options.ts'
import { clientOf } from './http.ts'
import { checkPorts } from './ports.ts'
import { killNode, livePid, pauseNode, signalNode, waitGone } from './process.ts'
import { launch, readyWaitMs, waitReady, waitShop } from './start.ts'
import { clusterStatus } from './status.ts'
import { viewAt } from '../../command/client.ts'
import type { ClusterClient } from '../../command/client.ts'
import { changeMember, handedOver, isMember, removeMember, retryWhileCopying } from '../../command/members.ts'

/** A clean stop hands over the lease and the users; what takes longer than this hangs. */
const stopWaitMs = 30_000
/** For the other nodes to get the images of a node that leaves, and again for its carts. */
const handedOverWaitMs = 10 * 60_000

type Target = { readonly directory: string; readonly record: ClusterRecord; readonly place: NodePlace }

/** The cluster in DIR. Throws Failure when there is none, or it is another than the one asked for. */
export function openCluster(options: Options): { directory: string; record: ClusterRecord } {
  const directory = resolveDirectory(options.data)
  const record = readRecord(directory)
  if (record === null)
    throw new Failure(`there is no cluster in ${directory}; make one: launch-cluster.sh up`)
  return { directory, record: withAsked(directory, record, options) }
}

/** Out of the cluster for good; a node that is no member any more is fine. */
async function leave(client: ClusterClient, name: string, isConfirmed: boolean): Promise<void> {
  if (await isMember(client, name))
    await retryWhileCopying(() => removeMember(client, name, isConfirmed), handedOverWaitMs)
}

/** The disk of the member, which is down, is being emptied: it may come back under its name. */
async function allowSuccessor(client: ClusterClient, name: string, isConfirmed: boolean): Promise<void> {
  if (await isMember(client, name))
    await retryWhileCopying(
      () => changeMember(client, name, { replaceable: true }, isConfirmed),
      handedOverWaitMs,
    )
}

function openNode(options: Options, name: string): Target {
  const { directory, record } = openCluster(options)
  const place = placesOf(directory, record).find((candidate) => candidate.name === name)
  if (place !== undefined) return { directory, record, place }
  const names = record.nodes.map((index) => `n${index}`).join(' ')
  throw new Failure(`there is no node ${name} in ${directory}; it has ${names}`)
}

export async function runNodeVerb(options: Options, verb: NodeVerb, name: string): Promise<void> {
  const target = openNode(options, name)
  const { directory, place } = target
  switch (verb) {
    case 'start':
      await withLock(directory, () => start(target))
      return waitServing(target)
    case 'resume':
      if (!signalNode(place, 'SIGCONT')) throw new Failure(`${name} is not running; use start`)
      return waitServing(target)
    case 'stop':
      await stop(place)
      return waitShopTakeover(target)
    case 'kill':
      await killNode(place)
      return waitShopTakeover(target)
    case 'pause':
      return pauseNode(place)
    case 'wipe':
      return withLock(directory, () => wipe(options, target))
    case 'remove':
      return remove(options, target)
    case 'logs':
      return showLog(place, options)
    default: {
      const never: never = verb
      return never
    }
  }
}

async function waitServing({ directory, record, place }: Target): Promise<void> {
  await waitReady(readyWaitMs, place)
  await waitShop(directory, record)
}

/** Only Linux lets all nodes listen at the shop's address. Elsewhere the next node needs a moment to take it over. */
async function waitShopTakeover({ directory, record }: Target): Promise<void> {
  if (process.platform === 'linux') return
  const { nodes } = await clusterStatus(directory, record)
  if (nodes.some(({ state }) => state === 'ready')) await waitShop(directory, record)
}

async function start({ directory, record, place }: Target): Promise<void> {
  if (livePid(place) === null) await checkPorts(directory, record, [place])
  await launch(directory, record, place)
}

/**
 * SIGTERM, and SIGCONT so that a paused node hears it. One that does not end in time is killed, because
 * an operator who stops a node wants it gone; a kill loses nothing, but is reported.
 */
async function stop(place: NodePlace): Promise<void> {
  if (signalNode(place, 'SIGTERM')) {
    signalNode(place, 'SIGCONT')
    if (!(await waitGone(place, stopWaitMs))) {
      await killNode(place)
      throw new Failure(`${place.name} did not stop within ${stopWaitMs / 1000} s and was killed`)
    }
    progress(`${place.name} stopped`)
    // Without the pid file the node counts as stopped; with it, as dead. Somebody may have started it again.
    if (livePid(place) === null) rmSync(place.pidFile, { force: true })
  }
}

/**
 * Where the other voters are a majority, its successor takes its place by itself. Where they are not, it leaves the
 * cluster first: after it nobody could agree to anything, not even to its successor.
 */
async function wipe(options: Options, { directory, record, place }: Target): Promise<void> {
  const { view, nodes } = await clusterStatus(directory, record)
  const voters = view?.members.filter(({ voter }) => voter).map(({ node }): string => node) ?? []
  const left = nodes.filter(
    (node) => node.state === 'ready' && node.place.name !== place.name && voters.includes(node.place.name),
  )
  // When nobody answers, nobody knows who votes.
  const isVoter = view === null ? hasData(place) : voters.includes(place.name)
  const isNeeded = isVoter && left.length <= voters.length / 2
  if (isNeeded) {
    const [through] = left
    if (through !== undefined) await leave(clientOf(directory, through.place), place.name, options.yes)
    else if (!options.yes)
      throw new Question(
        `no other voter is ready: catalog, orders and accounts may be lost with the disk of ${place.name}; ` +
          'repeat it with --yes if you want that, and begin anew with up --fresh',
      )
  }
  await killNode(place)
  const witness = nodes.find((node) => node.state === 'ready' && node.place.name !== place.name)
  if (witness !== undefined && !isNeeded)
    await allowSuccessor(clientOf(directory, witness.place), place.name, options.yes)
  rmSync(place.directory, { recursive: true, force: true })
  mkdirSync(place.directory, { mode: 0o700 })
}

/** Throws Failure when a node hangs; the others are stopped nevertheless. */
export async function down(options: Options): Promise<void> {
  const { directory, record } = openCluster(options)
  const ends = await withLock(directory, () => Promise.allSettled(placesOf(directory, record).map(stop)))
  const failures = ends.flatMap((end) =>
    end.status === 'rejected' ? [String((end.reason as Error).message)] : [],
  )
  if (failures.length > 0) throw new Failure(failures.join('\n  '))
}

export async function add(options: Options): Promise<void> {
  const directory = openCluster(options).directory
  const target = await withLock(directory, async () => {
    const { record: before } = openCluster(options)
    if (!placesOf(directory, before).some((other) => livePid(other) !== null)) {
      throw new Failure('no node is running that a new one could join; use up first')
    }
    const record = withMoreNodes(before, 1)
    const added = placeOf(directory, record, before.nextIndex)
    await checkPorts(directory, record, [added])
    writeRecord(directory, record)
    await launch(directory, record, added)
    return { directory, record, place: added }
  })
  await waitServing(target)
}

/** Out of the cluster first, so that nobody counts on it any more, then off the disk. */
async function remove(options: Options, { directory, record, place }: Target): Promise<void> {
  if (record.nodes.length === 1) throw new Failure(`${place.name} is the only node; use down, or up --fresh`)
  const ready = (await clusterStatus(directory, record)).nodes.filter(({ state }) => state === 'ready')
  const through = ready.find((node) => node.place.index !== place.index)
  if (through === undefined)
    throw new Failure(`no other node is ready to take ${place.name} out of the cluster`)
  const responds = (await viewAt(place.url)) !== null
  await leave(clientOf(directory, through.place), place.name, options.yes)
  // Data that only the disk of a removed node has would go with its directory.
  if (responds && !(await handedOver(place.url, handedOverWaitMs)))
    throw new Failure(
      `${place.name} left the cluster, but still has carts to hand over; repeat this later, or kill it first to give them up`,
    )
  await withLock(directory, async () => {
    await stop(place)
    for (const path of [place.directory, place.logFile, `${place.logFile}.1`, place.pidFile]) {
      rmSync(path, { recursive: true, force: true })
    }
    const now = openCluster(options).record
    writeRecord(directory, { ...now, nodes: now.nodes.filter((index) => index !== place.index) })
  })
}

/** The log to standard output; with --json that belongs to the JSON, so it goes to standard error. */
async function showLog(place: NodePlace, options: Options): Promise<void> {
  if (!existsSync(place.logFile)) throw new Failure(`${place.name} has no log yet`)
  const follow = options.follow ? ['-F'] : []
  const output = options.json ? 2 : 1
  const child = spawn('tail', ['-n', '+1', ...follow, '--', place.logFile], { stdio: ['ignore', output, 2] })
  const [code] = (await once(child, 'exit')) as [number | null]
  if (code !== 0 && code !== null) throw new Failure(`can't read ${place.logFile}`)
}
