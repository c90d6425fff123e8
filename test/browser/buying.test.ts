/**
 * End-to-end purchases in a real browser against a fake cluster: by keyboard, on a phone, and without
 * JavaScript.
 */

import type { Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { ada } from '#test/fixtures/shopper.ts'
import { needs } from '#test/harness/requirements.ts'
import { chromium, fillIn } from './browser.ts'
import { importSample, visitedShop } from './visited-shop.ts'

/** More tab stops than any page has. */
const tabsMax = 200
const placed = '#order[data-status=placed]'

/** Presses Tab until the element has the focus, after the page has loaded. */
async function tabTo(page: Page, selector: string): Promise<void> {
  await page.waitForLoadState()
  for (let tabs = 0; tabs < tabsMax; tabs += 1) {
    await page.keyboard.press('Tab')
    if (await hasFocus(page, selector)) return
  }
  throw new Error(`no Tab leads to ${selector}`)
}

async function hasFocus(page: Page, selector: string): Promise<boolean> {
  return await page.evaluate<boolean>(`document.activeElement.matches(${JSON.stringify(selector)})`)
}

describe('a purchase', needs(chromium), () => {
  const shop = visitedShop(importSample)

  test('works by keyboard alone: the focus is never lost, and moves to the invalid field', async () => {
    const { page } = await shop.visit()
    const { keyboard } = page
    await page.goto('/')
    await tabTo(page, 'input[type=search]')
    await keyboard.type('lamp')
    await keyboard.press('Enter')
    await page.waitForURL(/q=lamp/)
    await tabTo(page, '.product-card')
    await keyboard.press('Enter')
    await page.waitForSelector('#add')
    await tabTo(page, '#add')
    await keyboard.press('Enter')
    await page.waitForSelector('.added')
    expect(await hasFocus(page, '#add')).toBe(true)
    await tabTo(page, '.added a[href="/cart"]')
    await keyboard.press('Enter')
    await page.waitForSelector('.cart')
    await tabTo(page, '.step[value="1"]')
    for (let count = 0; count < 3; count += 1) await keyboard.press('Enter')
    await page.waitForSelector('[role=status]:has-text("updated to 4")')
    expect(await hasFocus(page, '.step[value="1"]')).toBe(true)
    expect(await page.textContent('#cart-number')).toBe('4')
    await tabTo(page, '#checkout')
    await keyboard.press('Enter')
    await page.waitForSelector('.checkout')
    await tabTo(page, '#order')
    await keyboard.press('Enter')
    await page.waitForSelector('[name=email][aria-invalid]')
    await page.waitForSelector('[name=email]:focus')
    await page.waitForLoadState()
    await keyboard.type(ada.email)
    for (const name of ['name', 'address', 'city', 'region', 'postalCode'] as const) {
      await tabTo(page, `[name=${name}]`)
      await keyboard.type(name === 'region' ? 'New York' : ada[name])
    }
    await tabTo(page, '#order')
    await keyboard.press('Enter')
    await page.waitForSelector(placed)
    expect(await page.textContent('#order')).toContain('Thank you, Ada Lovelace!')
  })

  test('removing an item keeps the focus in the cart, and can be undone', async () => {
    const { page } = await shop.visit()
    for (const word of ['lamp', 'rug']) {
      await page.goto(`/?q=${word}`)
      await page.locator('.product-card').first().click()
      await page.click('#add')
      await page.waitForSelector('.added')
    }
    await page.click('.added a[href="/cart"]')
    await page.waitForURL(/\/cart$/)
    const rows = page.locator('.cart > li')
    const remove = async (left: number): Promise<void> => {
      await page.locator('.cart button.link').first().press('Enter')
      await rows.nth(left).waitFor({ state: 'detached' })
    }
    await remove(1)
    expect(await hasFocus(page, '.cart button.link')).toBe(true)
    await remove(0)
    expect(await hasFocus(page, '#cart h1')).toBe(true)
    await page.click('#put-back')
    await rows.first().waitFor()
  })

  test('works on a phone: no page overflows, and going back keeps the input', async () => {
    const { page } = await shop.visit({
      viewport: { width: 390, height: 740 },
      isMobile: true,
      hasTouch: true,
    })
    const checkWidth = async (): Promise<void> => {
      const element = 'document.documentElement'
      const excess = await page.evaluate<number>(`${element}.scrollWidth - ${element}.clientWidth`)
      expect(Math.max(0, excess), JSON.stringify(page.url())).toBe(0)
    }
    await page.goto('/?q=sofa')
    await page.locator('.product-card').first().tap()
    await page.tap('#add')
    await page.waitForSelector('.added')
    await checkWidth()
    await page.tap('.added a[href="/checkout"]')
    await page.waitForSelector('.checkout')
    await fillIn(page, '.checkout', ada)
    await checkWidth()
    await page.tap('.summary a[href="/cart"]')
    await page.tap('.step[value="1"]')
    await page.waitForSelector('[role=status]:has-text("updated to 2")')
    await checkWidth()
    await page.tap('#checkout')
    await page.waitForURL(/\/checkout$/)
    expect(await page.inputValue('[name=city]')).toBe(ada.city)
    await page.tap('#order')
    await page.waitForSelector(placed)
    await checkWidth()
    await page.tap('.confirm summary')
    await page.tap('.confirm form button')
    await page.waitForSelector('#order[data-status=cancelled]')
    await checkWidth()
  })

  test('logging out on all devices clears the checkout draft', async () => {
    const { page } = await shop.visit()
    const typed = async (): Promise<boolean> =>
      await page.evaluate<boolean>(`sessionStorage.getItem('souk.checkout') !== null`)
    await page.goto('/?q=lamp')
    await page.click('.product-card')
    await page.click('#add')
    await page.waitForSelector('#added .added')
    await page.goto('/register?next=/checkout')
    await fillIn(page, 'main', { email: 'off@example.org', password: 'correct horse' })
    await page.click('main form button')
    await page.waitForURL(/checkout/)
    await page.click('#note-panel summary')
    await page.fill('[name=note]', 'Ring twice')
    expect(await typed()).toBe(true)
    await page.goto('/account/security')
    await page.click('form[action="/account/logout"] button')
    await page.waitForSelector('a[href="/login"]')
    expect(await typed()).toBe(false)
  })

  test('the checkout draft follows a guest’s login, but does not pass to the next account', async () => {
    const { page } = await shop.visit()
    const register = async (email: string): Promise<void> => {
      await page.request.post('/register', { form: { email, password: 'correct horse' } })
    }
    const checkOut = async (): Promise<string> => {
      await page.goto('/?q=lamp')
      await page.click('.product-card')
      await page.click('#add')
      await page.waitForSelector('#added .added')
      await page.goto('/checkout')
      return await page.inputValue('[name=note]')
    }
    await checkOut()
    await page.click('#note-panel summary')
    await page.fill('[name=note]', 'Ring twice')
    await register('first@example.org')
    expect(await checkOut()).toBe('Ring twice')
    await register('next@example.org')
    expect(await checkOut()).toBe('')
  })

  test("works without JavaScript, except for the cart's item count", async () => {
    const { page } = await shop.visit({ javaScriptEnabled: false })
    await page.goto('/?q=lamp')
    await page.locator('.product-card').first().click()
    await page.click('#add')
    await page.waitForURL(/\/cart$/)
    await page.click('.step[value="1"]')
    expect(await page.inputValue('.cart input[type=number]')).toBe('2')
    await page.fill('.cart input[type=number]', '5')
    await page.click('.apply')
    expect(await page.inputValue('.cart input[type=number]')).toBe('5')
    await page.click('#checkout')
    await fillIn(page, '.checkout', { ...ada, email: 'ada' })
    await page.click('#order')
    expect(await page.textContent('#email-error')).toContain('Enter a valid email address')
    expect(await page.inputValue('[name=city]')).toBe(ada.city)
    await page.fill('[name=email]', ada.email)
    await page.click('#order')
    await page.waitForSelector(placed)
    const number = /S-\d+/.exec((await page.textContent('#order')) ?? '')?.[0] ?? ''
    await page.click('.confirm summary')
    await page.click('.confirm form button')
    await page.waitForSelector('#order[data-status=cancelled]')
    await page.context().clearCookies()
    await page.goto('/orders')
    await fillIn(page, '.find-order', { number, email: ada.email })
    await page.click('.find-order button')
    expect(await page.textContent('h1')).toContain(number)
  })
})
