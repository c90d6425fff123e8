/** The verb `up`: from nothing, or from whatever is there, to a complete cluster. */
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { targetVoterCount } from '../../node/cluster/voters.ts'
import {
  claimDirectory,
  deleteData,
  ensureSecrets,
  newRecord,
  placesOf,
  readRecord,
  resolveDirectory,
  withAsked,
  withMoreNodes,
  writeRecord,
  type ClusterRecord,
  type NodePlace,
} from './directory.ts'
import { Failure } from '../../command/failure.ts'
import { progress } from './progress.ts'
import { clientOf, clusterView } from './http.ts'
import { withLock } from './lock.ts'
import type { Options } from './options.ts'
import { checkPorts } from './ports.ts'
import { killNode, livePid } from './process.ts'
import { launch, launchAll, listIgnoredVariables, readyWaitUpMs, waitReady, waitShop } from './start.ts'
import { clusterStatus } from './status.ts'
import { importFile } from '../../command/upload.ts'
import { poll } from '../../command/wait.ts'
import type { ClusterView } from '../../node/cluster/view.ts'

/** Each change of the voters is an entry or two; the rest of the time is for catching up with the catalog. */
const votersWaitMs = 90_000
/** As many as share the orders of a small cluster; more of them would only wait for each other on one machine. */
const beginnersMax = 3
const sampleCatalog = new URL('../sample-catalog.csv', import.meta.url)

/** Throws Failure when the cluster is not complete in the end; what runs by then goes on running. */
export async function up(options: Options, count: number): Promise<void> {
  // An unreadable directory or record must stop this before anything is made.
  claimDirectory(resolveDirectory(options.data))
  const directory = resolveDirectory(options.data)
  const record = await withLock(directory, () => startAll(directory, options, count))
  const places = placesOf(directory, record)
  await waitReady(readyWaitUpMs, ...places)
  await waitVoters(directory, record)
  await waitShop(directory, record)
  if (record.sample !== 'wanted') return
  await withLock(directory, () => loadSample(directory))
  await waitSameCatalog(places)
}

/** Everybody has what was imported, so that the table that follows shows nobody still catching up. */
async function waitSameCatalog(places: readonly NodePlace[]): Promise<void> {
  await poll(async () => {
    const views = await Promise.all(places.map(clusterView))
    const versions = new Set(views.map((view) => view?.catalog.version ?? -1))
    return versions.size === 1 && !versions.has(-1) ? true : null
  }, readyWaitUpMs)
  await waitReady(readyWaitUpMs, ...places)
}

async function startAll(directory: string, options: Options, count: number): Promise<ClusterRecord> {
  // A cluster that begins anew stays where its users look for it.
  const basePort = options.basePort ?? readRecord(directory)?.basePort ?? null
  if (options.fresh) await deleteCluster(directory)
  const before = withAsked(directory, readRecord(directory) ?? newRecord({ ...options, basePort }), options)
  const record = withMoreNodes(before, Math.max(0, count - before.nodes.length))
  const down = placesOf(directory, record).filter((place) => livePid(place) === null)
  const running = placesOf(directory, record)
    .filter((place) => livePid(place) !== null)
    .map(({ name }) => name)
  for (const warning of await listIgnoredVariables(process.env, running)) progress(warning)
  if (down.length > 0) await checkPorts(directory, record, down)
  ensureSecrets(directory, placesOf(directory, record))
  if (!before.initialised) await begin(directory, before, Math.min(count, beginnersMax))
  const begun = { ...record, initialised: true }
  writeRecord(directory, begun)
  await launchAll(directory, begun, placesOf(directory, begun))
  return begun
}

/** The first nodes begin the cluster together, which needs all of them; the others join one after the other. */
async function begin(directory: string, before: ClusterRecord, count: number): Promise<void> {
  const record = withMoreNodes(before, Math.max(0, count - before.nodes.length))
  const places = placesOf(directory, record)
  writeRecord(directory, record)
  await Promise.all(places.map((place) => launch(directory, record, place)))
  await waitReady(readyWaitUpMs, ...places)
}

async function deleteCluster(directory: string): Promise<void> {
  const record = readRecord(directory)
  if (record !== null) {
    progress(`deleting the cluster in ${directory}`)
    await Promise.all(placesOf(directory, record).map(killNode))
  }
  deleteData(directory)
}

/** Nodes have to agree on this: members that live on gossip hear of the last new voter a moment after the others. */
function beliefs({ term, primary, members }: ClusterView): string {
  const voters = members.filter(({ voter }) => voter).map(({ node }) => node)
  const names = members.map(({ node }) => node)
  return JSON.stringify([term, primary?.node, voters.sort(), names.sort()])
}

/** Every node admitted, as many voters as their number asks for, and a primary. Null when the node knows of all that. */
function lackOf({ members, primary }: ClusterView, places: readonly NodePlace[]): string | null {
  const missing = places.map(({ name }) => name).filter((name) => !members.some(({ node }) => node === name))
  if (missing.length > 0) return `does not know ${missing.join(', ')} yet`
  const voters = members.filter(({ voter }) => voter).length
  const target = targetVoterCount(members.filter(({ eligible }) => eligible).length)
  if (voters < target) return `knows ${voters} of ${target} voters`
  return primary === null ? 'knows no primary' : null
}

/** Waits until every node knows the whole cluster, and all know the same. */
async function waitVoters(directory: string, record: ClusterRecord): Promise<void> {
  const places = placesOf(directory, record)
  let trouble = ''
  const isComplete = async (): Promise<true | null> => {
    const known = new Set<string>()
    // The first trouble ends the look, because the nodes need the processor themselves.
    for (const place of places) {
      const view = await clusterView(place)
      if (view !== null) known.add(beliefs(view))
      const lack = view === null ? 'does not answer' : lackOf(view, places)
      trouble = `${place.name} ${lack ?? 'does not agree with the others'}`
      if (lack !== null || known.size > 1) return null
    }
    return true
  }
  if ((await poll(isComplete, votersWaitMs)) === null)
    throw new Failure(`the cluster is not complete after ${votersWaitMs / 1000} s: ${trouble}`)
}

/** Done once in a cluster's life; the record is read again because another `up` may have done it. */
async function loadSample(directory: string): Promise<void> {
  const record = readRecord(directory)
  if (record?.sample !== 'wanted') return
  if (!existsSync(sampleCatalog)) throw new Failure(`the sample catalog ${sampleCatalog.pathname} is missing`)
  const through = (await clusterStatus(directory, record)).nodes.find(({ state }) => state === 'ready')
  if (through === undefined) throw new Failure('no node is ready to take the sample catalog')
  const file = { path: fileURLToPath(sampleCatalog), type: 'text/csv', isDryRun: false, by: null } as const
  const { created, updated, unchanged, rejected } = await importFile(clientOf(directory, through.place), file)
  if (rejected.length > 0) throw new Failure(`the sample catalog was rejected: ${JSON.stringify(rejected)}`)
  progress(`sample catalog loaded: ${created + updated + unchanged} products`)
  writeRecord(directory, { ...record, sample: 'loaded' })
}
