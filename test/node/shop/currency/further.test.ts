/** Adding, changing and deleting further currencies. */

import { describe, expect, test } from 'vitest'
import { pastRulesMax } from '#node/shop/currency/further.ts'
import { findPriorPrice } from '#node/shop/currency/prices.ts'
import { francs, zloty } from '#test/fixtures/currencies.ts'
import { CurrencyShop } from '#test/fixtures/currency-shop.ts'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { dayMs } from '#util/durations.ts'
import { ReadSet } from '#util/read-set.ts'

const find = ({ voter }: CurrencyShop, code = 'PLN') => voter.shop.currency.findFurther(code)

describe('a change', () => {
  test.for([
    [{ code: 'PLN', rate: '5.29' }, 'rate: differs from 4.4 by more than a fifth'],
    [{ code: 'PLN', bookRate: '3.39' }, 'bookRate: differs from 4.25 by more than a fifth'],
    [{ ...zloty, code: 'SEK', rate: '11', bookRate: '0.09' }, 'bookRate: differs from 11'],
    [{ code: 'PLN', less: 100 }, 'less: must be less than the step'],
    [{ ...zloty, code: 'KWD' }, 'less: must end in 0'],
    [{ ...zloty, code: 'USD' }, 'code: must be a current ISO 4217 currency'],
    [{ ...zloty, code: 'XYZ' }, 'code: must be a current ISO 4217 currency'],
    [{ code: 'SEK', rate: '11' }, 'step: '],
  ] as const)('%o is refused', ([change, message]) => {
    const shop = new CurrencyShop()
    const before = shop.voter.shop.currency.listFurther()
    expect(() => shop.putCurrency(change)).toThrow(message)
    expect(shop.voter.shop.currency.listFurther()).toEqual(before)
  })

  test('of exactly a fifth needs no confirmation, and a larger one is accepted with one', () => {
    const shop = new CurrencyShop()
    shop.putCurrency({ code: 'PLN', rate: '5.28' })
    shop.putCurrency({ code: 'PLN', rate: '44' }, true)
    expect(find(shop)?.rate).toBe('44')
  })

  test('keeps the bank account, unless it names null', () => {
    const shop = new CurrencyShop()
    const account = { holder: 'Shop', iban: 'PL61109010140000071219812874', bic: '', bank: '' }
    shop.putCurrency({ code: 'PLN', account })
    shop.putCurrency({ code: 'PLN', rate: '4.5' })
    expect(find(shop)?.account).toEqual(account)
    shop.putCurrency({ code: 'PLN', account: null })
    expect(find(shop)).not.toHaveProperty('account')
  })

  test('takes a language from the currency that had it', () => {
    const shop = new CurrencyShop()
    shop.putCurrency({ code: 'CHF', languages: ['fr', 'pl'] })
    shop.putCurrency({ code: 'PLN', languages: ['pl'] })
    expect(find(shop, 'CHF')?.languages).toEqual(['fr'])
  })

  test('can’t add an eleventh currency', () => {
    const shop = new CurrencyShop()
    for (const code of ['SEK', 'NOK', 'DKK', 'GBP', 'CZK', 'RON', 'EUR']) shop.putCurrency({ ...zloty, code })
    expect(() => shop.putCurrency({ ...zloty, code: 'JPY' })).toThrow('at most 10')
  })

  test('can’t switch off a currency that another module still needs', () => {
    const shop = new CurrencyShop()
    shop.voter.shop.currency.guardSwitchOff((code) => (code === 'PLN' ? 'cards are open' : null))
    expect(() => shop.putCurrency({ code: 'PLN', isEnabled: false })).toThrow('cards are open')
    shop.putCurrency({ code: 'CHF', isEnabled: false })
    expect(find(shop, 'CHF')?.isEnabled).toBe(false)
  })
})

test('only a currency without orders can be deleted', () => {
  const shop = new CurrencyShop()
  shop.buy({ sock: 1 })
  expect(() => shop.run({ kind: 'currency.delete', code: 'PLN' })).toThrow('can only be switched off')
  shop.run({ kind: 'currency.delete', code: 'CHF' })
  expect(find(shop, 'CHF')).toBeNull()
})

test('only the earlier rules that can decide a prior price are kept, and none stands in for another', () => {
  const shop = new CurrencyShop()
  for (const rate of ['4.5', '4.6', '4.45']) shop.putCurrency({ code: 'PLN', rate })
  expect(find(shop)?.pastRules).toMatchObject([{ rate: '4.4' }])
  const findPrior = (since: string) =>
    findPriorPrice(
      { price: 15_000, isGiftCard: false },
      { ...find(shop)!, ownDigits: 2 },
      find(shop)!.pastRules,
      since,
    )
  let rises = 0
  const rise = (count: number) => {
    for (const last = rises + count; rises < last; rises += 1)
      shop.putCurrency({ code: 'PLN', rate: `4.5${1_000 + rises}1` })
  }
  rise(140)
  expect(find(shop)?.pastRules).toHaveLength(141)
  expect(findPrior('2000')).toBe(66_099)
  rise(pastRulesMax - 140)
  expect(find(shop)?.pastRules).toHaveLength(pastRulesMax)
  expect(findPrior('2000')).toBeNull()
})

test('a prior price has the rate of the first day that counts, if the rate has risen every day since', () => {
  const toInstant = (day: number) => new Date(day * dayMs).toISOString()
  const toRule = (day: number) => ({ rate: String((200 + day) / 10), step: 1, less: 0 })
  const past = Array.from({ length: 140 }, (_, day) => ({ ...toRule(day), until: toInstant(day + 1) }))
  const lira = { code: 'TRY', ...toRule(140), bookRate: '34', digits: 2, ownDigits: 2 }
  expect(findPriorPrice({ price: 10_000, isGiftCard: false }, lira, past, toInstant(70))).toBe(270_000)
})

test('a rate reaches non-voters, changes no product, and outdates only what has read that currency', async () => {
  const cluster = await startCluster({ nodes: 3, eligible: 2 })
  const [voter, , nonVoter] = cluster.hosts as [Host, Host, Host]
  const { currency, catalog, clusterTime } = nonVoter.api
  for (const added of [zloty, francs]) await cluster.run(currency.put(added))
  const version = catalog.version()
  const [inZloty, inFrancs] = ['PLN', 'CHF'].map((code) => {
    const reads = new ReadSet()
    reads.record(() => currency.findOffered(code))
    return reads
  })
  await cluster.run(voter.api.currency.put({ code: 'PLN', rate: '4.5' }))
  await cluster.waitFor('the rate', () => currency.resolve('PLN').rate === '4.5')
  expect({ zloty: inZloty!.verify(), francs: inFrancs!.verify() }).toEqual({ zloty: false, francs: true })
  expect(catalog.version()).toBe(version)
  const jacket = { price: 15_000, isGiftCard: false }
  expect(currency.findPriorPrice(jacket, 'PLN', 0)).toBe(66_099)
  expect(currency.findPriorPrice(jacket, 'PLN', clusterTime.calendarMs() + 60_000)).toBe(67_599)
})
