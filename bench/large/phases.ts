/** What is done to the large shop while shoppers buy. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '#bench/cluster.ts'
import { cycle } from '#bench/shop.ts'
import { formatOrderNumber } from '#node/shop/orders/order-number.ts'
import { dayMs } from '#util/durations.ts'
import type { BuiltShop } from './build.ts'
import { measureReports, type ReportFigures } from './reports.ts'
import { createIntent } from './rows.ts'
import { readLines, type ProbeSample } from './samples.ts'
import type { Shoppers } from './shoppers.ts'
import type { Staff } from './staff.ts'

/** The figures that single phases measure. */
export type Figures = Partial<ReportFigures> & {
  guestsPerSecond?: number
  cartsPerSecond?: number
  removedSeconds?: number
  restartSeconds?: number
  mainCpuPercent?: number
  cpuPercent?: number
}

/** What a phase works with. Work that would go on for minutes in the same way is observed for `limitMs`. */
export type Run = {
  readonly cluster: Cluster
  readonly built: BuiltShop
  readonly shoppers: Shoppers
  readonly staff: Staff
  readonly probes: string
  readonly limitMs: number
  readonly figures: Figures
}

/** A row of the report. `run` resolves to false if its work was cut off at the limit. */
export type Phase = {
  readonly askedElections?: number
  /** An earlier phase, without which this one can't run. */
  readonly needs?: string
  readonly run: (run: Run) => Promise<boolean>
}

const pollMs = 250
/** The timeout of work that must complete. */
const timeoutMs = 1_200_000
/** A backup sends nothing until it has a whole snapshot, so it gets this multiple of the limit. */
const backupLimitFactor = 4
/** The number of an early order of a guest, who placed no other. */
const oldOrder = 7

/** Polls until `isDone`. Returns false if `limitMs` passes first. */
async function observe(limitMs: number, isDone: () => Promise<boolean>): Promise<boolean> {
  for (const endMs = performance.now() + limitMs; performance.now() < endMs; await sleep(pollMs))
    if (await isDone()) return true
  return false
}

/**
 * Polls until `isDone`, and prints the polls that fail.
 * @throws If that takes longer than `timeoutMs`.
 */
async function complete(what: string, isDone: () => Promise<boolean>): Promise<void> {
  const poll = () =>
    isDone().catch((error: unknown) => {
      console.error(`while waiting until ${what}: ${String(error)}`)
      return false
    })
  if (!(await observe(timeoutMs, poll))) throw new Error(`timed out waiting until ${what}`)
}

/** Returns whether every node knows these members, and has handed off its carts. */
async function isSettled(cluster: Cluster, memberCount: number): Promise<boolean> {
  return (await cluster.views()).every(({ members, settled }) => members.length === memberCount && settled)
}

/**
 * Polls a count until it reaches `target`, or returns false after `limitMs`. After each poll, it records the
 * growth per second, from when the count first grew if that was observed.
 */
async function observeRate(
  limitMs: number,
  target: number,
  read: () => Promise<number>,
  record: (perSecond: number) => void,
): Promise<boolean> {
  const first = { count: await read(), atMs: performance.now() }
  // In a small shop, the work may be done before the first poll.
  if (first.count >= target) return true
  return await observe(limitMs, async () => {
    const count = await read()
    if (count === first.count) first.atMs = performance.now()
    record(count === first.count ? 0 : (1_000 * (count - first.count)) / (performance.now() - first.atMs))
    return count >= target
  })
}

async function readMetric({ http }: Cluster, url: string, name: string): Promise<number> {
  const { body } = await http.expect(200, url, '/metrics')
  return Number(new RegExp(`^souk_${name}(?:{.*})? (.+)$`, 'm').exec(body)?.[1])
}

async function findSecondary(cluster: Cluster): Promise<{ node: string; url: string }> {
  const [view] = await cluster.views()
  const found = view?.members.find(({ voter, primary }) => voter && !primary)
  if (found === undefined) throw new Error('the cluster has no other voter than the primary')
  return found
}

