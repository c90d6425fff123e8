/** Each alert in deploy/alerts.yaml fires on its intended failure, and none fires on a healthy shop. */

import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { parse, stringify } from 'yaml'
import { requestsInFlightMax } from '#http/core/server/load-shedder.ts'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import { fetchFrom, guest, stockedShop, type TestShop } from '#test/fixtures/shop.ts'
import { changeCatalog } from '#test/fixtures/simulated-cluster.ts'
import { withOwnCertificate } from '#test/fixtures/simulated-domain.ts'
import { replace, variant } from '#test/fixtures/stores.ts'
import { StripeConnection } from '#test/fixtures/stripe/connection.ts'
import { needs, program } from '#test/harness/requirements.ts'
import { placeGuestOrder } from '#test/http/admin-client.ts'
import { root } from '#test/repository/sources.ts'
import { SimBucket } from '#test/sim/machines/bucket.ts'
import { wallStartMs } from '#test/sim/machines/scheduler.ts'
import { dayMs } from '#util/durations.ts'
import type { Sku } from '#util/ids.ts'
import { every } from '#util/timing.ts'
import { troubleKinds, type TroubleKind } from '#util/trouble-kinds.ts'
import {
  findHighest,
  isTrue,
  select,
  parseSelectors,
  parseSeries,
  type Readings,
  type Series,
} from './prometheus.ts'

type Rule = {
  readonly alert: string
  readonly expr: string
  readonly annotations: { readonly summary: string; readonly runbook: string }
}
const path = join(root, 'deploy/alerts.yaml')
const { groups } = parse(readFileSync(path, 'utf8')) as { groups: { rules: Rule[] }[] }
const rules = groups.flatMap((group) => group.rules)

/** Starts a shop with a certificate, Stripe and a bucket. */
const startWatched = async (): Promise<TestShop> => {
  const bucket = new SimBucket()
  const stripe = new StripeConnection()
  const shop = await stockedShop({
    nodes: 3,
    https: () => withOwnCertificate({ notAfterMs: wallStartMs + 90 * dayMs }),
    stripe: stripe.gateway,
    backup: { bucket },
  })
  await shop.cluster.poll('the bucket has a copy', () =>
    Boolean(shop.app.node.cluster.view().backup?.copiedAt),
  )
  buckets.set(shop, bucket)
  stripes.set(shop, stripe)
  return shop
}
const buckets = new WeakMap<TestShop, SimBucket>()
const stripes = new WeakMap<TestShop, StripeConnection>()

/** Virtual time runs twenty times as fast as real time. */
const waitMs = 30_000

/** Scrapes the first node's metrics. */
async function scrape({ app }: TestShop): Promise<Series[]> {
  const { text } = await fetchFrom(app, '/metrics')
  return [...parseSeries(text), { name: 'up', labels: { job: 'souk' }, value: 1 }]
}

/**
 * Advances virtual time by two seconds, and returns the metrics. Tests poll this function, and so quickly
 * get through the minute that some troubles take to appear.
 */
async function scrapeLater(shop: TestShop): Promise<Series[]> {
  await shop.cluster.runFor(2_000)
  return await scrape(shop)
}

const killAllButFirst = (shop: TestShop): void => shop.cluster.hosts.slice(1).forEach((host) => host.kill())

/** Fills the cart of a guest whose home server is the first node, and kills the other nodes. */
async function leaveAlone(shop: TestShop): Promise<string> {
  const { app } = shop
  let { token, home } = await guest(app)
  while (home !== 'n1') ({ token, home } = await guest(app))
  killAllButFirst(shop)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP' as Sku, quantity: 1 } })
  return token
}

/** Switches email on, and places an order with an email address. */
async function orderWithMail({ app, cluster }: TestShop): Promise<void> {
  cluster.network.hasSmtp = () => true
  await app.node.settings.update(mailSetting, (old) => ({ ...old, senderAddress: 'shop@example.org' }))
  await vi.waitFor(() => expect(app.node.mail.isOn()).toBe(true), waitMs)
  await placeGuestOrder(app, 'Ada')
}

