// @module-tag quick

import { expect, test } from 'vitest'
import { toDay } from '#http/core/ui/i18n/days.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { recoverHost } from '#test/fixtures/recovered-host.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { OrderId } from '#util/ids.ts'
import { listInvoices, place, sell, setInvoicing } from './sales.ts'

async function listNumbers(cluster: SimulatedCluster): Promise<string[]> {
  return (await listInvoices(cluster)).map(({ number }) => number)
}

test('an invoice is reissued only once, even if two requests race and the primary dies', async () => {
  const cluster = await stockedCluster(3)
  await setInvoicing(cluster)
  const id = await sell(cluster)
  const primary = cluster.primary!
  const others = cluster.up.filter((host) => host !== primary)
  const send = () => others.map(({ api }) => api.orders.reissueInvoice(id, 'INV-000001'))
  const early = Promise.allSettled(send())
  await cluster.waitFor(
    'the primary has applied it',
    () => primary.stores.shop.invoices.get('CN-000001') !== null,
  )
  primary.kill()
  await cluster.run(early)
  expect(await cluster.run(Promise.all(send()))).toEqual(['INV-000002', 'INV-000002'])
  expect(await listNumbers(cluster)).toEqual(['INV-000001', 'CN-000001', 'INV-000002'])
})

test('invoice numbers have no gaps or duplicates, even if requests race and repeat while the primary dies', async () => {
  const cluster = await stockedCluster(3)
  await setInvoicing(cluster)
  const ids: OrderId[] = []
  for (let count = 0; count < 8; count += 1) ids.push(await place(cluster))
  const primary = cluster.primary!
  const others = cluster.up.filter((host) => host !== primary)
  const send = (orders: readonly OrderId[]): Promise<unknown>[] =>
    orders.flatMap((id) =>
      others.flatMap(({ api }) => [
        api.orders.issueInvoice(id, 'Souk'),
        api.orders.change(id, { to: 'paid', reference: 'payment' }),
        api.orders.change(id, { to: 'credited', reference: 'goodwill', amount: 1 }),
      ]),
    )
  const early = send(ids.slice(0, 4))
  await cluster.run(Promise.race(early))
  const late = send(ids.slice(4))
  primary.kill()
  await cluster.run(Promise.allSettled([...early, ...late]))
  await cluster.run(Promise.all(send(ids)))
  primary.start()

  const expected = ['CN', 'INV'].flatMap((series) => ids.map((_id, index) => `${series}-00000${index + 1}`))
  expect((await listNumbers(cluster)).toSorted()).toEqual(expected)
  const read = cluster.hosts.map(
    (host) => () => JSON.stringify(host.stores.shop.invoices.page({ limit: 200 })),
  )
  await cluster.waitFor('all have the same documents', () => new Set(read.map((one) => one())).size === 1)
})

test('each restore keeps the backup’s invoices, and starts its own series of numbers', async () => {
  const original = await stockedCluster(1)
  await setInvoicing(original)
  await sell(original)
  const [kept] = await listInvoices(original)
  const file = await original.run(takeBackup(original.primary!))
  await sell(original)
  const later = (await listNumbers(original)).slice(1)
  for (const seed of [2, 3]) {
    const restored = await restoredCluster(file, {
      nodes: 1,
      seed,
      nowMs: original.primary!.running.clock.wallMs(),
    })
    await restored.run(restored.primary!.api.review.finish({ issueDocuments: false, notify: false }))
    await sell(restored)
    await sell(restored)
    await restored.run(
      restored.primary!.api.orders.change(kept!.order, { to: 'credited', reference: 'r', amount: 1 }),
    )
    const invoices = await listInvoices(restored)
    expect(invoices).toContainEqual(kept)
    expect(invoices.find(({ kind }) => kind === 'credit-note')?.corrects).toBe('INV-000001')
    const numbers = invoices.map(({ number }) => number).filter((number) => number !== kept!.number)
    const series = /^INV-([0-9A-F]{8})-/.exec(numbers[0]!)?.[1]
    expect(numbers).toEqual([`INV-${series}-000001`, `INV-${series}-000002`, `CN-${series}-000001`])
    later.push(...numbers)
    const { total } = await restored.run(
      restored.primary!.api.invoices.summarizeMonth(toDay(kept!.issuedAt, kept!.timeZone).slice(0, 7)),
    )
    expect(total.gross).toBe(3 * kept!.total - 1)
  }
  expect(new Set(later).size).toBe(7)
})

test('a recovered node that lacks the newest invoice does not reuse that invoice’s number', async () => {
  const cluster = await stockedCluster(3)
  await setInvoicing(cluster)
  await sell(cluster)
  const survivor = cluster.up.findLast((host) => host !== cluster.primary)!
  await cluster.waitFor('it has the invoice', () => survivor.stores.shop.invoices.get('INV-000001') !== null)
  survivor.kill()
  await sell(cluster)
  for (const host of cluster.up) host.kill()
  await recoverHost(cluster, survivor)
  survivor.start()
  await cluster.waitFor('the survivor is primary', () => cluster.primary === survivor)
  await sell(cluster)
  expect(await listNumbers(cluster)).toEqual([
    'INV-000001',
    expect.stringMatching(/^INV-[0-9A-F]{8}-000001$/),
  ])
})

test('the first number applies only to a new series, so no change of the numbering and no restore causes a gap or a duplicate', async () => {
  let cluster = await stockedCluster(1)
  await setInvoicing(cluster)
  const set = (prefix: string, firstNumber: number, creditNotes = { prefix: 'CN', firstNumber: 1 }) =>
    cluster.run(
      cluster.primary!.api.invoices.setNumbering({ invoices: { prefix, firstNumber }, creditNotes }),
    )
  await set('RE', 4_580)
  expect((await set('RE', 458)).next.invoices).toBe('RE-000458')
  await sell(cluster)
  const id = await sell(cluster)
  for (const number of [1, 459, 461]) await expect(set('RE', number)).rejects.toThrow('RE-000459 is already')
  await expect(set('A', 5, { prefix: 'A', firstNumber: 1 })).rejects.toThrow('same first number')
  await set('RE-2', 999_999)
  await sell(cluster)
  await sell(cluster)
  await expect(set('RE', 1)).rejects.toMatchObject({ code: 'conflict' })
  await set('RE', 458, { prefix: 'RE', firstNumber: 460 })
  await cluster.run(cluster.primary!.api.orders.change(id, { to: 'credited', reference: 'r', amount: 1 }))
  await sell(cluster)
  const numbers = ['RE-000458', 'RE-000459', 'RE-2-999999', 'RE-2-1000000', 'RE-000460', 'RE-000461']
  expect(await listNumbers(cluster)).toEqual(numbers)

  const file = await cluster.run(takeBackup(cluster.primary!))
  cluster = await restoredCluster(file, { nodes: 1, seed: 2, nowMs: cluster.primary!.running.clock.wallMs() })
  await sell(cluster)
  expect(await listNumbers(cluster)).toEqual([...numbers, expect.stringMatching(/^RE-[0-9A-F]{8}-000458$/)])
})
