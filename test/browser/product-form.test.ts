/** The product form in a real browser. SOUK_SHOTS=DIR saves screenshots. */

import { join } from 'node:path'
import type { Locator, Page } from 'playwright-core'
import sharp from 'sharp'
import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom, stock } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { findings } from './axe.ts'
import { chromium } from './browser.ts'
import { enter, follow } from './merchant.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

const shots = process.env['SOUK_SHOTS']
const url = '/api/admin/products/scarf'
const images = ['hand-blocked-scarf', 'tasselled-scarf'].map((name) => ({
  src: `/drawings/${name}.svg`,
  alt: '',
}))
const scarf = {
  title: 'Scarf',
  description:
    `<p>Soft.</p><img src="${images[0]?.src}" alt="Folded">` +
    '<table><tbody><tr><td>2 m</td></tr></tbody></table>',
  images,
  variants: ['orange-1', 'Blue'].flatMap((Color) =>
    ['Short', 'Long'].map((Size) => ({
      sku: Color,
      options: { Color, Size },
      price: { amount: 2_500, currency: 'USD' },
    })),
  ),
}

function drawPhoto(): Promise<Buffer> {
  return sharp({ create: { width: 8, height: 8, channels: 3, background: 'red' } })
    .png()
    .toBuffer()
}

/** Chooses an image by sight, and checks the live previews, accessibility and the page's width. */
async function pickImageAndCheckPage(page: Page, row: Locator, width: number): Promise<void> {
  await row.getByRole('button', { name: 'Use Image 2' }).click()
  expect(await row.locator('.variant-name img').getAttribute('src')).toContain(images[1]?.src)
  expect(await page.locator('.search-result').innerText()).toMatch(/Soft scarves\s+Soft\. 2 m/)
  expect(await findings(page)).toEqual([])
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width)
}

