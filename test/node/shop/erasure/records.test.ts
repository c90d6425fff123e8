/** The erasure of personal records and queued emails. No node has the declaration of their kind. */

import { expect, test, vi, onTestFinished } from 'vitest'
import { z } from 'zod'
import { defineRecords } from '#node/shop/records/kind.ts'
import { personalPageLength } from '#node/shop/records/messages.ts'
import { RecordsTable } from '#node/shop/records/records-table.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { dayMs } from '#util/durations.ts'
import { overloaded } from '#util/timing.ts'

const email = 'ada@example.org'
const schema = z.object({ id: z.string(), email: z.string() })
const wishes = {
  ...defineRecords({
    name: 'a:wishes',
    noun: 'wish',
    schema,
    idField: 'id',
    countMax: 999,
    secretFields: [],
  }),
  getOwner: (wish: z.infer<typeof schema>) => wish.email,
}

function put(cluster: SimulatedCluster, owner: string, ...ids: string[]) {
  const { records } = cluster.primary!.api
  return cluster.run(records.write((batch) => ids.map((id) => batch.put(wishes, { id, email: owner }))))
}

/** Waits for all purges, and returns the nodes whose files have a text. */
async function findAfterPurge(cluster: SimulatedCluster, text = email): Promise<string[]> {
  const index = cluster.primary!.stores.shop.accounts.erasedIndex()
  await cluster.waitFor('all have purged', () =>
    cluster.up.every(({ stores }) => stores.local.revocations.purgedIndex() >= index),
  )
  return cluster.up
    .filter(({ stores }) => Object.values(stores.serialize()).some((bytes) => bytes.includes(text)))
    .map(({ name }) => name)
}

test('erased personal records are purged from every database file, including those of a lagging non-voter and of a restored backup', async () => {
  const since = vi.spyOn(RecordsTable.prototype, 'since')
  onTestFinished(() => since.mockRestore())
  const cluster = await stockedCluster(2, { eligible: 1 })
  const { api, stores } = cluster.primary!
  const nonVoter = cluster.host('n2')
  await put(cluster, email, ...Array.from({ length: personalPageLength }, (_, index) => `w${index}`))
  await put(cluster, 'bob@example.org', 'other')
  await cluster.run(api.mail.queue('a', { to: email, subject: 'A', text: 'A', links: [], cause: 'shop' }))
  await cluster.run(nonVoter.api.records.catchUp())
  expect(await findAfterPurge(cluster)).toEqual(['n1', 'n2'])
  const file = await cluster.run(takeBackup({ api }))

  since.mockImplementation(() => {
    throw overloaded('busy')
  })
  expect(await cluster.run(api.erasures.erase(' Ada@example.org'))).toMatchObject({
    records: personalPageLength + 1,
  })
  await cluster.runFor(20_000)
  expect(nonVoter.stores.local.revocations.purgedIndex()).toBe(0)
  since.mockReset()
  const erased = stores.shop.erasures.since(0, 10).flatMap(({ orders }) => orders)
  for (const one of [cluster, await restoredCluster(file, { nodes: 1, erased })]) {
    expect(await findAfterPurge(one)).toEqual([])
    for (const host of one.up) expect(host.api.records.list(wishes)).toMatchObject([{ id: 'other' }])
  }
})

test('a deleted personal record is purged from the files by the next erasure or within a day, and a newer record in its slot is kept', async () => {
  const cluster = await stockedCluster(1)
  const {
    api,
    running: { clock },
  } = cluster.primary!
  await put(cluster, email, 'a')
  await cluster.run(api.records.write((batch) => batch.delete(wishes, 'a')))
  await put(cluster, 'bob@example.org', 'b')
  expect(await findAfterPurge(cluster)).toEqual(['n1'])
  expect(await cluster.run(api.erasures.erase(email))).toMatchObject({ records: 0 })
  expect(await findAfterPurge(cluster)).toEqual([])
  expect(api.records.list(wishes)).toHaveLength(1)

  await put(cluster, 'eve@example.org', 'b')
  const monotonicMs = clock.monotonicMs.bind(clock)
  vi.spyOn(clock, 'monotonicMs').mockImplementation(() => monotonicMs() + dayMs)
  await cluster.runFor(30_000)
  expect(await findAfterPurge(cluster, 'bob@example.org')).toEqual([])
})

test('deleting an account erases the personal records of its email address only if the address is verified', async () => {
  const cluster = await stockedCluster(1)
  const { api, stores } = cluster.primary!
  const password = 'correct horse'
  await put(cluster, email, 'a')
  for (const isVerified of [false, true]) {
    const user = (await cluster.run(api.users.register({ email, password }))).user.id
    if (isVerified)
      await cluster.run(api.customers.verifyEmail(user, stores.shop.accounts.get(user)!.sessionsSince ?? 0))
    await cluster.run(api.erasures.deleteAccount({ user, password }))
    expect(api.records.list(wishes)).toHaveLength(isVerified ? 0 : 1)
  }
})
