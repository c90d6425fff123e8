/** Tests the checkers of payments and email: correct records pass, and each kind of error is reported. */

import { expect, test } from 'vitest'
import { History, type HistoryLine } from '#test/chaos/history.ts'
import type { LedgerEntry, MailRecord, PaymentRecord } from '#test/chaos/provider-records.ts'
import { findShortfalls } from '#test/chaos/shortfalls.ts'
import { checkHistory } from './all.ts'

function entry(status: string, by: string, reference: string, amount: number): LedgerEntry {
  return { order: 'a', status, by, reference, amount }
}

const paid = entry('paid', 'system', 'pi_1', 900)
const requested = entry('refund-requested', 'admin', 'first', 200)
const refunded = entry('refunded', 'system', 're_1', 200)
const failed = entry('refund-failed', 'system', 're_2', 300)
const made = { gateway: 'stripe', id: 're_1', order: 'a', amount: 200, status: 'succeeded' }
const captured = { gateway: 'paypal', id: 'C1', order: 'b', amount: 400 }
const recordedCapture = { ...entry('paid', 'system', 'C1', 400), order: 'b' }
const chargedBack = { ...entry('refunded', 'system', 'D1', 400), order: 'b', isChargeback: true } as const
const returned = { ...chargedBack, status: 'refund-failed', amount: 100 }
const books: PaymentRecord = {
  payments: [{ gateway: 'stripe', id: 'pi_1', order: 'a', amount: 900 }, captured],
  refunds: [made, { gateway: 'paypal', id: 're_2', order: 'a', amount: 300, status: 'failed' }],
  disputes: [{ ...captured, id: 'D1', amount: 300 }],
  held: ['b'],
  entries: [
    entry('paid', 'admin', 'transfer', 50),
    entry('refunded', 'admin', 'cash', 50),
    paid,
    recordedCapture,
    requested,
    refunded,
    entry('refund-requested', 'admin', 'second', 300),
    failed,
    chargedBack,
    returned,
  ],
  webhooks: { dropped: 1, doubled: 1, delayed: 1, reordered: 1, accepted: 1, crashed: 0 },
}
const first = { number: '1', to: 'a@chaos.test', messageId: '<1>' }
const second = { number: '2', to: 'b@chaos.test', messageId: '<2>' }
const mailbox: MailRecord = {
  orders: [first, second].map(({ number, to }) => ({ number, email: to })),
  confirmations: [first, second, first],
  failures: 1,
  deferrals: 1,
}

function createHistory(payments: Partial<PaymentRecord>, mail: Partial<MailRecord>, minutes = 1): History {
  const call = { process: 'payer', operation: 1, node: 'n1', calledMs: 1, returnedMs: 2, output: {} }
  const result = { outcome: 'ok', status: 202, problem: null } as const
  return new History([
    { type: 'run', seed: 1, nodes: 3, minutes, command: '', patience: 1, atMs: 0 },
    { type: 'attempt', kind: 'order.refund', input: { key: 'first' }, ...call, ...result },
    { type: 'final', of: 'payments', record: { ...books, ...payments }, atMs: 3 },
    { type: 'final', of: 'mail', record: { ...mailbox, ...mail }, atMs: 3 },
  ] satisfies HistoryLine[])
}

function check(payments: Partial<PaymentRecord>, mail: Partial<MailRecord> = {}): string[] {
  return checkHistory(createHistory(payments, mail)).map(({ guarantee, text }) => `${guarantee}: ${text}`)
}

function replace(old: LedgerEntry, ...entries: LedgerEntry[]): Partial<PaymentRecord> {
  return { entries: books.entries.flatMap((one) => (one === old ? entries : [one])) }
}

test('correct payment records pass the check, even if a confirmation email arrives twice', () => {
  expect(check({})).toEqual([])
})

test.each<[string, Partial<PaymentRecord>]>([
  ['P21: payment pi_1 of order a is recorded 0 times', replace(paid)],
  ['P21: payment pi_1 of order a is recorded 2 times', replace(paid, paid, paid)],
  ['P21: payment pi_1 is 900 for order a, and recorded as 9 for a', replace(paid, { ...paid, amount: 9 })],
  ['P21: payment pi_1 is 900 for order a, and recorded as 900 for b', replace(paid, { ...paid, order: 'b' })],
  ['P21: payment pi_1 is recorded, and no provider has it', { payments: [] }],
  ['P21: payment C1 of order b is recorded 0 times', replace(recordedCapture)],
  ['P21: payment C1 is recorded, and no provider has it', { payments: books.payments.slice(0, 1) }],
  ['P21: refund re_1 of order a is recorded 0 times', replace(refunded)],
  ['P21: refund re_1 of order a is recorded 2 times', replace(refunded, refunded, refunded)],
  ['P21: failed refund re_2 of order a is recorded 0 times', replace(failed)],
  [
    'P21: refund re_2 is recorded, and no provider has it',
    replace(failed, { ...failed, status: 'refunded' }),
  ],
  [
    'P21: order a requested refunds of 500, and the providers made 700',
    {
      refunds: [...books.refunds, { ...made, id: 're_3' }],
      ...replace(refunded, refunded, { ...refunded, reference: 're_3' }),
    },
  ],
  [
    'P21: order a requested refunds of 500, and the providers made 200',
    { refunds: [made], ...replace(failed) },
  ],
  [
    'P21: refund first was accepted 2 times',
    replace(requested, requested, { ...requested, status: 'refunded' }),
  ],
  ['P21: refund first was acknowledged, and is lost', replace(requested)],
  ['P21: dispute D1 of order b has taken 300, and 400 is recorded', replace(returned)],
  ['P21: chargeback D1 is recorded, and no provider has it', { disputes: [] }],
  ['P21: order a is held, and has lost no dispute', { held: ['a'] }],
  ['P9: 1 webhooks of providers got 500', { webhooks: { ...books.webhooks, crashed: 1 } }],
])('the payment checker reports "%s"', (violation, change) => {
  expect(check(change)).toContain(violation)
})

test.each([
  ['order 2 has no confirmation', [first]],
  ['the confirmation of order 1 has 2 Message-IDs', [first, second, { ...first, messageId: '<3>' }]],
  ['order 2 of b@chaos.test was confirmed to a@chaos.test', [first, { ...second, to: first.to }]],
  ['order 3 was confirmed, and is not placed', [first, second, { ...first, number: '3', messageId: '<3>' }]],
  ['several orders share the Message-ID <1>', [first, { ...second, messageId: '<1>' }]],
])('the email checker reports "P22: %s"', (text, confirmations) => {
  expect(check({}, { confirmations })).toEqual([`P22: ${text}`])
})

test('a run has tested too little without a payment, a refund and a confirmation email, and a long run also needs every fault of the providers', () => {
  const findNew = (history: History): string[] =>
    findShortfalls(history).filter((text) => !findShortfalls(createHistory({}, {})).includes(text))
  expect(findNew(createHistory({ payments: [], refunds: [] }, { confirmations: [] }, 0.2))).toEqual([
    'no payment was made at stripe',
    'no refund was made at stripe',
    'no payment was made at paypal',
    'no refund was made at paypal',
    'no order was confirmed',
  ])
  expect(findNew(createHistory({ webhooks: { ...books.webhooks, reordered: 0 } }, { failures: 0 }))).toEqual([
    'no webhook of a provider was reordered',
    'the SMTP server never failed',
  ])
})
