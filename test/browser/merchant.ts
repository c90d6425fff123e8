/** What a merchant does in the admin, by labels and buttons alone, and the checks of each page on the way. */

import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { expect } from 'vitest'

const shots = process.env['SOUK_SHOTS']
const widths = { phone: 360, desk: 1_280 }

/**
 * Values by the start of their label. `true` checks a checkbox or radio button, and a list takes an option's
 * text.
 */
type Entries = { readonly [label: string]: string | true }

/** Clicks the link or button with this text, and waits for the page that it leads to. */
export async function follow(page: Page, text: string): Promise<void> {
  const control = page.locator('a, button').getByText(text, { exact: true }).filter({ visible: true }).last()
  await Promise.all([page.waitForEvent('load'), control.click()])
}

/** Fills in the page's fields, and opens the sections that hide them. */
export async function enter(page: Page, entries: Entries): Promise<void> {
  for (const [label, value] of Object.entries(entries)) {
    const field = page.getByLabel(new RegExp(`^\\s*${RegExp.escape(label)}`)).first()
    await field.waitFor({ state: 'attached' })
    const closed = field.locator('xpath=ancestor::details[not(@open)]/summary')
    while ((await closed.count()) > 0) await closed.first().click()
    if (value === true) await field.check()
    else if (await field.evaluate((control) => control.matches('select')))
      await field.selectOption({ label: value })
    else await field.fill(value)
  }
}

/** Opens a form, fills it in and saves it. */
export async function save(page: Page, path: string, entries: Entries, button = 'Save'): Promise<void> {
  await page.goto(path)
  await enter(page, entries)
  await follow(page, button)
  expect(await page.locator('.error, [role=alert]:visible').allInnerTexts()).toEqual([])
}

/** Waits until the page shows each text. Any run of white space counts as one space. */
export async function expectText(page: Page, ...texts: string[]): Promise<void> {
  const read = async (): Promise<string> => (await page.innerText('main')).replace(/\s+/g, ' ')
  for (const text of texts) await expect.poll(read).toContain(text)
}

/**
 * Checks that the page shows each text, and fits a phone and a desk. SOUK_SHOTS=DIR saves screenshots of
 * both.
 */
export async function inspect(page: Page, name: string, ...texts: string[]): Promise<void> {
  await expectText(page, ...texts)
  for (const [device, width] of Object.entries(widths)) {
    await page.setViewportSize({ width, height: 800 })
    if (shots !== undefined)
      await page.screenshot({ path: join(shots, `${name}-${device}.png`), fullPage: true })
    const scrollWidth = await page.evaluate('document.documentElement.scrollWidth')
    expect.soft(scrollWidth, `the width of ${name} on a ${device}`).toBe(width)
  }
}
