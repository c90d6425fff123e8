import { expect, test } from 'vitest'
import { buyerContact, invoicingSettings } from '#test/fixtures/invoices.ts'
import { createStateMachine, orderId, replace } from '#test/fixtures/stores.ts'

test('an invoice can be reissued only if it exists, and only until its order has 250 documents', () => {
  const voter = createStateMachine()
  const order = orderId(1)
  voter.change(replace('lamp'))
  voter.shop.transaction(({ pricing }) => pricing.putSettings(invoicingSettings, voter.index))
  voter.place({ contact: buyerContact })
  const reissue = (sequence: number): string => {
    const invoice = `INV-${String(sequence).padStart(6, '0')}`
    return JSON.stringify(voter.run({ kind: 'order.reissue-invoice', order, invoice }))
  }
  expect(reissue(1)).toMatch(/no such invoice/)
  voter.run({ kind: 'order.invoice', order, shopName: 'Souk' })
  for (let sequence = 1; sequence <= 125; sequence += 1) reissue(sequence)
  expect(reissue(126)).toMatch(/\{count\} documents.*"count":250\b/)
  expect(voter.shop.invoices.get('INV-000051')).toMatchObject({ replaces: 'INV-000050' })
})
