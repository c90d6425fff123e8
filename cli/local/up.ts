import { statSync } from 'node:fs'
import { join } from 'node:path'
import { CliError } from '#cli/errors.ts'
import type { ClusterView } from '#node/ops/monitoring/status.ts'
import { targetVoterCount } from '#server/local.ts'
import { seePage } from '#util/pages.ts'
import { getCaller, progress } from './caller.ts'
import { retire } from './commands.ts'
import {
  checkCurrency,
  claimDirectory,
  deleteData,
  ensureSecrets,
  getClusterFiles,
  newRecord,
  listNodes,
  readRecord,
  resolveDirectory,
  applyOptions,
  withMoreNodes,
  writeRecord,
  type ClusterRecord,
  type LocalNode,
} from './directory.ts'
import { createClient, fetchClusterView, isRemoved } from './http.ts'
import { withLock } from './lock.ts'
import { formatCommand, type Options } from './options.ts'
import { waitForNodes } from './patience.ts'
import { checkPorts } from './ports.ts'
import { killNode, livePid } from './process.ts'
import { checkBackup, restoreCluster } from './restore.ts'
import { addSampleCollections } from './sample/collections.ts'
import { addSampleLanguage } from './sample/language.ts'
import { markSampleProducts, markSampleSettings } from './sample/marks.ts'
import { addSampleCheckout, importSampleCatalog } from './sample/shop.ts'
import { launch, launchAll, listIgnoredVariables, readyWaitUpMs, waitReady, waitShop } from './start.ts'
import { clusterStatus } from './status.ts'

/** For how long the nodes may be idle without agreeing on the members, the voters and the primary. */
const votersWaitMs = 90_000
/** Nodes that bootstrap the cluster together. The remaining nodes join afterwards. */
const bootstrapNodesMax = 3
/** The number of nodes of a new cluster, unless `up` is given a number. */
const countDefault = 3

/**
 * Creates or completes a cluster of at least `count` nodes. Without `count`, an existing cluster gets no
 * further node.
 * @throws CliError if it stays incomplete; started nodes keep running.
 */
export async function up(options: Options, count: number | null): Promise<void> {
  checkFiles(options)
  // Validates the directory and cluster.json before creating anything.
  claimDirectory(resolveDirectory(options.data))
  const directory = resolveDirectory(options.data)
  const record = await startReady(directory, options, count)
  const nodes = listNodes(directory, record)
  const members = await waitVoters(options, directory, nodes)
  for (const node of nodes.filter((one) => !members.includes(one))) {
    await retire(directory, node)
    progress(`${node.name} was removed from the cluster, so it stays off; you can delete ${node.directory}`)
  }
  // Add new nodes if too few are left without the removed ones.
  if (members.length < (count ?? 0))
    return up({ ...options, fresh: false, backup: null, extensions: undefined }, count)
  await waitShop(directory, record)
  if (!isSamplePending(record)) return
  await withLock(directory, () => loadSample(directory))
  await waitSameCatalog(members)
}

/**
 * Checks the files that the options name, before `--fresh` deletes anything, and before an option is saved.
 * @throws CliError
 */
function checkFiles({ extensions = [], backup }: Options): void {
  for (const file of extensions)
    if (!statSync(file, { throwIfNoEntry: false })?.isFile())
      throw new CliError(`--extension: there is no file ${file}; nothing was changed`)
  if (
    backup !== null &&
    !backup.source.startsWith('s3:') &&
    !statSync(backup.source, { throwIfNoEntry: false })
  )
    throw new CliError(`there is no backup at ${backup.source}; nothing was changed`)
}

/**
 * Starts all nodes, and waits until they are ready. If that fails, cluster.json gets its previous extensions
 * back. An extension that does not load would otherwise fail every later `up` too.
 */