async function expireGuests({ cluster, built, limitMs, figures }: Run): Promise<boolean> {
  const read = () => readMetric(cluster, cycle(cluster.urls, 2), 'guests_deleted_total')
  return await observeRate(
    limitMs / 2,
    built.size.expiredGuests,
    read,
    (rate) => (figures.guestsPerSecond = rate),
  )
}

async function openPages({ staff, built: { size, nowMs } }: Run): Promise<boolean> {
  const { id, user } = createIntent(oldOrder, size, nowMs)
  const pages = [
    'orders products products?q=amber products?sort=price products/product-1 new',
    'history import search?q=amber',
    `orders/${id} shop pages synonyms keys webhooks erasures`,
  ].flatMap((names) => names.split(' ').map((name) => `/admin/${name}`))
  const api = ['events', 'orders', 'products', 'history', `carts/${user}`].map((name) => `/api/admin/${name}`)
  const others = ['/admin', '/cluster', '/metrics', '/sitemap.xml', '/sitemap.xml?page=1', '/?q=ambr', '/']
  await staff.openAll([...pages, ...api, ...others])
  return true
}

async function filterOrders({ staff, built: { size, nowMs } }: Run): Promise<boolean> {
  const toDate = (days: number): string => new Date(nowMs - days * dayMs).toISOString().slice(0, 10)
  const filters = Object.entries({
    status: ['placed', 'paid', 'shipped', 'cancelled', 'refunded', 'refused'],
    payment: ['paid', 'refund-due', 'refunded'],
    open: ['any', 'unpaid', 'paid'],
    q: ['amber', 'nowhere'],
    user: [createIntent(oldOrder + 1, size, nowMs).user],
    from: [toDate(200)],
    to: [toDate(100)],
    sort: ['oldest'],
  }).map(([name, values]) => values.map((value) => `${name}=${value}`))
  const pairs = filters.flatMap((ones, position) =>
    ones.flatMap((one) => ['', ...filters.slice(position + 1).flat()].map((other) => `${one}&${other}`)),
  )
  await staff.openAll(pairs.map((pair) => `/admin/orders?${pair}`))
  return true
}

async function searchOrders({ staff, built: { size, nowMs } }: Run): Promise<boolean> {
  const { id, contact } = createIntent(oldOrder, size, nowMs)
  const paths = [contact.name, contact.email, formatOrderNumber(oldOrder + 1)].flatMap((q) =>
    ['search', 'orders'].map((page) => `/admin/${page}?q=${encodeURIComponent(q)}`),
  )
  await staff.openAll(paths, id)
  return true
}

async function openCustomers({ staff, built: { size, nowMs } }: Run): Promise<boolean> {
  const { id, contact } = createIntent(oldOrder, size, nowMs)
  const search = (q: string): string => `/admin/customers?q=${encodeURIComponent(q)}`
  await staff.openAll([
    '/admin/customers',
    search('nowhere'),
    `/admin/customers/${id}`,
    '/admin/audit-log?q=nowhere',
  ])
  await staff.openAll([search(contact.name), search(contact.email)], `/admin/customers/${id}`)
  return true
}

async function exportAll({ staff, limitMs }: Run): Promise<boolean> {
  const downloads = ['export', 'accounts/export', 'orders/export']
  const areDone = await Promise.all(downloads.map((name) => staff.download(`/api/admin/${name}`, limitMs)))
  return !areDone.includes(false)
}

async function runReports({ figures, ...run }: Run): Promise<boolean> {
  Object.assign(figures, await measureReports(run))
  return true
}

async function erase({ staff, built: { size, nowMs } }: Run): Promise<boolean> {
  const email = createIntent(oldOrder + 1, size, nowMs).contact.email
  await staff.open('/api/admin/erasures', { json: { email } })
  return true
}

