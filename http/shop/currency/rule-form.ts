/** The inputs of a currency's price rule, and the preview of the prices that they give. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { paragraph, table } from '#http/core/ui/components.ts'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import { Invalid, parseInputs } from '#http/core/ui/forms/input.ts'
import { createInputs, type InputTypes } from '#http/core/ui/forms/inputs.ts'
import {
  describeRefusal,
  formatAmount,
  formatDecimal,
  readTypedAmount,
  toWritten,
} from '#http/core/ui/forms/numbers.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { isRefusal } from '#http/core/values/numbers.ts'
import { readExchangeRate } from '#http/core/values/rates.ts'
import { addTax, findAddedRate } from '#http/shop/catalog/shown-prices.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import {
  priceStepMax,
  rateSchema,
  sellingCurrencySchema,
  type SellingCurrency,
} from '#node/shop/currency/conversion.ts'
import { priceVariant } from '#node/shop/currency/prices.ts'
import { takePage } from '#util/batches.ts'
import { getAmountStep } from '#util/currencies.ts'

const numeric = { lengthMax: 20, inputMode: 'decimal' } as const

/** Returns the input of an exchange rate. */
export function rateInput(input: InputTypes, { node, i18n: { locale } }: AppContext, label: string) {
  const hint = t('What 1 {code} is worth in this currency.', node.currency.get())
  const expected = t('Enter a number above 0 and below 10 million, with at most eight decimal places.')
  const parse = (text: string): string | Invalid => {
    const rate = readExchangeRate(toWritten(text, locale))
    if (isRefusal(rate)) return new Invalid(describeRefusal(rate, text, locale, expected))
    return rateSchema.safeParse(rate).data ?? new Invalid(expected)
  }
  return input.text(label, { ...numeric, hint }).convert<string>(parse, (rate) => formatDecimal(rate, locale))
}

/**
 * Returns the inputs of a price rule. Its amounts are in the currency that the field `code` names.
 * `storedDigits` are those of an existing currency.
 */
export function createRuleInputs(input: InputTypes, shop: AppContext, storedDigits = 0) {
  const { locale } = shop.i18n
  const amount = (label: string, hint: string, isPositive = false) =>
    input.text(label, { ...numeric, hint }).convert<number>(
      (text, { code = '' }) => {
        const format = { ...shop.node.currency.resolve(code), locale }
        const read = readTypedAmount(text, format, { isPositive, max: priceStepMax })
        return typeof read === 'number' ? read : new Invalid(read)
      },
      (stored) => formatAmount(stored, locale, storedDigits),
    )
  return {
    rate: rateInput(input, shop, t('Rate for prices')),
    step: amount(
      t('Step between prices'),
      t('Prices are rounded up. With 1.00, they are whole numbers.'),
      true,
    ),
    less: amount(t('Below each step'), t('With 0.01 below a step of 1.00, prices end in .99.')).default(0),
  }
}

/** Renders some of the catalog's prices as shoppers would see them by the typed rule, once that is valid. */
export function previewHtml(shop: AppContext, typed: FormValues): Html {
  const { node, i18n } = shop
  const own = node.currency.own()
  const { code, digits } = node.currency.resolve(typed['code'] ?? '')
  const rule = parseInputs(createRuleInputs(createInputs(shop), shop), typed)
  const { data: currency } = sellingCurrencySchema.safeParse(
    rule instanceof Invalid ? null : { ...rule, code, digits, ownDigits: own.digits, bookRate: '1' },
  )
  const listed = (['price', 'newest', '-price'] as const)
    .values()
    .flatMap((sort) => node.search.products({ status: 'active', sort, limit: 2 }).items)
  // Show fewer prices if the products are very large.
  const products = takePage(listed).map((json) => JSON.parse(json) as Product)
  const toRow = ({ title, isGiftCard, variants: [variant] }: Product, wanted: SellingCurrency) => [
    title,
    ...[own, wanted].map((one) => {
      const price = priceVariant({ price: variant!.price.amount, isGiftCard }, { currency: one })
      return i18n.money(addTax(price, findAddedRate(node, variant!), getAmountStep(one)), one.code)
    }),
  ]
  const rows =
    currency &&
    [...new Map(products.map((product) => [product.handle, product])).values()].map((one) =>
      toRow(one, currency),
    )
  const hint = t('With a currency, a rate and a step, the preview shows some of your prices.')
  return html`<div id="prices" aria-live="polite">
    ${rows ? table('list', [t('Preview'), own.code, currency.code], rows) : paragraph(hint)}
  </div>`
}
