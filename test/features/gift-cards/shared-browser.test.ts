/** What a shopper has entered never passes to the next person at that browser. */

import { expect, test } from 'vitest'
import { putCode } from '#test/fixtures/checkout.ts'
import { fetchFrom } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { contact, issue, readBalance, startCardShop, toWords } from './card-shop.ts'

const password = 'correct horse battery staple'
const register = (shopper: Shopper, email: string) => shopper.post('/register', { email, password })

async function addBook(shopper: Shopper): Promise<string> {
  await shopper.post('/cart/items', { sku: 'BOOK', quantity: '1' })
  return toWords(await shopper.open('/checkout'))
}

/** Returns a browser in which a guest has entered a gift card and a discount code, and has then registered. */
async function enterCodes() {
  const { app } = await startCardShop()
  await putCode(app.node, 'TEN')
  const card = await issue(app, 5_000)
  const shopper = new Shopper(app)
  await addBook(shopper)
  for (const code of [card.code, 'TEN']) await shopper.send('/checkout', { ...contact, code, step: 'apply' })
  await register(shopper, 'ada@example.org')
  const endElsewhere = () =>
    fetchFrom(app, '/api/session?everywhere=true', {
      method: 'DELETE',
      token: shopper.cookie('souk_session')!,
    })
  return { app, card, shopper, endElsewhere }
}
type Scene = Awaited<ReturnType<typeof enterCodes>>

test('a guest who logs in keeps the card and the code', async () => {
  const { shopper } = await enterCodes()
  expect(toWords(await shopper.open('/checkout'))).toMatch(/TEN.*Gift card/)
})

const endings: Record<string, (scene: Scene) => Promise<unknown>> = {
  'logging out': ({ shopper }) => shopper.post('/logout', {}),
  'logging out everywhere': ({ shopper }) => shopper.post('/account/logout', {}),
  'deleting the account': ({ shopper }) => shopper.post('/account/delete', { password }),
  'logging out through the API': ({ shopper }) => shopper.open('/api/session', { method: 'DELETE' }),
  'a session that was ended elsewhere': ({ endElsewhere }) => endElsewhere(),
  'another person’s login': ({ shopper }) => register(shopper, 'bo@example.org'),
  'another person’s login through the API': ({ shopper }) =>
    shopper.open('/api/accounts', { json: { email: 'bo@example.org', password } }),
  'another person’s login after the session has ended': async ({ shopper, endElsewhere }) => {
    await endElsewhere()
    await register(shopper, 'bo@example.org')
  },
}

test.for(Object.keys(endings))(
  'the next order has neither the card nor the code after %s',
  async (ending) => {
    const scene = await enterCodes()
    const { app, card, shopper } = scene
    await endings[ending]!(scene)
    expect(await addBook(shopper)).not.toContain('TEN')
    await shopper.send('/checkout', contact)
    expect(shopper.path).toMatch(/^\/orders\//)
    expect(await readBalance(app, card.id)).toBe(5_000)
  },
)

test('a discount link that is opened after the session has ended still applies', async () => {
  const { shopper, endElsewhere } = await enterCodes()
  await endElsewhere()
  await shopper.open('/discount/TEN')
  expect(await addBook(shopper)).toContain('TEN')
  expect(shopper.cookie('souk_gift_cards')).toBeUndefined()
})
