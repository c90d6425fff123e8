/** `npm run bench -- endurance`: runs three nodes through 13 simulated weeks. See bench/README.md. */

import { copyFileSync, globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { openShop, prepareShop } from '#bench/setup.ts'
import { callAdmin, cycle } from '#bench/shop.ts'
import { runProgram } from '#test/harness/run-program.ts'
import { CountingBucket } from './bucket.ts'
import { Clocks } from './clocks.ts'
import { eraseBuyer, faults, passDay, settle, type Run } from './days.ts'
import { measureTotals, measureWeek, type Week } from './measure.ts'
import { renderTables, renderWeek } from './table.ts'

/** A quick run has a week of one day for each fault. */
const lengths = { full: { weeks: 13, days: 7 }, quick: { weeks: faults.length, days: 1 } }
/** There is only one erasure, because an erasure compacts the log, which would hide the log's growth. */
const erasureWeek = 2

/** @throws Unless the shop lists exactly the orders that it has confirmed. */
async function checkOrders({ cluster, orders }: Run): Promise<void> {
  type Page = { items: { id: string }[]; next?: string | null }
  const listed: string[] = []
  for (let page: Page = { items: [], next: '' }; typeof page.next === 'string';) {
    const cursor = page.next && `&cursor=${encodeURIComponent(page.next)}`
    page = await callAdmin<Page>(cluster, 'GET', `orders?limit=100${cursor}`)
    listed.push(...page.items.map(({ id }) => id))
  }
  if (listed.toSorted().join() !== orders.toSorted().join())
    throw new Error(`the ${listed.length} orders of the shop are not the ${orders.length} confirmed orders`)
}

/** @throws Unless `souk backup verify` restores as many orders from the bucket as the shop has confirmed. */
async function checkBucket({ cluster: { launcher }, orders }: Run): Promise<void> {
  const args = [launcher.env['SOUK_ENTRY']!, 'backup', 'verify', '--json']
  const { code, stdout, stderr } = await runProgram(process.execPath, args, { env: launcher.env })
  if (code !== 0 || !stdout.includes(`"orders: ${orders.length},`))
    throw new Error(`the bucket does not restore ${orders.length} orders:\n${stdout}${stderr}`)
}

/**
 * Measures the Souk in `root`. Leaves the nodes' logs and all measurements in `.bench/endurance/`.
 * @throws If a request fails, if a backup or an email does not arrive, or if an order is lost.
 */
export async function runEndurance(root: string, isQuick: boolean): Promise<ReturnType<typeof renderTables>> {
  const length = isQuick ? lengths.quick : lengths.full
  const directory = join(root, '.bench', 'endurance')
  rmSync(directory, { recursive: true, force: true })
  mkdirSync(directory, { recursive: true })
  await using cleanup = new AsyncDisposableStack()
  const clocks = new Clocks(root, directory)
  const bucket = new CountingBucket()
  // A day has two backups here instead of 24, so this keeps the last day's backups, as the default does.
  const env = { ...(await bucket.listen(cleanup)), SOUK_BACKUP_KEEP: '2' }
  const shop = await prepareShop(clocks.build, { disablesBudgets: true, env }, cleanup)
  const cwd = shop.cluster.launcher.directory
  cleanup.defer(() => {
    for (const name of globSync('*.log*', { cwd })) copyFileSync(join(cwd, name), join(directory, name))
  })
  const run: Run = { ...(await openShop(shop, 3)), clocks, bucket, orders: [] }
  await settle(run.cluster)
  const weeks: Week[] = []
  for (let week = 1; week <= length.weeks; week += 1) {
    const fault = cycle(faults, week - 1)
    if (week === erasureWeek) await eraseBuyer(run)
    for (let day = 1; day <= length.days; day += 1) await passDay(run, day === 1 ? fault : null)
    weeks.push(await measureWeek(run, fault.name))
    writeFileSync(join(directory, 'weeks.json'), JSON.stringify(weeks, null, 2))
    console.error(renderWeek(weeks.at(-1)!, week - 1))
  }
  await checkOrders(run)
  await checkBucket(run)
  return renderTables(weeks, await measureTotals(run))
}
