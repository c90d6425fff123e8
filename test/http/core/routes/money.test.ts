import { expect, test } from 'vitest'
import { z } from 'zod'
import { check } from '#http/core/routes/input.ts'
import { encode, inCurrency, moneyBody, moneyResponse } from '#http/core/routes/money.ts'

const yen = { code: 'JPY', digits: 0 }
const body = z.compile(inCurrency(z.object({ fees: z.array(moneyBody) }), yen))

test('encoding a response adds the currency to amounts and drops undeclared fields, and decoding returns the same amounts', () => {
  const stored = { fees: [500], token: 'internal' }
  const json = encode(z.object({ fees: z.array(moneyResponse) }), stored, yen)
  expect(json).toEqual({ fees: [{ amount: 500, currency: 'JPY', digits: 0 }] })
  expect(body.parse(json)).toEqual({ fees: [500] })
})

test('an amount with the wrong currency or number of decimals is reported as an error of that field', () => {
  const fees = [
    { amount: 1, currency: 'EUR', digits: 2 },
    { amount: 1, currency: 'JPY', digits: 2 },
  ]
  expect(body.safeParse({ fees }).error?.issues).toMatchObject([
    { path: ['fees', 0, 'currency'], message: 'must be JPY' },
    { path: ['fees', 1, 'digits'], message: 'amounts in this shop have 0 digits, not 2' },
  ])
  expect(() => check(body, { fees }, 'body')).toThrow(/^fees\.0\.currency: /)
})

test('a schema serves several currencies at once, keeps its rules and defaults, and needs a currency', () => {
  const schema = z
    .strictObject({
      value: z.discriminatedUnion('type', [z.object({ type: z.literal('amount'), amount: moneyBody })]),
      limits: z.record(z.string(), moneyBody.nullable()).default({}),
    })
    .refine(({ value }) => value.amount > 0)
  const toJson = (amount: number) => ({ value: { type: 'amount', amount: { amount, currency: 'JPY' } } })
  const [inYen, inEuros] = [inCurrency(schema, yen), inCurrency(schema, { code: 'EUR', digits: 2 })]
  expect(inYen.parse(toJson(5))).toEqual({ value: { type: 'amount', amount: 5 }, limits: {} })
  expect(inYen.safeParse(toJson(0)).success).toBe(false)
  expect(inYen.safeParse({ ...toJson(5), other: 1 }).success).toBe(false)
  expect(() => inEuros.parse(toJson(5))).toThrow('must be EUR')
  expect(inCurrency(schema, { ...yen })).toBe(inYen)
  expect(() => schema.parse(toJson(5))).toThrow('runs only through')
})
