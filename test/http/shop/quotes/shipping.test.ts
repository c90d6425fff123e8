/** The admin forms for regions, pickups, the order of methods, and the limits of a free-shipping code. */

import { expect, test } from 'vitest'
import { listErrors, openAdmin } from './clients.ts'

const path = '/admin/shipping'

test('places are typed by name, code or range, and survive another save', async () => {
  const { fill, settings, ratePaths } = await openAdmin()
  await fill(`${path}/new`, { name: 'Islands', price: '15', only: '27498, 25980-25999\n18565' })
  const abroad = {
    name: 'World',
    price: '59',
    'country.*': 'on',
    except: 'Russia\nUS: Alaska\nGB: iv\nes: 35*',
  }
  await fill(`${path}/new`, abroad)
  const { shippingRates } = settings()
  expect(shippingRates).toMatchObject([
    { only: [{ country: 'DE', postalCodes: '27498' }, { postalCodes: '25980...25999' }, {}] },
    {
      except: [
        { country: 'RU' },
        { region: 'AK' },
        { postalCodes: 'IV' },
        { country: 'ES', postalCodes: '35' },
      ],
    },
  ])
  for (const rate of await ratePaths(path)) await fill(rate, {})
  expect(settings().shippingRates).toEqual(shippingRates)
})

test.for([
  [{ only: 'Atlantis' }, 'only'],
  [{ only: '25999...25980' }, 'only'],
  [{ only: 'US: Alaska' }, 'only'],
  [{ except: '2A498' }, 'except'],
  [{ isPickup: 'on' }, 'instructions'],
] as const)('%j gets an error at its field', async ([typed, name]) => {
  const { fill, settings } = await openAdmin()
  const response = await fill(`${path}/new`, { name: 'Post', price: '5', ...typed })
  expect([listErrors(response), settings().shippingRates]).toEqual([[name], []])
})

test('a new delivery goes before the pickup, and the merchant can move any method up', async () => {
  const { clerk, fill, settings } = await openAdmin()
  const listNames = () =>
    settings()
      .shippingRates.map(({ name }) => name)
      .join()
  await fill(`${path}/new`, { name: 'Pickup', price: '0', isPickup: 'on', instructions: 'Markt 1' })
  for (const name of ['Express', 'Standard'])
    await fill(`${path}/new`, { name, price: '5', 'country.DE': 'on' })
  expect(listNames()).toBe('Express,Standard,Pickup')
  for (let click = 0; click < 2; click += 1)
    await clerk.post(`${path}/order`, { name: 'Standard', before: 'Express' })
  expect(listNames()).toBe('Standard,Express,Pickup')
})

test('a free-shipping code keeps its methods and its highest price', async () => {
  const { app, fill } = await openAdmin()
  await fill(`${path}/new`, { name: 'Express', price: '15' })
  await fill('/admin/discounts/new', {
    code: 'FAST',
    type: 'free-shipping',
    'method.Express': 'on',
    priceMax: '20',
  })
  await fill('/admin/discounts/FAST', {})
  expect((await app.node.discounts.get('FAST'))?.value).toEqual({
    type: 'free-shipping',
    methods: ['Express'],
    priceMax: 2_000,
  })
})
