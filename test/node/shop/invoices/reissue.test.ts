import { expect, test } from 'vitest'
import { findReissueProblem, reissueInvoice } from '../../../../node/shop/orders/reissue.ts'
import { buyerContact, invoicingSettings } from '../../../fixtures/invoices.ts'
import { createStateMachine, orderId, replace } from '../../../fixtures/stores.ts'

test('an order needs an invoice to get a new one, and gets only so many', () => {
  const voter = createStateMachine()
  const order = orderId(1)
  voter.change(replace('lamp'))
  voter.shop.transaction(({ pricing }) => pricing.putSettings(invoicingSettings, voter.index))
  voter.place({ contact: buyerContact })
  const findProblem = () =>
    voter.shop.transaction((rows) => findReissueProblem(rows, rows.orders.get(order)!))
  expect(findProblem()).toBe('the order has no invoice')
  voter.run({ kind: 'order.invoice', order, shopName: 'Souk' })
  const position = { index: voter.index, atMs: Date.UTC(2026, 1, 1) } as Parameters<typeof reissueInvoice>[2]
  for (let count = 0; count < 50; count += 1) {
    expect(findProblem()).toBeNull()
    voter.shop.transaction((rows) => reissueInvoice(rows, rows.orders.get(order)!, position))
  }
  expect(findProblem()).toMatch(/100 documents/)
  expect(voter.shop.invoices.get('INV-000051')).toMatchObject({ replaces: 'INV-000050' })
})