async function restart({ cluster, shoppers, probes, limitMs, figures }: Run): Promise<boolean> {
  const { node, url } = await findSecondary(cluster)
  await shoppers.sendTo(cluster.urls.filter((other) => other !== url))
  await cluster.launch('stop', node)
  const stoppedAtMs = Date.now()
  await cluster.launch('start', node)
  const readyAtMs = Date.now()
  figures.restartSeconds = (readyAtMs - stoppedAtMs) / 1_000
  // The node gets no visits yet, so that its CPU time is that of the start.
  await sleep(limitMs / 3)
  const samples = readLines<ProbeSample>(probes, `${node}.jsonl`).filter(({ atMs }) => atMs > readyAtMs)
  const grow = (key: 'atMs' | 'cpuMs' | 'mainCpuMs'): number =>
    (samples.at(-1)?.[key] ?? 0) - (samples[0]?.[key] ?? 0)
  figures.mainCpuPercent = (100 * grow('mainCpuMs')) / grow('atMs')
  figures.cpuPercent = (100 * grow('cpuMs')) / grow('atMs')
  await shoppers.sendTo(cluster.urls)
  return true
}

async function changePrimary({ staff, limitMs }: Run): Promise<boolean> {
  await staff.open('/api/admin/cluster/primary', { json: {} })
  await sleep(limitMs / 20)
  return true
}

/**
 * Adds a member, and waits until it has its carts and the others have deleted those that they no longer
 * store.
 */
async function join({ cluster, shoppers, built: { size }, figures }: Run): Promise<boolean> {
  const url = cluster.launcher.url('n4')
  const responds = async (path: string) =>
    (await cluster.http.send(url, path).catch(() => null))?.status === 200
  const serve = async (): Promise<void> => {
    // The launcher's own wait may end before the node has the catalog.
    const { stderr } = await cluster.launcher.run('add')
    if (!(await observe(timeoutMs, () => responds('/readyz')))) throw new Error(`n4 is not ready:\n${stderr}`)
    await cluster.launch('status')
    await shoppers.sendTo(cluster.urls)
  }
  const countCarts = async (): Promise<boolean> => {
    await observe(timeoutMs, () => responds('/healthz'))
    // The fourth member is in three quarters of the server sets, give or take chance.
    const target = 0.72 * (size.carts - size.expiredGuests)
    const read = () => readMetric(cluster, url, 'carts_held')
    return await observeRate(timeoutMs, target, read, (rate) => (figures.cartsPerSecond = rate))
  }
  const [isDone] = await Promise.all([countCarts(), serve()])
  if (!isDone) throw new Error('n4 did not get its carts')
  await complete('the join has settled', () => isSettled(cluster, cluster.urls.length))
  return true
}

/** Removes a voter, so that the member that joined needs a full snapshot and the rest of the carts. */
async function remove({ cluster, shoppers, figures }: Run): Promise<boolean> {
  const { node, url } = await findSecondary(cluster)
  const others = cluster.urls.filter((other) => other !== url)
  await shoppers.sendTo(others)
  const startedMs = performance.now()
  const request = { method: 'DELETE', headers: cluster.adminHeaders }
  const path = `/api/admin/cluster/members/${node}?confirm=one-disk`
  // An attempt that timed out may have removed the member, and the next one then does not find it.
  const isRemoved = async () =>
    [204, 404].includes((await cluster.http.send(cycle(others, 0), path, request)).status)
  await complete(`${node} is removed`, isRemoved)
  figures.removedSeconds = (performance.now() - startedMs) / 1_000
  await complete('the removal has settled', () => isSettled(cluster, others.length))
  return true
}

/** The phases by name, in the order in which they run. */
export const phases: { readonly [name: string]: Phase } = {
  expiry: { run: expireGuests },
  pages: { run: openPages },
  filters: { run: filterOrders },
  search: { run: searchOrders },
  customers: { run: openCustomers },
  reports: { run: runReports },
  exports: { run: exportAll },
  backup: { run: ({ staff, limitMs }) => staff.download('/api/admin/backup', backupLimitFactor * limitMs) },
  erasure: { run: erase },
  restart: { run: restart },
  primary: { run: changePrimary, askedElections: 1 },
  join: { run: join },
  removal: { run: remove, needs: 'join' },
}