async function startReady(directory: string, options: Options, count: number | null): Promise<ClusterRecord> {
  const previous = options.fresh ? undefined : readRecord(directory)?.extensions
  try {
    const record = await withLock(directory, () => startAll(directory, options, count))
    await waitReady(readyWaitUpMs, ...listNodes(directory, record))
    return record
  } catch (error) {
    // An empty `--extension=` stays saved, because it is the way to get rid of a broken extension.
    if (options.extensions?.length) {
      await withLock(directory, async () => {
        const record = readRecord(directory)
        if (record !== null) writeRecord(directory, { ...record, extensions: previous })
      })
      progress('--extension was not saved, because the start has failed')
    }
    throw error
  }
}

/** Waits until all nodes have the imported catalog, so that the status table shows no node catching up. */
async function waitSameCatalog(nodes: readonly LocalNode[]): Promise<void> {
  const agree = async (): Promise<boolean> => {
    const views = await Promise.all(nodes.map(fetchClusterView))
    const versions = new Set(views.map((view) => view?.catalog.version ?? -1))
    return versions.size === 1 && !versions.has(-1)
  }
  await waitForNodes(nodes, { idleMs: readyWaitUpMs }, agree, () => 'all nodes to get the sample catalog')
  await waitReady(readyWaitUpMs, ...nodes)
}

async function startAll(directory: string, options: Options, given: number | null): Promise<ClusterRecord> {
  // Read the stored base port before `--fresh` deletes cluster.json, so that the new cluster uses the same
  // ports.
  const basePort = options.basePort ?? readRecord(directory)?.basePort ?? null
  const { backup, fresh } = options
  if (fresh && backup !== null) checkBackup(options, backup)
  // A restored shop keeps its secrets, on which the links in its emails and its sessions depend.
  if (fresh) await deleteCluster(directory, { keepsSecrets: backup?.isCopy === false })
  const count = given ?? readRecord(directory)?.nodes.length ?? countDefault
  if (backup !== null) await restoreCluster(directory, { ...options, basePort }, backup)
  const stored = readRecord(directory) ?? newRecord({ ...options, basePort })
  checkCurrency(directory, stored.currency, options.currency)
  const { extensions } = options
  const before = { ...applyOptions(directory, stored, options), ...(extensions && { extensions }) }
  const record = withMoreNodes(before, Math.max(0, count - before.nodes.length))
  const nodes = listNodes(directory, record)
  const down = nodes.filter((node) => livePid(node) === null)
  const running = nodes.filter((node) => !down.includes(node)).map(({ name }) => name)
  for (const warning of listIgnoredVariables(process.env, running)) progress(warning)
  if (extensions !== undefined && running.length > 0)
    progress(`--extension takes effect when these nodes start again: ${running.join(', ')}`)
  if (down.length > 0) await checkPorts(directory, record, down)
  ensureSecrets(directory, nodes)
  if (!before.initialised) await bootstrap(directory, before, Math.min(count, bootstrapNodesMax))
  const initialized = { ...record, initialised: true }
  writeRecord(directory, initialized)
  await launchAll(directory, initialized, nodes)
  return initialized
}

/**
 * Starts the first nodes of a new cluster together, because the cluster forms only when all of them are
 * running.
 */
async function bootstrap(directory: string, before: ClusterRecord, count: number): Promise<void> {
  const record = withMoreNodes(before, Math.max(0, count - before.nodes.length))
  const nodes = listNodes(directory, record)
  progress(
    `creating a shop in ${record.currency}; its currency can't be changed later ` +
      '(for another, start over with up --fresh --currency CODE)',
  )
  writeRecord(directory, record)
  await Promise.all(nodes.map((node) => launch(directory, record, node)))
  await waitReady(readyWaitUpMs, ...nodes)
}

async function deleteCluster(directory: string, options: { readonly keepsSecrets: boolean }): Promise<void> {
  const record = readRecord(directory)
  if (record !== null) {
    progress(`deleting the cluster in ${directory}`)
    await Promise.all(listNodes(directory, record).map(killNode))
  }
  deleteData(directory, options)
}

/** Serializes the term, primary, voters and members, on which all nodes must converge. */
function toMembershipKey({ term, primary, members }: ClusterView): string {
  const voters = members.filter(({ voter }) => voter).map(({ node }) => node)
  const names = members.map((member) => member.node)
  return JSON.stringify([term, primary?.node, voters.sort(), names.sort()])
}

