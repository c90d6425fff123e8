/** The scrubber in simulated clusters: detecting corrupt rows, identifying the node, and repairing it. */

import { expect, test } from 'vitest'
import { createAccount } from '#node/shop/accounts/commands.ts'
import { stockedCluster, type ClusterSpec, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { merge, variant } from '#test/fixtures/stores.ts'
import { Customer } from '#test/node/shop/orders/customer.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { damage, wrongTitle } from './damage.ts'

type Shop = { cluster: SimulatedCluster; customer: Customer; primary: Host; others: [Host, Host, ...Host[]] }

async function openShop(nodes = 3, choice: ClusterSpec = {}): Promise<Shop> {
  const cluster = await stockedCluster(nodes, choice)
  cluster.mayLog = /shop\.db is damaged/
  const customer = new Customer(cluster, nodes)
  await customer.add()
  await customer.place('first', { note: 'Ring twice' })
  const account = { id: cluster.account(), email: 'ada@example.test', passwordHash: 'h1', createdAt: '' }
  const primary = cluster.primary as Host
  const { log } = primary.parts
  await cluster.run(log.propose(createAccount, log.freshCommandId(), { account }))
  await cluster.runFor(1_000)
  return {
    cluster,
    customer,
    primary,
    others: cluster.hosts.filter((host) => host !== primary) as Shop['others'],
  }
}

function readRows(host: Host, table: string): unknown[] {
  const filter = table === 'meta' ? "WHERE key = 'order_number'" : ''
  return host.stores.connections.shop.all(`SELECT * FROM ${table} ${filter}`)
}

const isHalted = (host: Host): boolean => host.parts.raftDriver.halted !== null
const countDivergences = (host: Host): number => host.parts.metrics.value('state_divergences_total')
const countPasses = (host: Host): number => host.parts.metrics.value('scrub_passes_total')

const wrongTotal = `UPDATE orders SET json = replace(json, '"total":1000', '"total":3000')`
const wrongHash = `UPDATE accounts SET json = replace(json, '"h1"', '"h3"')`

test.for([
  ['orders', wrongTotal],
  ['accounts', wrongHash],
  ['products', wrongTitle],
  ['order_contacts', "UPDATE order_contacts SET note = 'Ring twicd'"],
  ['sold', 'DELETE FROM sold'],
  ['order_hours', 'UPDATE order_hours SET total = total + 64'],
  ['erased_accounts', "INSERT INTO erased_accounts VALUES ('a0', 1)"],
  ['members', `UPDATE members SET json = replace(json, '"capacity":1', '"capacity":3')`],
  ['meta', "UPDATE meta SET value = '0' WHERE key = 'order_number'"],
] as const)('a voter with damage in %s stops serving, and is repaired', async ([table, sql]) => {
  const { cluster, primary, others } = await openShop()
  const [victim, other] = others
  const intact = readRows(victim, table)
  damage(victim, sql)
  expect(readRows(victim, table)).not.toEqual(intact)
  await cluster.waitFor('it halts', () => isHalted(victim))
  expect(victim.api.cluster.ready().reason).toContain("differ from the majority's")
  await cluster.waitFor('it is repaired', () => !isHalted(victim))
  expect(readRows(victim, table)).toEqual(intact)
  expect([victim, primary, other].map(countDivergences)).toEqual([1, 0, 0])
})

test('the scrubber finds and repairs corruption on the primary while orders are being placed', async () => {
  const { cluster, customer, primary, others } = await openShop()
  await cluster.waitFor('the first pass is over', () => countPasses(primary) === 1)
  const [order] = primary.stores.shop.orders.page({ limit: 1 }).items
  if (order === undefined) throw new Error('no order was placed')
  await cluster.runFor(primary.nodeConfig.scrubIntervalMs - 2_000)
  damage(primary, wrongTotal)
  for (let count = 0; countDivergences(primary) === 0 && count < 100; count += 1) {
    await customer.add('SHADE')
    await customer.place(`more-${count}`)
    await cluster.runFor(100)
  }
  expect(isHalted(primary)).toBe(true)
  expect(await cluster.run(primary.api.orders.get(order.id))).toMatchObject({ order: { total: 1_000 } })
  await cluster.waitFor('it is repaired', () => !isHalted(primary))
  expect(primary.stores.shop.orders.get(order.id)?.total).toBe(1_000)
  expect(others.map(countDivergences)).toEqual([0, 0])
})

test('a damaged primary does not pass its damage on to a voter that is being repaired', async () => {
  const { cluster, primary, others } = await openShop()
  const [victim, healthy] = others
  const readBoth = (host: Host): unknown[] => [readRows(host, 'orders'), readRows(host, 'accounts')]
  const intact = readBoth(healthy)
  await cluster.waitFor('the first pass is over', () => countPasses(primary) === 1)
  damage(primary, wrongTotal)
  damage(victim, wrongHash)
  // The victim's next pass comes long before the primary's.
  victim.kill()
  victim.start()
  await cluster.waitFor('the victim halts', () => isHalted(victim))
  await cluster.waitFor('both are repaired', () => !cluster.hosts.some(isHalted))
  expect(cluster.hosts.map(readBoth)).toEqual([intact, intact, intact])
  expect([victim, primary, healthy].map(countDivergences)).toEqual([1, 1, 0])
})

test('if two live voters have different rows and no majority agrees, neither is repaired, and both report an error', async () => {
  const { cluster, primary, others } = await openShop()
  cluster.mayLog = /no majority agrees/
  others[1].kill()
  damage(others[0], wrongTotal)
  await cluster.waitFor('both have finished a pass', () => cluster.up.every((host) => countPasses(host) > 0))
  expect(cluster.violations).toHaveLength(2)
  expect(isHalted(primary)).toBe(false)
  expect(isHalted(others[0])).toBe(false)
  await cluster.poll('the status names both', () =>
    primary.api.cluster
      .view()
      .condition.troubles.some(({ kind, nodes }) => kind === 'damaged' && nodes.length === 2),
  )
})

test('in a cluster of two voters whose rows differ, the status names both, and neither halts', async () => {
  const { cluster, primary, others } = await openShop(2)
  cluster.mayLog = /no majority agrees/
  await cluster.waitFor('there are two voters', () => cluster.voters().length === 2)
  const intact = readRows(primary, 'order_contacts')
  damage(others[0], "UPDATE order_contacts SET note = 'Ring twicd'")
  await cluster.poll('the status names both', () =>
    primary.api.cluster
      .view()
      .condition.troubles.some(({ kind, nodes }) => kind === 'damaged' && nodes.length === 2),
  )
  expect(cluster.hosts.map(isHalted)).toEqual([false, false])
  expect(readRows(primary, 'order_contacts')).toEqual(intact)
})

test('a halted voter still votes, but does not become primary', async () => {
  const { cluster, primary, others } = await openShop()
  others[0].parts.raftDriver.haltDiverged('for the test', { repair: false })
  await cluster.runFor(1_000)
  // Packets are dropped, not refused, so only a timeout ends the halted voter's leader stickiness.
  primary.kill({ dark: true })
  await cluster.waitFor('there is a primary', () => cluster.primary !== null)
  expect(cluster.primary).toBe(others[1])
})

test('a halted voter stays halted after a restart, and then installs a snapshot', async () => {
  const { cluster, others } = await openShop()
  const [victim] = others
  victim.parts.raftDriver.haltDiverged('for the test', { repair: false })
  victim.kill()
  victim.start()
  expect(isHalted(victim)).toBe(true)
  await cluster.waitFor('it is repaired', () => !isHalted(victim))
})

test('the scrubber skips a table that voters of an older release don’t compare, and still checks the later tables', async () => {
  const { cluster, primary, others } = await openShop()
  const [victim, other] = others
  for (const { ranges } of [primary.stores.shop, other.stores.shop]) {
    const [tables, read] = [ranges.tables(), ranges.read.bind(ranges)]
    ranges.tables = () => tables.filter((name) => name !== 'members')
    ranges.read = (name, after) => read(name === 'members' ? 'unknown' : name, after)
  }
  // Tables are compared in alphabetical order, so the pass must get past `members` to find this.
  damage(victim, wrongTotal)
  await cluster.waitFor('it halts', () => isHalted(victim))
  await cluster.waitFor('it is repaired', () => !isHalted(victim))
  expect(readRows(victim, 'orders')).toEqual(readRows(primary, 'orders'))
})

test('rows that keep changing back and forth are not mistaken for corruption', async () => {
  const { cluster, primary } = await openShop(4, { eligible: 3 })
  for (let count = 0; cluster.hosts.some((host) => countPasses(host) === 0); count += 1) {
    const change = merge('lamp', { variants: [variant('LAMP', 1_000 + (count % 2))] })
    await cluster.run(primary.api.catalog.change([change], 'test'))
    await cluster.runFor(40)
  }
  expect(cluster.hosts.map(countDivergences)).toEqual([0, 0, 0, 0])
})

test('a corrupt shop.db is replaced by a snapshot, but not again soon afterward, and not if no other voter is alive', async () => {
  const { cluster, primary, others } = await openShop()
  const replaceFile = (host: Host): Promise<boolean> =>
    cluster.run(host.parts.scrubber.replaceDamagedFile('for the test'))
  expect(await replaceFile(others[0])).toBe(true)
  await cluster.waitFor('it is repaired', () => !isHalted(others[0]))
  expect(countDivergences(others[0])).toBe(1)
  expect(await replaceFile(others[0])).toBe(false)
  await cluster.waitFor('the shop can do without the primary', () => primary.parts.scrubber.isDispensable())
  others[0].kill()
  await cluster.waitFor('the shop needs it', () => !primary.parts.scrubber.isDispensable())
  others[1].kill()
  await cluster.waitFor('they are missed', () =>
    others.every(({ id }) => !primary.parts.failureDetector.alive(id)),
  )
  expect(await replaceFile(primary)).toBe(false)
  expect(isHalted(primary)).toBe(false)
})

test('voters that all find damage at the same moment do not all halt', async () => {
  const { cluster, customer } = await openShop()
  await cluster.run(
    Promise.all(cluster.hosts.map(({ parts }) => parts.scrubber.replaceDamagedFile('for the test'))),
  )
  await cluster.waitFor('none is halted', () => !cluster.hosts.some(isHalted))
  await customer.add()
  expect(await customer.place('second')).toMatchObject({ order: { status: 'placed' } })
})

test('if each voter is corrupt in a different table, one voter stays in service, and the status reports the damage', async () => {
  const { cluster, primary, others } = await openShop()
  damage(others[0], wrongHash)
  damage(others[1], "UPDATE order_contacts SET note = 'Ring twicd'")
  damage(primary, 'DELETE FROM sold')
  const readTroubles = (): string[] => primary.api.cluster.view().condition.troubles.map(({ kind }) => kind)
  await cluster.poll('the status tells of it', () => readTroubles().includes('damaged'))
  // Each voter reaches its damaged table at another time.
  await cluster.waitFor('the others halt', () => others.every(isHalted))
  expect(isHalted(primary)).toBe(false)
  expect(others.filter(isHalted)).toHaveLength(2)
})

test('on a slow disk, the scrubber reads at most 8 uncached rows per event loop tick, also when it answers other nodes', async () => {
  const { cluster } = await openShop()
  const readsByTick = new Map<number, number>()
  const caches = cluster.hosts.map(({ running: { clock }, stores }) => {
    const { shop } = stores.connections
    for (let key = 1_000; key < 1_300; key += 1)
      shop.run('INSERT INTO order_contacts (log_index) VALUES (?)', key)
    const cached = new Set<unknown>()
    const monotonicMs = clock.monotonicMs.bind(clock)
    clock.monotonicMs = () => monotonicMs() + 2 * cached.size
    shop.database.function('touch', (key) => {
      const tick = cluster.scheduler.processed
      if (!cached.has(key)) readsByTick.set(tick, (readsByTick.get(tick) ?? 0) + 1)
      cached.add(key)
      return 1
    })
    const prepare = shop.database.prepare.bind(shop.database)
    const watch = (sql: string) => prepare(sql.replace('"order_contacts" WHERE', '$& touch(log_index) AND'))
    Object.assign(shop.database, { prepare: watch })
    return cached
  })
  await cluster.waitFor('all have finished a pass', () => cluster.up.every((host) => countPasses(host) > 0))
  expect(caches.map(({ size }) => size)).toEqual([301, 301, 301])
  expect(Math.max(...readsByTick.values())).toBe(8)
})

test('a voter whose shop.db has the extra columns of a newer release is not mistaken for corrupt', async () => {
  const { cluster, primary, others } = await openShop()
  const { database } = others[0].stores.connections.shop
  database.exec(`ALTER TABLE orders ADD COLUMN later TEXT;
    UPDATE migrations SET version = version + 1 WHERE module = 'orders'`)
  await cluster.waitFor('the first pass is over', () => countPasses(primary) === 1)
  await cluster.runFor(2_000)
  expect(cluster.hosts.map(countDivergences)).toEqual([0, 0, 0])
})
