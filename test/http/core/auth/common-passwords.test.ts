import { expect, test } from 'vitest'
import { requireUncommon } from '../../../../http/core/auth/common-passwords.ts'
import { fetchFrom, startShop } from '../../../fixtures/shop.ts'
import { AdminClient } from '../../admin-client.ts'

const names = ['Lamp Shop', 'grace.h@example.org']

test.for([
  'password1234',
  'Sunshine2027!',
  'passwordpassword',
  'xkxkxkxkxkxk',
  'LampShop2027',
  'grace.h@example.org',
])('%s is refused', async (password) => {
  await expect(requireUncommon(password, names)).rejects.toMatchObject({ code: 'invalid-request' })
})

test.for(['correct horse battery', '830174620951', 'тихий вечер у моря'])(
  '%s is accepted',
  async (password) => {
    await expect(requireUncommon(password, names)).resolves.toBeUndefined()
  },
)

test('a shopper can’t choose a common password, and is told why', async () => {
  const { app } = await startShop()
  const account = { email: 'ada@example.org', password: 'password1234' }
  const browser = new AdminClient(app)
  expect((await fetchFrom(app, '/api/accounts', { json: account })).text).toContain('too easy to guess')
  expect((await browser.post('/register', account)).text).toContain('too easy to guess')
  await browser.post('/register', { ...account, password: 'correct horse' })
  const change = { current: 'correct horse', password: account.password }
  expect((await browser.post('/account/password', change)).text).toContain('too easy to guess')
})
