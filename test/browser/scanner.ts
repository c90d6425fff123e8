/** A barcode scanner for browser tests. */

import type { Page } from 'playwright-core'

const endKeys: Record<string, object> = {
  '\n': { key: 'Enter', text: '\r', windowsVirtualKeyCode: 13 },
  '\t': { key: 'Tab', windowsVirtualKeyCode: 9 },
}

/**
 * Types a text as a scanner does. Each key has its own timestamp, `gapMs` after the one before, because a busy
 * machine pauses between Playwright's keys, and the page takes slow keys for a person's typing.
 */
export async function sendKeys(page: Page, text: string, gapMs = 1): Promise<void> {
  const session = await page.context().newCDPSession(page)
  const startMs = Date.now() - text.length * gapMs
  for (const [at, key] of Array.from(text).entries())
    await session.send('Input.dispatchKeyEvent', {
      type: 'keyDown',
      ...(endKeys[key] ?? { key, text: key }),
      timestamp: (startMs + at * gapMs) / 1_000,
    })
  await session.detach()
}
