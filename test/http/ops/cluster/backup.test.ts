/** Continuous backup, as staff and integrations meet it. */

import { expect, test } from 'vitest'
import { isCopied } from '#test/fixtures/buckets.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { asAdmin, fetchFrom, startShop, stock } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { SimBucket } from '#test/sim/machines/bucket.ts'

test('the dashboard warns of a failing backup bucket with the age of the last backup, even while there is a more serious problem', async () => {
  const bucket = new SimBucket()
  const { app, cluster } = await startShop({ nodes: 3, backup: { bucket } })
  await until('the shop is copied', () => isCopied(cluster))
  bucket.findFault = () => 'full'
  await stock(app)
  const clerk = await AdminClient.at(app)
  const findWarnings = async () =>
    (await clerk.get('/admin')).text.match(/the newest copy is \d+ s old\.<\/a> Cause: the bucket is full/g)
  await cluster.runFor(15_000)
  expect(await findWarnings()).toHaveLength(1)
  cluster.host('n3').kill()
  await until('n3 is dead', () => app.node.cluster.view().condition.sentence.includes('n3 is dead'))
  expect(await findWarnings()).toHaveLength(1)
})

test('reading the API with an API key causes no upload to the backup bucket', async () => {
  const bucket = new SimBucket()
  const { app, cluster } = await startShop({ backup: { bucket } })
  const request = { method: 'PUT', headers: asAdmin, json: { role: 'orders' } }
  const token = String((await fetchFrom(app, '/api/admin/keys/erp', request)).json['key'])
  await cluster.runFor(5_000)
  const writes = [...bucket.writes]
  await fetchFrom(app, '/api/admin/orders', { token })
  await cluster.runFor(5_000)
  expect((await fetchFrom(app, '/api/admin/keys', { headers: asAdmin })).text).toMatch(/"lastUsedOn":"\d/)
  expect(bucket.writes).toEqual(writes)
})
