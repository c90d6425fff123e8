/** Measures the nodes and the bucket at the end of a simulated week. */

import { globSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { readCpuMs } from '#bench/cluster.ts'
import { readLines } from '#bench/large/samples.ts'
import { sum } from '#bench/statistics.ts'
import { settle, steadyNode, type Run } from './days.ts'

/** Numbers by name, such as the sizes of files by their paths. */
type Amounts = { [name: string]: number }

/** What {@link measureWeek} returns. */
export type Week = Awaited<ReturnType<typeof measureWeek>>

const restartedNode = 'n2'
const mib = 2 ** 20

/** Returns the size in bytes of each file below a directory. */
function measureFiles(cwd: string): Amounts {
  const entries = globSync('**', { cwd }).flatMap((path) => {
    const stats = statSync(join(cwd, path), { throwIfNoEntry: false })
    return stats?.isFile() === true ? [[path, stats.size] as const] : []
  })
  return Object.fromEntries(entries)
}

/** Returns the rows of each table in a stopped node's databases, and the table's bytes with its indexes. */
function measureTables(directory: string) {
  const rows: Amounts = {}
  const bytes: Amounts = {}
  for (const file of ['shop.db', 'local.db', 'log.db']) {
    using database = new DatabaseSync(join(directory, file), { readOnly: true })
    const sql = `SELECT tbl_name AS name, sum(pgsize) AS size FROM dbstat JOIN sqlite_schema USING (name)
      GROUP BY tbl_name`
    for (const { name, size } of database.prepare(sql).all() as { name: string; size: number }[]) {
      bytes[`${file} ${name}`] = size
      rows[`${file} ${name}`] = Number(database.prepare(`SELECT count(*) AS n FROM "${name}"`).get()?.['n'])
    }
  }
  return { rows, bytes }
}

/** Stops a node, measures its tables, and measures its start. Begins a new count of the bucket's requests. */
async function restart({ cluster, bucket }: Run) {
  const { launcher } = cluster
  await launcher.stop(restartedNode)
  const tables = measureTables(join(launcher.directory, restartedNode))
  // The node gets an access key of its own, which tells its requests from those of the other nodes.
  launcher.env['AWS_ACCESS_KEY_ID'] = restartedNode
  bucket.requestCounts.clear()
  const startedMs = performance.now()
  await launcher.restart(restartedNode)
  const startMs = performance.now() - startedMs
  const startCpuMs = readCpuMs(launcher.pid(restartedNode))
  await cluster.launch('status')
  await settle(cluster)
  const localRows = sum(
    Object.entries(tables.rows).map(([name, count]) => (name.startsWith('local.db') ? count : 0)),
  )
  return {
    tables,
    localRows,
    startMs,
    startCpuMs,
    startRequests: bucket.requestCounts.get(restartedNode) ?? 0,
  }
}

/** Measures the node that never stops and the bucket, and then restarts another node. */
export async function measureWeek(run: Run, fault: string) {
  const { cluster, clocks, bucket } = run
  const pid = cluster.launcher.pid(steadyNode)
  const files = measureFiles(join(cluster.launcher.directory, steadyNode))
  const objects = Map.groupBy(bucket.sizes.keys(), (key) => key.split('/').at(-2) ?? '')
  return {
    fault,
    memoryMib: cluster.privateByNodeMib()[0]!,
    heapMib: (await clocks.measureHeapBytes(pid)) / mib,
    openFiles: readdirSync(`/proc/${pid}/fd`).length,
    threads: readdirSync(`/proc/${pid}/task`).length,
    diskMib: sum(Object.values(files)) / mib,
    requests: sum([...bucket.requestCounts.values()]),
    objects: bucket.sizes.size,
    bucketMib: sum([...bucket.sizes.values()]) / mib,
    files,
    objectsByKind: Object.fromEntries(objects.entries().map(([kind, keys]) => [kind, keys.length])),
    ...(await restart(run)),
  }
}

/** Returns what the nodes and the bucket have counted since the run began. Prints the errors in the logs. */
export async function measureTotals({ cluster: { http, launcher }, bucket }: Run) {
  const { body } = await http.expect(200, launcher.url(steadyNode), '/metrics')
  const readCounter = (name: string): number =>
    Number(new RegExp(`^souk_${name}\\S* (\\d+)`, 'm').exec(body)?.[1])
  const errors = readLines<object>(launcher.directory, '*.log*', '{"level":"error"')
  for (const error of errors) console.error(error)
  return {
    loggedErrors: errors.length,
    fullBackups: bucket.fullBackupCount,
    deletedGuests: readCounter('guests_deleted_total'),
    scrubs: readCounter('scrub_passes_total'),
  }
}
