import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { fetchFrom, guest, stockedShop } from '#test/fixtures/shop.ts'
import { root } from '#test/repository/sources.ts'
import { SimBucket } from '#test/sim/machines/bucket.ts'
import { isTrue, select, parseSelectors, parseSeries, type Series } from './prometheus.ts'

type Panel = {
  readonly id: number
  readonly type: 'row' | 'timeseries'
  readonly title: string
  readonly targets?: readonly { readonly expr: string }[]
}
const { panels } = JSON.parse(readFileSync(join(root, 'deploy/grafana.json'), 'utf8')) as { panels: Panel[] }
/** Labels that Prometheus adds to every scraped series. */
const targetLabels = new Set(['job', 'instance'])

test('deploy/grafana.json uses only metrics and labels that a node exports', async () => {
  const { app } = await stockedShop({ backup: { bucket: new SimBucket() } })
  await expect.poll(() => app.node.cluster.view().backup?.copiedAt, { timeout: 30_000 }).toBeTruthy()
  await guest(app)
  const series = parseSeries((await fetchFrom(app, '/metrics')).text)
  const unknown = panels.flatMap(({ title, targets = [] }) =>
    targets.flatMap(({ expr }) => {
      const metrics = parseSelectors(expr).map(({ name }) => select(series, { name, labels: {} }))
      const known = new Set([...targetLabels, ...metrics.flat().flatMap(({ labels }) => Object.keys(labels))])
      const grouped = [...expr.matchAll(/ by \(([^)]+)\)/g)].flatMap(([, labels = '']) => labels.split(', '))
      const compared = [...expr.matchAll(/(\w+)(?:=|!~)"/g)].map(([, label = '']) => label)
      const isMissing = metrics.length === 0 || metrics.some((found) => found.length === 0)
      return [
        ...(isMissing ? [`${title}: ${expr}`] : []),
        ...[...grouped, ...compared]
          .filter((label) => !known.has(label))
          .map((label) => `${title}: ${label}`),
      ]
    }),
  )
  expect(unknown).toEqual([])
  const charts = panels.filter(({ type }) => type !== 'row')
  expect(new Set(charts.map(({ targets = [] }) => targets.length > 0))).toEqual(new Set([true]))
  expect(new Set(panels.map(({ id }) => id)).size).toBe(panels.length)
  const rows = panels.filter(({ type }) => type === 'row').map(({ title }) => title)
  expect(rows).toEqual(['Shoppers', 'Orders', 'Log', 'Carts', 'Catalog', 'Machines', 'Replication', 'HTTPS'])
})

test('a cart change and an order record their commit, fsync and apply latencies', async () => {
  const { app } = await stockedShop()
  const { token } = await guest(app)
  const read = async (): Promise<Series[]> => parseSeries((await fetchFrom(app, '/metrics')).text)
  // Startup also records latencies, so compare against a baseline.
  const before = await read()
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  const headers = { 'idempotency-key': 'key-1' }
  expect((await fetchFrom(app, '/api/orders', { token, headers, json: { hash: '*' } })).status).toBe(201)
  const readings = { before, now: await read() }
  const untimed = ['log_commit', 'log_flush', 'local_flush', 'apply'].filter(
    (name) => !isTrue(`increase(souk_${name}_duration_seconds_count[1m]) > 0`, readings),
  )
  expect(untimed).toEqual([])
})
