/** Which cells of a file are whole codes, and which codes give others away. */

import { hash } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import { findCountingCodes } from '#features/gift-cards/import/counting-codes.ts'
import { findWholeCodes } from '#features/gift-cards/import/whole-codes.ts'
import { findCountingCards } from '#features/gift-cards/node/guessable.ts'

const base32 = '0123456789ABCDEFGHJKMNPQRSTVWXYZ'
const digits = '0123456789'

/** Returns codes that look random, and are the same in every run. */
function drawCodes(count: number, length: number, alphabet: string): string[] {
  return Array.from({ length: count }, (_, number) => {
    const bytes = hash('sha512', `${count} ${number}`, 'buffer')
    return Array.from({ length }, (_, at) => alphabet[bytes.readUInt16BE(2 * at) % alphabet.length]).join('')
  })
}

describe('a whole code', () => {
  test.for([
    'XXXX-XXXX-XXXX-1234',
    '6035-XXXX-XXXX-1234',
    '6035xxxxxxxx1234',
    '603 XXX XXX 234',
    '0000-0000-0000-1234',
    '•••• •••• •••• 7k2m',
    'ending in 5678',
    'ENDS WITH 5678',
    'not available',
    'NOT AVAILABLE',
    'see order 1001',
    'Outstanding balance',
    'redacted',
    'unbekannt',
    '1.23457E+15',
    'OTHER-CODE-1\tOTHER-CODE-2',
    'OTHER-CODE-1\nOTHER-CODE-2',
  ])('is not %j', (cell) => {
    expect(findWholeCodes(['7M2KQX9D', cell])).toEqual(['7M2KQX9D', undefined])
  })

  test.for([
    'SUMMERSALE2027',
    'XMAS 2026 A1',
    'GC 1234 5678 9012',
    'abcd efab cdef abcd',
    'KQZWXRTP',
    'AEIO-UAEI-OUAE',
  ])('is %j', (cell) => {
    expect(findWholeCodes([cell])).toEqual([cell.toUpperCase().replaceAll(/[ -]/g, '')])
  })

  test('may happen to look like a word, among codes of its layout', () => {
    expect(findWholeCodes(['7M2KQX9D', 'KAMOTERU'])).toEqual(['7M2KQX9D', 'KAMOTERU'])
  })
})

describe('the codes of a file', () => {
  test.for([
    ['CARD0001', 'CARD0002'],
    ['CARD0342', 'CARD0001', 'CARD0107'],
    ['GC00012027BERLIN', 'GC00022027BERLIN'],
    ['6035000000010018', '6035000000010026', '6035000000010034'],
    ['CARDAAAA', 'CARDAAAB', 'CARDAAAC'],
  ])('count up from %s, also among random ones', async (series) => {
    expect(await findCountingCodes(new Set([...drawCodes(3, 16, base32), ...series]))).toEqual(
      new Set(series),
    )
  })

  test('count up in a large file with gaps', async () => {
    const series = Array.from({ length: 5_000 }, (_, at) => String(40_000_000 + 37 * at))
    expect((await findCountingCodes(new Set(series))).size).toBe(series.length)
  })

  test.for([
    { count: 10_000, length: 8, alphabet: digits, prefix: '' },
    { count: 500, length: 8, alphabet: digits, prefix: '60350000' },
    { count: 10_000, length: 8, alphabet: base32, prefix: 'GIFT2027' },
  ])(
    'don’t count up if $count have $length random characters',
    async ({ count, length, alphabet, prefix }) => {
      const codes = drawCodes(count, length, alphabet).map((code) => prefix + code)
      expect(await findCountingCodes(new Set(codes))).toEqual(new Set())
    },
  )
})

describe('the endings of stored cards', () => {
  const toCards = (endings: readonly string[], issuedAt = '') => endings.map((last4) => ({ last4, issuedAt }))

  test.for([
    ['01', '02'],
    ['07', '05', '08', '06'],
    ['0018', '0026', '0034', '0059'],
    Array.from({ length: 200 }, (_, at) => String(100 + at).slice(-2)),
  ])('count up from %s, also beside another import', (endings) => {
    const series = toCards(endings)
    const others = toCards(drawCodes(150, endings[0]!.length, base32), 'later')
    expect(findCountingCards([...series, ...others])).toEqual(new Set(series))
  })

  test('count up from one import to the next', () => {
    expect(findCountingCards([...toCards(['01'], 'first'), ...toCards(['02'], 'second')]).size).toBe(2)
  })

  test('don’t count up if they are random digits', () => {
    for (const count of [3, 10, 200])
      for (const length of [2, 4])
        expect(findCountingCards(toCards(drawCodes(count, length, digits))).size).toBe(0)
  })
})