describe('the product form in a browser', needs(chromium), () => {
  const shop = visitedShop(stock)

  test.each([
    ['desk', true, 1_280],
    ['phone', true, 360],
    ['plain', false, 1_280],
  ])('edits options, variants and SEO texts: %s', async (name, javaScriptEnabled, width) => {
    const { json: before } = await fetchFrom(shop.app, url, { method: 'PUT', headers: asAdmin, json: scarf })
    const { page, errors } = await shop.visit({ javaScriptEnabled, viewport: { width, height: 900 } })
    await logInToAdmin(page)
    await page.goto('/admin/products/scarf')
    await page.getByLabel('Color value 1').fill('Orange')
    await page.getByRole('group', { name: 'Option 2' }).getByLabel('Add values').fill('Wide')
    await page.keyboard.press('Enter')
    await page.getByText('2 variants added').waitFor()
    await page.waitForLoadState()
    const row = page.getByRole('group', { name: 'Orange / Short' })
    await row.getByText('More').click()
    await row.getByLabel('Compare-at price').fill('30')
    await row.getByLabel('Charge tax').uncheck()
    const quantity = page.getByRole('group', { name: 'Blue / Long' }).getByLabel('Quantity in stock')
    await quantity.fill(String(width + name.length))
    await enter(page, { 'SEO title': 'Soft scarves' })
    if (javaScriptEnabled) await pickImageAndCheckPage(page, row, width)
    else await row.getByLabel('Image', { exact: true }).selectOption('1')
    if (shots !== undefined) await page.screenshot({ path: join(shots, `form-${name}.png`), fullPage: true })
    await page.getByRole('button', { name: 'Save' }).click()
    await page.getByText('Saved.', { exact: true }).waitFor()
    expect(await quantity.inputValue()).toBe(String(width + name.length))
    const { json: after } = await fetchFrom(shop.app, url, { headers: asAdmin })
    expect(after).toMatchObject({ seoTitle: 'Soft scarves', description: scarf.description })
    expect(after['variants']?.[0]).toMatchObject({
      id: before['variants']?.[0]?.['id'],
      title: 'Orange / Short',
      compareAtPrice: { amount: 3_000 },
      image: images[1]?.src,
      taxable: false,
    })
    expect(errors).toEqual([])
  })

  test('a first product with three sizes and a photo takes five fields and one click', async () => {
    const { page, errors } = await shop.visit()
    await logInToAdmin(page)
    await page.goto('/admin/new')
    await page.setInputFiles('[name=files]', {
      name: 'cap.png',
      mimeType: 'image/png',
      buffer: await drawPhoto(),
    })
    await page.getByText('1 image uploaded').waitFor()
    // The shop has one node, so one copy is all that the photo can have.
    expect(await page.locator('.images ol').innerText()).not.toContain('servers')
    await enter(page, { Title: 'Cap', Price: '12', 'Option name': 'Size', Values: 'S, M, L' })
    await follow(page, 'Publish')
    const variants = ['S', 'M', 'L'].map((title) => ({ title, price: { amount: 1_200 } }))
    expect((await fetchFrom(shop.app, '/api/products/cap')).json).toMatchObject({ variants, images: [{}] })
    expect(errors).toEqual([])
  })

  describe('an edit of an option', () => {
    async function open() {
      await fetchFrom(shop.app, url, { method: 'PUT', headers: asAdmin, json: scarf })
      // Requests that a service worker sends can't be intercepted.
      const { page } = await shop.visit({ serviceWorkers: 'block' })
      await logInToAdmin(page)
      await page.goto('/admin/products/scarf')
      await page.evaluate('window.isSamePage = true')
      const sizes = page.getByRole('group', { name: 'Option 2' }).getByLabel('Add values')
      return { page, sizes, row: (name: string) => page.getByRole('group', { name, exact: true }) }
    }

    /** Holds back the requests of the form until the returned function is called. */
    async function holdRequests(page: Page): Promise<() => void> {
      const { promise, resolve } = Promise.withResolvers<void>()
      await page.route('**/admin/products/scarf*', (route) => promise.then(() => route.continue()))
      return resolve
    }

    test('applies when staff leave it, without a reload, and keeps their other input', async () => {
      const { page, sizes, row } = await open()
      await row('Blue / Long').getByLabel('Quantity in stock').fill('7')
      await page.locator('.images').getByLabel('Remove').first().check()
      await sizes.fill('Wide')
      await page.getByLabel('Vendor').click()
      await row('Blue / Wide').waitFor()
      await page.keyboard.type('Loom')
      await page.getByRole('button', { name: 'Remove Short and its variants' }).click()
      await page.getByText('2 variants removed').waitFor()
      expect(await page.evaluate('window.isSamePage')).toBe(true)
      await row('Blue / Wide').getByText('More').click()
      await row('Blue / Wide').getByRole('button', { name: 'Use Image 2' }).click()
      await follow(page, 'Save')
      expect(await row('Blue / Long').getByLabel('Quantity in stock').inputValue()).toBe('7')
      expect((await fetchFrom(shop.app, url, { headers: asAdmin })).json).toMatchObject({
        vendor: 'Loom',
        images: [images[1]],
        variants: [{}, {}, { title: 'Blue / Long' }, { title: 'Blue / Wide', image: images[1]?.src }],
      })
    })

    test('keeps what staff type while it waits for the server, in the variant where they typed it', async () => {
      const { page, sizes, row } = await open()
      const release = await holdRequests(page)
      await sizes.fill('Wide')
      await page.keyboard.press('Enter')
      await row('Blue / Long').getByLabel('Price in USD').fill('3')
      release()
      await row('Blue / Wide').waitFor()
      await page.keyboard.type('1')
      expect(await row('Blue / Long').getByLabel('Price in USD').inputValue()).toBe('31')
    })

    test('is saved too if staff click Save while it waits for the server', async () => {
      const { page, row } = await open()
      const release = await holdRequests(page)
      await page.getByRole('button', { name: 'Remove Short and its variants' }).click()
      await page.getByRole('button', { name: 'Save' }).click()
      release()
      await page.getByText('Saved.', { exact: true }).waitFor()
      expect(await row('Blue / Short').count()).toBe(0)
    })

    test.each(['offline', 'logged out'])('says so and keeps its input if staff are %s', async (state) => {
      const { page, sizes } = await open()
      if (state === 'offline') await page.route('**/admin/products/scarf*', (route) => route.abort())
      else await page.context().clearCookies()
      await sizes.fill('Wide')
      await page.keyboard.press('Enter')
      await page.getByText(state === 'offline' ? 'can’t be reached' : 'Your session has ended').waitFor()
      expect(await sizes.inputValue()).toBe('Wide')
    })
  })

  test('editing adds a link and an image to an imported description, and keeps its attributes', async () => {
    const imported = '<p class="p1" style="text-align: center;" data-mce-fragment="1">Soft</p>'
    const json = { ...scarf, description: `<meta charset="utf-8">${imported}<p>Care</p>` }
    await fetchFrom(shop.app, url, { method: 'PUT', headers: asAdmin, json })
    const { page, errors } = await shop.visit()
    await logInToAdmin(page)
    await page.goto('/admin/products/scarf')
    const answers = ['example.org/care', 'A label']
    page.on('dialog', (dialog) => void dialog.accept(answers.shift()))
    await page
      .locator('.editor')
      .getByText('Care')
      .dblclick({ position: { x: 5, y: 5 } })
    await page.getByRole('button', { name: 'Insert link' }).click()
    await page.keyboard.press('End')
    const chooser = page.waitForEvent('filechooser')
    await page.getByRole('button', { name: 'Insert image' }).click()
    const buffer = await drawPhoto()
    await (await chooser).setFiles({ name: 'label.png', mimeType: 'image/png', buffer })
    await page.locator('.editor img').waitFor()
    await page.getByRole('button', { name: 'Save' }).click()
    await page.getByText('Saved.', { exact: true }).waitFor()
    const description = String((await fetchFrom(shop.app, url, { headers: asAdmin })).json['description'])
    expect(description).toContain(imported)
    expect(description).toContain('<a href="https://example.org/care">Care')
    expect(description).toMatch(/<img src="\/pictures\/[^"]+" alt="A label">/)
    expect(errors).toEqual([])
  })

  test('a new attribute gets a row of its own, which suggests the values in use', async () => {
    const attributes = [{ name: 'Material', values: ['Silk', 'Wool'] }]
    await fetchFrom(shop.app, url, { method: 'PUT', headers: asAdmin, json: { ...scarf, attributes } })
    const { page, errors } = await shop.visit()
    await logInToAdmin(page)
    await page.goto('/admin/new')
    await page.getByRole('heading', { name: 'Attributes' }).click()
    const rows = page.locator('.attribute-edit:visible')
    expect(await rows.count()).toBe(1)
    await rows.first().getByLabel('Name').fill('material')
    expect(await rows.count()).toBe(2)
    const added = rows.first().getByLabel('Add a value')
    await added.fill('Wool')
    await added.blur()
    expect(await rows.first().getByLabel('Values, one per line').inputValue()).toBe('Wool')
    expect(await page.locator(`#${await added.getAttribute('list')} [value=Silk]`).count()).toBe(1)
    expect(errors).toEqual([])
  })

  test('a line separates the attributes on a phone, where each takes two rows', async () => {
    const { page } = await shop.visit({ viewport: { width: 390, height: 900 } })
    await logInToAdmin(page)
    await page.goto('/admin/new')
    const style = "getComputedStyle(document.querySelector('.attribute-edit'))"
    expect(await page.evaluate(`${style}.borderTopWidth`)).toBe('1px')
  })

  test('one click on Save stores a value that was just typed for a vendor’s attribute', async () => {
    const json = { attributes: [{ name: 'Manufacturer', values: ['Acme Ltd'] }] }
    await fetchFrom(shop.app, '/api/admin/vendors/Acme', { method: 'PUT', headers: asAdmin, json })
    const { page } = await shop.visit()
    await logInToAdmin(page)
    await page.goto('/admin/vendors/Acme/edit')
    await page.getByLabel('Add a value').first().fill('1 Old Road')
    await page.getByRole('button', { name: 'Save' }).click({ position: { x: 20, y: 5 } })
    await page.waitForURL(/done=saved/)
    const { text } = await fetchFrom(shop.app, '/api/admin/vendors/Acme', { headers: asAdmin })
    expect(text).toContain('["Acme Ltd","1 Old Road"]')
  })
})
