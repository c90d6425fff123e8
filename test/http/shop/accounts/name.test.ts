/** Customers change their name, in the storefront and through the API. */

import { expect, test } from 'vitest'
import { fetchFrom, guest, startShop } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'

const account = { name: 'Ada Byron', email: 'ada@example.org', password: 'correct horse' }

test('the form changes the name, keeps the session, and refuses a name that is too long', async () => {
  const { app } = await startShop()
  const shopper = new Shopper(app)
  await shopper.open('/register')
  await shopper.send('/register', account)
  await shopper.open('/account/name')
  expect(shopper.form('/account/name')).toEqual({ name: 'Ada Byron' })
  expect((await shopper.send('/account/name', { name: 'x'.repeat(201) })).text).toContain('id="name-error"')
  const { text } = await shopper.send('/account/name', { name: ' Ada <King> ' })
  expect(text).toMatch(/Your name has been changed[^]*Ada &lt;King&gt;/)
  expect(text).not.toContain('Byron')
})

test('the API changes or removes an account’s name, and a guest has none', async () => {
  const { app } = await startShop()
  const token = String((await fetchFrom(app, '/api/accounts', { json: account })).json['token'])
  const change = (name: string, as = token) =>
    fetchFrom(app, '/api/account/name', { method: 'PUT', token: as, json: { name } })
  const readUser = async () => (await fetchFrom(app, '/api/session', { token })).json['user']
  expect((await change('Ada King')).status).toBe(204)
  expect(await readUser()).toMatchObject({ name: 'Ada King' })
  await change(' ')
  expect(await readUser()).not.toHaveProperty('name')
  expect((await change('Eve', (await guest(app)).token)).status).toBe(403)
})
