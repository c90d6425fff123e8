/** Checks the settings of the manual payment methods, for the admin page and the API. */

import { isQRIBAN, isValidBIC, isValidIBAN } from 'ibantools'
import { t } from '#http/core/ui/i18n/admin.ts'
import { toPlainText } from '#http/core/values/plain-text.ts'
import type { BankAccount } from '#node/shop/currency/bank-account.ts'
import type { PaymentSettings } from '#node/shop/orders/payment-methods.ts'
import { isCountry } from '#util/countries.ts'
import { requireValid, type FieldError } from '#util/field-errors.ts'

function normalizeAccount({ holder, iban, bic, bank }: BankAccount): BankAccount {
  const toLine = (text: string): string => text.replaceAll(/\s+/g, ' ')
  const toCode = (text: string): string => toPlainText(text).replaceAll(/[\s-]/g, '').toUpperCase()
  return { holder: toLine(holder), iban: toCode(iban), bic: toCode(bic), bank: toLine(bank) }
}

function* findAccountErrors({ holder, iban, bic }: BankAccount, path: string): Generator<FieldError> {
  if (holder === '') yield { path: `${path}.holder`, message: t('enter the name exactly as the bank has it') }
  if (!isValidIBAN(iban))
    yield { path: `${path}.iban`, message: t('not a valid IBAN; check it for a typing error') }
  else if (isQRIBAN(iban))
    yield {
      path: `${path}.iban`,
      message: t('a QR-IBAN can’t be paid with an order number; enter your account’s ordinary IBAN'),
    }
  if (bic !== '' && !isValidBIC(bic))
    yield { path: `${path}.bic`, message: t('not a valid BIC, which has 8 or 11 characters') }
}

/**
 * Normalizes and validates a bank account that a merchant has entered.
 * @throws `invalid-request` with `errors` for the fields of `account`
 */
export function prepareAccount(typed: BankAccount): BankAccount {
  const account = normalizeAccount(typed)
  requireValid([...findAccountErrors(account, 'account')])
  return account
}

function* findErrors({ bankTransfer: { account }, onDelivery }: PaymentSettings): Generator<FieldError> {
  if (account !== undefined) yield* findAccountErrors(account, 'bankTransfer.account')
  const unknown = onDelivery.countries?.find((code) => !isCountry(code))
  if (unknown !== undefined)
    yield {
      path: 'onDelivery.countries',
      message: t('{code} is not a country code, such as DE or US', { code: unknown.slice(0, 40) }),
    }
}

/**
 * Normalizes and validates the payment settings that a merchant has entered.
 * @throws `invalid-request` with `errors` by field
 */
export function preparePaymentSettings(typed: PaymentSettings): PaymentSettings {
  const { account } = typed.bankTransfer
  const bankTransfer = { ...typed.bankTransfer, ...(account && { account: normalizeAccount(account) }) }
  const settings = { ...typed, bankTransfer }
  requireValid([...findErrors(settings)])
  return settings
}
