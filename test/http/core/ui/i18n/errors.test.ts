import { expect, test } from 'vitest'
import { withAdminLanguage } from '../../../../../http/core/ui/i18n/admin.ts'
import { translateMessage } from '../../../../../http/core/ui/i18n/errors.ts'

const inGerman = (message: string): string => withAdminLanguage('de', () => translateMessage(message))

test('a message is translated, and keeps its values', () => {
  expect(inGerman('the price is missing')).toBe('der Preis fehlt')
  expect(inGerman('at most 2 of line 1 are left to ship')).toBe(
    'von Position 1 sind nur noch 2 Stück zu versenden',
  )
  expect(inGerman('$& {title} is not in the catalog')).toBe('$& {title} ist nicht im Katalog')
})

test('a value that is a message is translated too', () => {
  expect(inGerman("an order that is cancelled can't be edited")).toBe(
    'eine Bestellung im Status „storniert“ kann nicht bearbeitet werden',
  )
  expect(
    inGerman("the file can't be imported: line 2, column 3: the row has too many cells; delete some"),
  ).toBe(
    'die Datei kann nicht importiert werden: Zeile 2, Spalte 3: ' +
      'die Zeile hat zu viele Zellen; löschen Sie einige',
  )
})

test.each([
  ['unknown', 'the moon is in the way'],
  ['already translated', 'Nicht gespeichert: Der Preis fehlt.'],
  ['very long', `${'x'.repeat(1_000)} is not in the catalog`],
])('a message that is %s stays as it is', (_kind, message) => {
  expect(inGerman(message)).toBe(message)
})

test('in English, and outside the admin, a message stays as it is', () => {
  const message = 'the price is missing'
  expect(withAdminLanguage('en', () => translateMessage(message))).toBe(message)
  expect(translateMessage(message)).toBe(message)
})