/** A product gets an image that no member has. */
async function referToLostImage({ cluster }: TestShop): Promise<void> {
  const images = [{ src: `/pictures/${'0'.repeat(32)}/320x320.webp`, alt: '' }]
  await cluster
    .host('n1')
    .api.catalog.change([replace('poster', { images, variants: [variant('POSTER', 100)] })], 'test')
}

async function fillBucket(shop: TestShop): Promise<void> {
  buckets.get(shop)!.findFault = () => 'full'
  await changeCatalog(shop.cluster.host('n2'))
}

type Cause = (shop: TestShop) => unknown

const troubleCauses: { readonly [kind in TroubleKind]?: Cause } = {
  dead: ({ cluster }) => cluster.host('n3').kill(),
  'cut-link': ({ cluster }) => cluster.network.cutLink(cluster.host('n1').id, cluster.host('n2').id),
  'no-majority': killAllButFirst,
  unavailable: referToLostImage,
  'failed-command': ({ cluster }) => {
    for (const { stores } of cluster.hosts) stores.shop.setFailedCommand('order.place')
  },
  'wrong-clock': ({ cluster }) => {
    for (const host of cluster.hosts) host.setClock(400 * 86_400_000)
  },
  'second-shop': ({ app: { host } }) => {
    every(host.running.clock, 1_000, () => host.parts.siblings.observe('other', 'n9 at http://n9.test'))
  },
  'few-disks': leaveAlone,
  halted: ({ cluster }) => cluster.host('n1').parts.raftDriver.haltDiverged('a test', { repair: false }),
  'data-diverged': ({ cluster }) =>
    cluster.host('n1').stores.connections.shop.run("INSERT INTO erased_accounts VALUES ('a0', 1)"),
  'backup-behind': fillBucket,
  'webhook-failing': async (shop) => {
    const { webhooks } = shop.app.node
    await webhooks.save('books', { url: 'https://books.example/', events: [], isOn: true })
    await changeCatalog(shop.cluster.host('n2'))
    const isFailing = async () => expect((await webhooks.find('books'))?.state?.failingSince).toBeTruthy()
    await vi.waitFor(isFailing, waitMs)
    shop.cluster.setClusterTime(2 * 3_600_000)
  },
  'mail-failing': async (shop) => {
    shop.cluster.network.mailServer.isDown = true
    await orderWithMail(shop)
    await vi.waitFor(
      async () => expect((await shop.app.node.mail.status()).problem).toBe('connection'),
      waitMs,
    )
    shop.cluster.setClusterTime(3_600_000)
  },
  certificate: ({ cluster }) => cluster.setClusterTime(69 * dayMs),
  'disk-low': ({ cluster }) => cluster.host('n1').running.disk.fill(['log', 'shop', 'local']),
}

const causes: { readonly [alert: string]: Cause } = {
  SoukCriticalTrouble: (shop) => stripes.get(shop)?.useKey('sk_test_wrong'),
  SoukTrouble: ({ cluster }) => cluster.host('n3').kill(),
  SoukSlowRecovery: leaveAlone,
  SoukErrorLogged: async ({ app }) => {
    vi.spyOn(app.node.search, 'categories').mockImplementation(() => {
      throw new TypeError('a bug')
    })
    await fetchFrom(app, '/api/categories')
  },
  SoukOverloaded: async ({ app }) => {
    const { token } = await guest(app)
    const response = Promise.withResolvers<never>()
    app.node.carts.view = async () => await response.promise
    const waiting = Array.from({ length: requestsInFlightMax }, () => fetchFrom(app, '/api/cart', { token }))
    const { port } = await listenLocally(app.app)
    expect((await fetch(`http://127.0.0.1:${port}/api/cart`)).status).toBe(503)
    response.reject(new Error('enough'))
    await Promise.all(waiting)
  },
  SoukCertificateExpiring: ({ cluster }) => cluster.setClusterTime(86 * dayMs),
}

/** The scrapes that fired each alert. promtool checks them again if it is installed. */
const raised = new Map<Rule, Readings>()

/**
 * Builds a promtool test that extrapolates two scrapes over 30 minutes: counters keep their rate, and gauges
 * keep their last value.
 */
