/** The console in a real browser, behind the address of one node, while that node fails. */
import { expect, test } from 'vitest'
import { chromium, launchBrowser, openShop } from './browser.ts'
import { withCluster } from '../worlds/real-cluster.ts'
import { needs } from '../harness/requirements.ts'

const timeLimitMs = 180_000
/** The page itself waits 12 s for a silent node. */
const silentNodeTimeoutMs = 60_000

test(
  'the console goes on at another node when its own one is killed, or stands still',
  { ...needs(chromium), timeout: timeLimitMs },
  async () => {
    await withCluster({ nodes: 3 }, async (cluster) => {
      const browser = await launchBrowser()
      try {
        const page = await openShop(browser, cluster.url('n1', '/cluster'))
        const sentence = page.locator('.condition h1')
        await sentence.filter({ hasText: 'All is well.' }).waitFor()
        await cluster.crash('n1')
        await sentence.filter({ hasText: 'n1 is dead' }).waitFor()
        const second = (await page.textContent('#node')) ?? ''
        expect(page.url()).toBe(cluster.url(second, '/cluster'))
        // The heading is there before the script that moves on, which a paused node would never deliver.
        await page.waitForLoadState('load')
        await cluster.pause(second)
        await sentence
          .filter({ hasText: 'Orders are waiting: 1 of 3 voters is alive.' })
          .waitFor({ timeout: silentNodeTimeoutMs })
        expect(await page.textContent('#node')).not.toBe(second)
        // The page shows by itself that all is over.
        await cluster.restart(second)
        await cluster.restart('n1')
        await sentence.filter({ hasText: 'All is well.' }).waitFor()
      } finally {
        await browser.close()
      }
    })
  },
)
