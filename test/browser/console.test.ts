/** The console in a real browser at one node's own URL, while that node fails. */

import { expect, test } from 'vitest'
import { withCluster } from '#test/fixtures/real-cluster.ts'
import { needs } from '#test/harness/requirements.ts'
import { chromium, launchBrowser, openShop } from './browser.ts'

const timeLimitMs = 180_000
/** The page waits 12 s for an unresponsive node. */
const silentNodeTimeoutMs = 60_000

test(
  'the cluster console fails over to another node when its node is killed or paused',
  { ...needs(chromium), timeout: timeLimitMs },
  async () => {
    await withCluster({ nodes: 3 }, async (cluster) => {
      const browser = await launchBrowser()
      try {
        const page = await openShop(browser, cluster.url('n1', '/cluster'))
        const sentence = page.locator('.condition h1')
        await sentence.filter({ hasText: 'The cluster is healthy.' }).waitFor()
        await cluster.crash('n1')
        await sentence.filter({ hasText: 'n1 is dead' }).waitFor()
        const second = (await page.textContent('#node')) ?? ''
        expect(page.url()).toBe(cluster.url(second, '/cluster'))
        // The heading renders before the failover script has loaded, and a paused node would never serve that
        // script.
        await page.waitForLoadState('load')
        await cluster.pause(second)
        await sentence
          .filter({ hasText: 'Orders are waiting: 1 of 3 voters is alive.' })
          .waitFor({ timeout: silentNodeTimeoutMs })
        expect(await page.textContent('#node')).not.toBe(second)
        // The page must show the recovery without a reload.
        await cluster.restart(second)
        await cluster.restart('n1')
        await sentence.filter({ hasText: 'The cluster is healthy.' }).waitFor()
      } finally {
        await browser.close()
      }
    })
  },
)

test(
  'the cluster console says if no node responds, and marks its state as old until a node is back',
  { ...needs(chromium), timeout: timeLimitMs },
  async () => {
    await withCluster({ nodes: 1 }, async (cluster) => {
      const browser = await launchBrowser()
      try {
        const page = await openShop(browser, cluster.url('n1', '/cluster'))
        const healthy = page.locator('.condition h1').filter({ hasText: 'The cluster is healthy.' })
        await healthy.waitFor()
        await cluster.crash('n1')
        await page.getByText('No node responds.').waitFor({ timeout: silentNodeTimeoutMs })
        expect(await page.innerText('main')).toMatch(/^No node responds[^]*last known state, from \d{4}-/)
        expect(await healthy.isVisible()).toBe(false)
        await cluster.restart('n1')
        await healthy.waitFor({ timeout: silentNodeTimeoutMs })
        expect(await page.locator('#old-state, #lost').count()).toBe(0)
      } finally {
        await browser.close()
      }
    })
  },
)