/**
 * Describes what a node's view of the cluster still lacks: members, voters or a primary. Returns null if it
 * is complete.
 */
function describeMissing({ members, primary }: ClusterView, nodes: readonly LocalNode[]): string | null {
  const missing = nodes.map((node) => node.name).filter((name) => !members.some(({ node }) => node === name))
  if (missing.length > 0) return `does not know ${missing.join(', ')} yet`
  const voters = members.filter(({ voter }) => voter).length
  const target = targetVoterCount(members.filter(({ eligible }) => eligible).length)
  if (voters < target) return `knows ${voters} of ${target} voters`
  return primary === null ? 'knows no primary' : null
}

/**
 * Waits until all members have the same complete view of the cluster, and returns them. These are the `nodes`
 * without those that were removed from the cluster.
 * @throws CliError on timeout, or at once if the shop is on hold
 */
async function waitVoters(
  options: Options,
  directory: string,
  nodes: readonly LocalNode[],
): Promise<LocalNode[]> {
  let members: LocalNode[] = []
  let problem = ''
  const isComplete = async (): Promise<boolean> => {
    const known = new Set<string>()
    // Ask in every round, because a node that was removed while it was down learns that only from its peers.
    const removed = await Promise.all(nodes.map(isRemoved))
    members = nodes.filter((_, index) => !removed[index])
    if (members.length === 0) throw new CliError('all nodes were removed from the cluster')
    await refuseHold(options, directory, members)
    // Query the nodes one at a time and stop at the first incomplete or differing view, to leave the CPU to
    // the nodes.
    for (const node of members) {
      const view = await fetchClusterView(node)
      if (view !== null) known.add(toMembershipKey(view))
      const lack = view === null ? 'does not respond' : describeMissing(view, members)
      problem = `${node.name} ${lack ?? 'does not agree with the others'}`
      if (lack !== null || known.size > 1) return false
    }
    return true
  }
  const describe = (): string => `the cluster to be complete: ${problem}`
  const { isDone, waitedSeconds } = await waitForNodes(nodes, { idleMs: votersWaitMs }, isComplete, describe)
  if (!isDone) throw new CliError(`the cluster is not complete after ${waitedSeconds} s: ${problem}`)
  return members
}

/** Throws a CliError with the next steps if every node reports that the shop is on hold. */
async function refuseHold(options: Options, directory: string, nodes: readonly LocalNode[]): Promise<void> {
  for (const node of nodes)
    if ((await fetchClusterView(node))?.condition.troubles[0]?.kind !== 'on-hold') return
  const flags = `--data ${join(directory, nodes[0]!.name)} --secret-file ${getClusterFiles(directory).secret}`
  throw new CliError(
    'the shop is on hold, because its data may be an old copy, or was last used on another machine. To end ' +
      `the hold, run ${formatCommand(options, 'down')}, and then ${getCaller().souk} recover ${flags}, ` +
      `which explains the choices. ${seePage('troubles/on-hold')}`,
  )
}

function isSamplePending({ sample }: ClusterRecord): boolean {
  return sample === 'wanted' || sample === 'imported'
}

/** Loads the sample shop once. Reads cluster.json again, because a concurrent `up` may have loaded it. */
async function loadSample(directory: string): Promise<void> {
  const record = readRecord(directory)
  if (record === null || !isSamplePending(record)) return
  const through = (await clusterStatus(directory, record)).nodes.find((node) => node.state === 'ready')
  if (through === undefined) throw new CliError('no node is ready to import the sample catalog')
  const client = createClient(directory, through.local)
  if (record.sample === 'wanted') {
    await importSampleCatalog(client, record.currency)
    await markSampleProducts(client)
  }
  writeRecord(directory, { ...record, sample: 'imported' })
  await addSampleCheckout(client)
  await addSampleCollections(client)
  await markSampleSettings(client)
  await addSampleLanguage(client)
  writeRecord(directory, { ...record, sample: 'loaded' })
}
