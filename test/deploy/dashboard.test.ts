import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { root } from '../repository/sources.ts'
import { ask, guest, stockedShop } from '../worlds/shop.ts'
import { isTrue, select, selectorsOf, seriesOf } from './prometheus.ts'
import type { Series } from './prometheus.ts'

type Panel = {
  readonly id: number
  readonly type: 'row' | 'timeseries'
  readonly title: string
  readonly targets?: readonly { readonly expr: string }[]
}
const { panels } = JSON.parse(readFileSync(join(root, 'deploy/grafana.json'), 'utf8')) as { panels: Panel[] }
/** Prometheus adds them to all that it reads. */
const ofTargets = new Set(['job', 'instance'])

test('deploy/grafana.json shows metrics that a node has, by labels that they have', async () => {
  const { door } = await stockedShop()
  await guest(door)
  const series = seriesOf((await ask(door, '/metrics')).text)
  const unknown = panels.flatMap(({ title, targets = [] }) =>
    targets.flatMap(({ expr }) => {
      const metrics = selectorsOf(expr).map(({ name }) => select(series, { name, labels: {} }))
      const known = new Set([...ofTargets, ...metrics.flat().flatMap(({ labels }) => Object.keys(labels))])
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
  expect(rows).toEqual(['Shoppers', 'Orders', 'Log', 'Carts', 'Catalog', 'Machines', 'Replication'])
})

test('a cart change and an order are timed: their commits, their flushes and the applying', async () => {
  const { door } = await stockedShop()
  const { token } = await guest(door)
  const read = async (): Promise<Series[]> => seriesOf((await ask(door, '/metrics')).text)
  // The start of the node was timed too, so only an increase tells.
  const before = await read()
  await ask(door, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  const headers = { 'idempotency-key': 'key-1' }
  expect((await ask(door, '/api/orders', { token, headers, json: { hash: '*' } })).status).toBe(201)
  const readings = { before, now: await read() }
  const untimed = ['log_commit', 'log_flush', 'local_flush', 'apply'].filter(
    (name) => !isTrue(`increase(souk_${name}_duration_seconds_count[1m]) > 0`, readings),
  )
  expect(untimed).toEqual([])
})
