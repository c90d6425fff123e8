/**
 * A purchase in a real browser at the cluster's shared port, with a node killed at each step: no error page,
 * no lost input, exactly one order. SOUK_KILLS sets the number of kills (20 for the long run).
 */

import type { Browser, Page } from 'playwright-core'
import { expect, test } from 'vitest'
import { until, withCluster, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { ada } from '#test/fixtures/shopper.ts'
import { needs } from '#test/harness/requirements.ts'
import { allAlive, waitForPrimary } from '#test/processes/cluster-state.ts'
import { chromium, fillIn, launchBrowser, openShop } from './browser.ts'

const kills = Number(process.env['SOUK_KILLS'] ?? 5)
/** Each product has four steps, and the checkout has two. */
const productsCount = Math.max(1, Math.ceil((kills - 2) / 4))
/** Two purchases. A start takes a second on a quiet machine, several on a busy one. */
const timeLimitMs = 120_000 + 2 * kills * 20_000
const nodes = ['n1', 'n2', 'n3']
const words = ['lamp', 'rug', 'sofa', 'bowl', 'tea', 'scarf', 'basket', 'cushion', 'spice', 'lantern']

/** Chooses the next node to kill, given the node that served the last response. */
type Victim = (serving: string) => Promise<string>

const theServing: Victim = async (serving) => serving

/** A shopper's steps, each with a request to the shop. */
function purchase(page: Page, quantity: number): (() => Promise<void>)[] {
  const put = (word: string, rows: number) => [
    async () => {
      await page.fill('input[type=search]', word)
      await page.press('input[type=search]', 'Enter')
      await page.waitForURL(new RegExp(`q=${word}`))
    },
    async () => {
      await page.locator('.product-card').first().click()
      await page.waitForSelector('#add')
    },
    async () => {
      await page.dblclick('#add')
      await page.waitForSelector('.added')
    },
    async () => {
      await page.click('.added a[href="/cart"]')
      await page.waitForURL(/\/cart$/)
      expect(await page.locator('.cart > li').count()).toBe(rows)
      const before = (await page.textContent('#total')) ?? ''
      const input = page.locator('.cart input[type=number][value="1"]')
      await input.fill(String(quantity))
      await input.press('Tab')
      await page.locator('#total', { hasText: before }).waitFor({ state: 'detached' })
    },
  ]
  const checkOut = async (): Promise<void> => {
    await page.click('#checkout')
    await page.waitForSelector('#order')
  }
  const order = async (): Promise<void> => {
    await page.dblclick('#order')
    await page.waitForSelector('#order[data-status=placed]')
  }
  return [...words.slice(0, productsCount).flatMap((word, index) => put(word, index + 1)), checkOut, order]
}

/** Collects every failure that a shopper would notice. */
function collectFailures(page: Page): string[] {
  const failures: string[] = []
  page.on('framenavigated', (frame) => {
    if (frame.url().startsWith('chrome-error:')) failures.push('an error page of the browser')
  })
  page.on('response', (response) => {
    if (response.status() >= 400) failures.push(`${response.status()} ${response.url()}`)
  })
  page.on('pageerror', (error) => failures.push(error.message))
  return failures
}

/**
 * Runs a purchase and kills a node at each step. The shopper alternately clicks after and during the kill.
 * `isGoneAt` (0 or 1) selects which comes first.
 */
async function buy(
  cluster: TestCluster,
  browser: Browser,
  { victim, isGoneAt }: { victim: Victim; isGoneAt: 0 | 1 },
): Promise<void> {
  const page = await openShop(browser, cluster.shop)
  const failures = collectFailures(page)
  let serving = ''
  page.on('response', (response) => void (serving = response.headers()['souk-node'] ?? serving))
  await page.reload()
  let isBack: Promise<unknown> = Promise.resolve()
  const kill = async (node: string): Promise<void> => {
    await cluster.crash(node)
    isBack = cluster
      .restart(node)
      .then(() => until(`all nodes see ${node} alive again`, () => allAlive(cluster, nodes)))
  }
  const steps = purchase(page, 3)
  for (const [index, step] of steps.entries()) {
    if (index === steps.length - 1) await fillIn(page, '.checkout', ada)
    await isBack
    const killed = kill(await victim(serving))
    if (index % 2 === isGoneAt) await killed
    await Promise.all([step(), killed])
  }
  const text = (await page.textContent('#order')) ?? ''
  for (const typed of [ada.name, ada.address, ada.email]) expect(text).toContain(typed)
  expect(text.match(/3 × /g)).toHaveLength(productsCount)
  await isBack
  await page.goto(`${cluster.shop}/orders`)
  expect(await page.locator('.order-list > li').count()).toBe(1)
  expect(failures).toEqual([])
  await page.context().close()
}

test(
  'a purchase succeeds without visible errors while a node is killed at each step',
  { ...needs(chromium), timeout: timeLimitMs },
  async () => {
    await withCluster({ nodes: 3, sample: true }, async (cluster) => {
      const browser = await launchBrowser()
      try {
        // An operator's console, which must fail over automatically.
        const live = await openShop(browser, `${cluster.shop}/cluster`)
        const primary: Victim = async () => await waitForPrimary(cluster, nodes)
        await buy(cluster, browser, { victim: theServing, isGoneAt: 0 })
        await buy(cluster, browser, { victim: primary, isGoneAt: 1 })
        const newest = live.locator('#events li', { hasText: 'is the primary' }).first()
        await newest.filter({ hasText: `${await waitForPrimary(cluster, nodes)} is the primary` }).waitFor()
        const response = await fetch(`${cluster.shop}/api/admin/orders`, { headers: cluster.adminHeaders() })
        expect(((await response.json()) as { items: object[] }).items).toHaveLength(2)
      } finally {
        await browser.close()
      }
    })
  },
)
