import { describe, expect, test } from 'vitest'
import { createEpcMatrix, createEpcPayload } from '#http/shop/orders/payment/epc-qr.ts'

const account = { holder: 'Töpferei Müller', iban: 'DE89370400440532013000', bic: '', bank: 'Commerzbank' }

describe('the EPC QR code', () => {
  test('has one field on each line, even if the account holder’s name contains a line break', () => {
    expect(createEpcPayload({ ...account, holder: 'Töpferei\r\nMüller' }, 1_680, 'S-000123')).toBe(
      'BCD\n002\n1\nSCT\n\nTöpferei Müller\nDE89370400440532013000\nEUR16.80\n\n\nS-000123',
    )
  })

  test('needs a BIC only outside the EEA', () => {
    const countries = ['NO', 'IS', 'LI', 'CH', 'GB', 'GI', 'MC', 'SM', 'AD', 'VA']
    const listWithCode = (bic: string) =>
      countries.filter((country) => createEpcPayload({ ...account, iban: `${country}00`, bic }, 1, 'S-1'))
    expect(listWithCode('')).toEqual(['NO', 'IS', 'LI'])
    expect(listWithCode('POFICHBE')).toEqual(countries)
  })

  test('is a square matrix without a margin', () => {
    const rows = createEpcMatrix(account, 1_680, 'S-000123')!
    expect(rows.map((row) => row.length)).toEqual(rows.map(() => rows.length))
    expect(rows[0]!.slice(0, 8).map(Number).join('')).toBe('11111110')
  })

  test.each([
    ['no amount', account, 0, 'S-1'],
    ['a billion euros', account, 100_000_000_000, 'S-1'],
    ['an account outside SEPA', { ...account, iban: 'BR1800360305000010009795493C1' }, 100, 'S-1'],
    ['a QR-IBAN', { ...account, iban: 'CH4431999123000889012', bic: 'POFICHBE' }, 100, 'S-1'],
    ['more than 331 bytes', { ...account, holder: '陶'.repeat(70) }, 100, 'x'.repeat(100)],
  ])('is left out for %s', (_name, to, amountCents, reference) => {
    expect(createEpcMatrix(to, amountCents, reference)).toBeNull()
  })
})
