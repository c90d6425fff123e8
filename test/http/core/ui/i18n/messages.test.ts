import { html } from 'hono/html'
import { expect, test } from 'vitest'
import { listLanguageProblems } from '#http/core/ui/i18n/check.ts'
import { languageTags, readLanguage } from '#http/core/ui/i18n/languages.ts'
import { I18n } from '#http/core/ui/i18n/messages.ts'
import en from '#http/i18n/en.json' with { type: 'json' }

test('every language has every message, with the same placeholders', () => {
  expect(languageTags).toEqual(expect.arrayContaining(['de', 'es', 'fr', 'it', 'nl', 'pl', 'sv']))
  for (const tag of languageTags) {
    expect(listLanguageProblems(readLanguage(tag).messages), JSON.stringify(tag)).toEqual([])
  }
})

test('the check of a language file reports missing, unknown and invalid messages', () => {
  const { 'frame.cart': _, ...others } = en
  const messages = { ...others, 'frame.search': '{', 'problem.number': 'No number', 'frame.none': 'None' }
  expect(listLanguageProblems(messages).map((problem) => problem.split(':')[0])).toEqual([
    'frame.search',
    'frame.cart',
    'problem.number',
    'frame.none',
  ])
})

test('pages and emails declare the shop’s locale as their language only if Souk or the merchant has translated them', () => {
  const frame = Object.fromEntries(Object.entries(en).filter(([key]) => key.startsWith('frame.')))
  expect(new I18n('fr-CA', () => 2).languages).toEqual({ page: 'fr-CA', mail: 'fr-CA', document: 'fr-CA' })
  expect(new I18n('cs', () => 2, { 'frame.cart': 'Košík' }).languages.page).toBe('en')
  expect(new I18n('cs', () => 2, frame).languages).toEqual({ page: 'cs', mail: 'en', document: 'en' })
})

test('money and dates follow the locale, and overrides replace built-in messages', () => {
  const i18n = new I18n('de-AT', () => 2, { 'frame.cart': 'Wagerl' })
  expect(i18n.t('frame.cart')).toBe('Wagerl')
  expect(i18n.t('frame.search')).toBe('Suchen')
  expect(i18n.money(123_456, 'EUR').replace(/\s/, ' ')).toBe('€ 1.234,56')
  expect(i18n.day('2026-12-24T12:00:00Z')).toBe('24. Dezember 2026')
  expect(new I18n('cs', () => 2).t('frame.cart')).toBe('Cart')
})

test('amounts use the shop’s stored number of decimals, whatever the runtime assumes for the currency', () => {
  const money = (digits: number): string => new I18n('en', () => digits).money(499_050, 'HUF')
  expect([0, 2].map((digits) => money(digits).slice(4))).toEqual(['499,050', '4,990.50'])
})

test('user input in a message is HTML-escaped', async () => {
  const i18n = new I18n('en', () => 2, { 'frame.cart': 'See {link} of {name}' })
  const written = i18n.write('frame.cart', { link: html`<a href="/cart">the cart</a>`, name: '<b>' })
  expect((await written).toString()).toBe('See <a href="/cart">the cart</a> of &lt;b&gt;')
})

test('Polish counts in its three plural forms', () => {
  const i18n = new I18n('pl', () => 2)
  const counted = [1, 2, 5, 22].map((count) => i18n.t('catalog.count', { count }))
  expect(counted).toEqual(['1 produkt', '2 produkty', '5 produktów', '22 produkty'])
})