function promtoolTest([{ alert, expr }, { before, now }]: [Rule, Readings]): object {
  const series = parseSelectors(expr).map((selector) => {
    const first = findHighest(select(before, selector))
    const last = findHighest(select(now, selector))
    const labels = Object.entries(selector.labels).map(([name, value]) => `${name}="${value}"`)
    const values = selector.name.endsWith('_total') ? `${first}+${last - first}x40` : `${last}+0x40`
    return { series: `${selector.name}{${labels.join()}}`, values }
  })
  const raisedCount = `count(ALERTS{alertname="${alert}",alertstate="firing"})`
  return {
    interval: '1m',
    input_series: series,
    promql_expr_test: [{ expr: raisedCount, eval_time: '30m', exp_samples: [{ labels: '{}', value: 1 }] }],
  }
}

describe('alerts', () => {
  test('every alert has a scenario in this file, and every scenario has an alert', () => {
    const expected = ['SoukNodeUnreachable', ...Object.keys(causes)]
    expect(rules.map(({ alert }) => alert).toSorted()).toEqual(expected.toSorted())
  })

  test('a healthy shop fires no alert', async () => {
    const shop = await startWatched()
    await vi.waitFor(() => expect(shop.app.node.cluster.view().settled).toBe(true), waitMs)
    const before = await scrape(shop)
    const now = await scrape(shop)
    expect(rules.filter(({ expr }) => isTrue(expr, { before, now }))).toEqual([])
  })

  test('SoukNodeUnreachable uses the up metric that Prometheus records for every target', () => {
    const [rule] = rules.filter(({ alert }) => !Object.hasOwn(causes, alert))
    const up = (value: number): Series[] => [{ name: 'up', labels: { job: 'souk' }, value }]
    expect(rule?.alert).toBe('SoukNodeUnreachable')
    expect(rule?.expr).toBe('up{job="souk"} == 0')
    raised.set(rule as Rule, { before: up(1), now: up(0) })
  })

  test.each(rules.filter(({ alert }) => Object.hasOwn(causes, alert)))(
    '$alert fires when its failure is caused in a running shop',
    async (rule) => {
      const shop = await startWatched()
      const before = await scrape(shop)
      await causes[rule.alert]?.(shop)
      await vi.waitFor(
        async () => {
          const readings = { before, now: await scrapeLater(shop) }
          expect(isTrue(rule.expr, readings)).toBe(true)
          raised.set(rule, readings)
        },
        { timeout: waitMs, interval: 1 },
      )
    },
  )

  test.each(Object.entries(troubleCauses))(
    'souk_troubles counts the trouble %s once it is caused',
    async (kind, cause) => {
      const shop = await startWatched()
      const count = (series: Series[]) =>
        findHighest(select(series, { name: 'souk_troubles', labels: { kind } }))
      await expect.poll(async () => count(await scrape(shop))).toBe(0)
      await cause(shop)
      await expect
        .poll(async () => count(await scrapeLater(shop)), { timeout: waitMs, interval: 1 })
        .toBeGreaterThan(0)
    },
  )

  test('promtool agrees that each alert fires', needs(program('promtool', 'prometheus')), () => {
    expect(raised.size).toBe(rules.length)
    const directory = mkdtempSync(join(tmpdir(), 'souk-alerts-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    const file = join(directory, 'test.yaml')
    writeFileSync(file, stringify({ rule_files: [path], tests: [...raised].map(promtoolTest) }))
    const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' })
    expect(status).toBe(0)
    expect(`${stdout}${stderr}`).toEqual(expect.stringContaining('SUCCESS'))
  })

  test('the runbook of every alert is an existing troubleshooting page, at the path where the package installs it', () => {
    const hasPage = ({ annotations }: Rule): boolean => {
      const [, page] =
        /^\/usr\/share\/souk\/(docs\/operating\/troubles\/.+)$/.exec(
          annotations.runbook.replace('{{ $labels.page }}', troubleKinds.dead.page),
        ) ?? []
      return page !== undefined && existsSync(join(root, page))
    }
    expect(rules.filter((rule) => !hasPage(rule))).toEqual([])
  })
})
