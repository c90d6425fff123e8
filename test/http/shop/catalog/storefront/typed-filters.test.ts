import { expect, test } from 'vitest'
import { fetchFrom, stockedShop } from '#test/fixtures/shop.ts'

test.each([
  ['from=200&to=100', '$100.00 – $200.00', true],
  ['from=100&to=99999999999', '$100.00 – ', true],
  ['minPrice=20000&maxPrice=10000', '$100.00 – $200.00', true],
  ['minPrice=10000&maxPrice=99999999999999999999', '$100.00 – ', true],
  ['minPrice=99999999999', 'No products match', false],
  ['from=99999999999', 'No products match', false],
])('the typed price filter %s shows %j', async (query, shown, hasLamp) => {
  const { app } = await stockedShop()
  const { status, text } = await fetchFrom(app, `/products?${query}`)
  expect(status).toBe(200)
  expect(text).toContain(shown)
  expect(text.includes('Brass Lamp')).toBe(hasLamp)
})

test('the page of a search says so in its title', async () => {
  const { app } = await stockedShop()
  expect((await fetchFrom(app, '/products?q=lamp')).text).toContain('<title>Search results for “lamp”')
})
