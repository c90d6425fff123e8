import { expect, test } from 'vitest'
import { PaymentMethodService } from '#node/shop/payments/methods.ts'
import { connectPayPal } from '#test/fixtures/paypal/connection.ts'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'

test('the checkout offers the enabled payment methods, and bank transfer can’t be enabled without instructions', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const { payments, settings, currency } = cluster.hosts[0]!.api
  const enable = (instructions: string) => {
    const method = { enabled: true, instructions }
    return cluster.run(payments.configure({ bankTransfer: method, onDelivery: method }, 0))
  }
  await expect(enable('')).rejects.toMatchObject({
    data: { errors: [{ path: 'bankTransfer.instructions' }] },
  })
  expect(payments.listMethods()).toEqual([])
  await enable('Account 1')
  expect(payments.listMethods()).toEqual(['bank-transfer', 'on-delivery'])
  expect(payments.listMethods({ requiresShipping: false })).toEqual(['bank-transfer'])
  const listGateways = () => [connectPayPal().port.definition]
  expect(
    new PaymentMethodService(
      settings,
      { list: listGateways, listOffered: listGateways },
      currency,
    ).listMethods({
      requiresShipping: false,
    }),
  ).toEqual(['online', 'bank-transfer'])
})
