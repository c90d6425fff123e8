import { expect, test } from 'vitest'
import { z } from 'zod'
import { check } from '#http/core/routes/input.ts'
import { encode, inCurrency, moneyBody, moneyResponse } from '#http/core/routes/money.ts'

const yen = { code: 'JPY', digits: 0 }
const body = z.compile(z.object({ fees: z.array(moneyBody) }))

test('encoding a response adds the currency to amounts and drops undeclared fields, and decoding returns the same amounts', () => {
  const stored = { fees: [500], token: 'internal' }
  const json = encode(z.object({ fees: z.array(moneyResponse) }), stored, yen)
  expect(json).toEqual({ fees: [{ amount: 500, currency: 'JPY', digits: 0 }] })
  expect(inCurrency(yen, () => body.parse(json))).toEqual({ fees: [500] })
})

test('an amount with the wrong currency or number of decimals is reported as an error of that field', () => {
  const fees = [
    { amount: 1, currency: 'EUR', digits: 2 },
    { amount: 1, currency: 'JPY', digits: 2 },
  ]
  expect(inCurrency(yen, () => body.safeParse({ fees })).error?.issues).toMatchObject([
    { path: ['fees', 0, 'currency'], message: 'must be JPY' },
    { path: ['fees', 1, 'digits'], message: 'amounts in this shop have 0 digits, not 2' },
  ])
  expect(() => inCurrency(yen, () => check(body, { fees }, 'body'))).toThrow(/^fees\.0\.currency: /)
})

test('inCurrency resets the active currency, even if parsing throws', () => {
  expect(() => inCurrency(yen, () => body.parse({}))).toThrow('fees')
  expect(() => moneyResponse.encode(1)).toThrow('a money codec runs only in')
})
