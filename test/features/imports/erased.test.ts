/** An old file does not bring back a person whose data was erased. */

import { expect, test } from 'vitest'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { startImportingShop } from './importing-shop.ts'

const asSubscribers = '?kind=subscribers&consent=by-column&wording=Old'
const skipped = { message: 'People whose data was erased were not imported again.', count: 1 }
const toFile = (email: string, consent = 'yes'): string =>
  `Email,First Name,Accepts Email Marketing\n${email},Ada,${consent}\nbo@example.org,Bo,yes\n`

/** Starts a shop that has imported Ada and Bo as customers and subscribers, and has then erased Ada. */
async function startShopWithoutAda() {
  const shop = await startImportingShop()
  for (const query of ['', asSubscribers]) await shop.load(toFile('ada@möbel.example'), query)
  await fetchFrom(shop.app, '/api/admin/erasures', { headers: asAdmin, json: { email: 'ada@möbel.example' } })
  const findAda = async () => {
    const { account, rowsByModule } = await shop.app.node.erasures.preview('ada@möbel.example')
    return { hasAccount: account !== null, isOnList: rowsByModule['subscribers'] === 1 }
  }
  return { ...shop, findAda }
}

test.for([
  ['customers', '?kind=customers'],
  ['subscribers', asSubscribers],
])(
  'an import of %s skips and counts an erased address in any spelling, as its preview says',
  async ([, query]) => {
    const { load, findAda } = await startShopWithoutAda()
    for (const email of [
      'ada@möbel.example',
      ' ADA@MÖBEL.example',
      'ada@xn--mbel-5qa.example',
      'ａda\u200b@möbel.example',
    ])
      for (const dryRun of [true, false]) {
        const { warnings } = await load(toFile(email), `${query}&dryRun=${dryRun}`)
        expect(warnings).toContainEqual(expect.objectContaining(skipped))
      }
    expect(await findAda()).toEqual({ hasAccount: false, isOnList: false })
  },
)

test('a file of people who have left does not store an erased address either', async () => {
  const { load, findAda } = await startShopWithoutAda()
  const report = await load(toFile('ada@möbel.example', 'unsubscribed'), asSubscribers)
  expect(report.warnings).toMatchObject([skipped])
  expect(await findAda()).toMatchObject({ isOnList: false })
})

test('the endpoint that imports subscribers as JSON counts an erased address', async () => {
  const { app } = await startShopWithoutAda()
  const subscribers = [{ email: 'Ada@möbel.example' }, { email: 'cy@example.org' }]
  const request = { headers: asAdmin, json: { wording: 'Old', subscribers } }
  const { json } = await fetchFrom(app, '/api/admin/subscribers/import', request)
  expect(json).toEqual({ subscribed: 1, unsubscribed: 0, unchanged: 0, left: 0, erased: 1 })
})

test('an erased person can register again', async () => {
  const { app, findAda } = await startShopWithoutAda()
  await app.node.users.register({ email: 'ada@xn--mbel-5qa.example', password: 'correct horse' })
  expect(await findAda()).toMatchObject({ hasAccount: true })
})
