import { html } from 'hono/html'
import { IntlMessageFormat } from 'intl-messageformat'
import { expect, test } from 'vitest'
import { I18n } from '../../../../../http/core/ui/i18n/messages.ts'
import de from '../../../../../http/i18n/de.json' with { type: 'json' }
import en from '../../../../../http/i18n/en.json' with { type: 'json' }

/** Returns the names of a message's placeholders. */
function listPlaceholders(text: string): string[] {
  const found = JSON.stringify(new IntlMessageFormat(text, 'en', undefined, { ignoreTag: true }).getAst())
  // In the ICU AST, type 0 is a literal and type 7 is the `#` of a plural. All other types have a name.
  return [
    ...new Set([...found.matchAll(/"type":[1-6],"value":"(\w+)"/g)].map(([, name]) => name as string)),
  ].sort()
}

test('every language has every message, with the same placeholders', () => {
  const shapes = (texts: { readonly [name: string]: string }): object =>
    Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, listPlaceholders(text)]))
  expect(shapes(de)).toEqual(shapes(en))
})

test('money and dates follow the locale, and overrides replace built-in messages', () => {
  const i18n = new I18n('de-AT', () => 2, { 'frame.cart': 'Wagerl' })
  expect([i18n.t('frame.cart'), i18n.t('frame.search')]).toEqual(['Wagerl', 'Suchen'])
  expect(i18n.money(123_456, 'EUR').replace(/\s/, ' ')).toBe('€ 1.234,56')
  expect(i18n.day('2026-12-24T12:00:00Z')).toBe('24. Dezember 2026')
  expect(new I18n('fr', () => 2).t('frame.cart')).toBe('Cart')
})

test('amounts have the digits of the shop, whatever the runtime assumes for the currency', () => {
  const money = (digits: number): string => new I18n('en', () => digits).money(499_050, 'HUF')
  expect([0, 2].map((digits) => money(digits).slice(4))).toEqual(['499,050', '4,990.50'])
})

test('user input in a message is HTML-escaped', async () => {
  const i18n = new I18n('en', () => 2, { 'frame.cart': 'See {link} of {name}' })
  const written = i18n.write('frame.cart', { link: html`<a href="/cart">the cart</a>`, name: '<b>' })
  expect((await written).toString()).toBe('See <a href="/cart">the cart</a> of &lt;b&gt;')
})
