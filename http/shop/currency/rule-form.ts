/** The inputs of a currency's price rule, and the preview of the prices that they give. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { paragraph, table } from '#http/core/ui/components.ts'
import { field, type FormValues } from '#http/core/ui/forms/fields.ts'
import { Input, Invalid } from '#http/core/ui/forms/input.ts'
import { createInputs, type InputTypes } from '#http/core/ui/forms/inputs.ts'
import { describeRefusal, formatDecimal, toWritten } from '#http/core/ui/forms/numbers.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { isRefusal } from '#http/core/values/numbers.ts'
import { readExchangeRate } from '#http/core/values/rates.ts'
import { addTax, findAddedRate } from '#http/shop/catalog/shown-prices.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { rateSchema, sellingCurrencySchema, type SellingCurrency } from '#node/shop/currency/conversion.ts'
import { priceVariant } from '#node/shop/currency/prices.ts'
import { takePage } from '#util/batches.ts'
import { type Currency, getAmountStep } from '#util/currencies.ts'
import { type Ending, type EndingChoice, isSameEnding, listEndings } from './endings.ts'

const numeric = { lengthMax: 20, inputMode: 'decimal' } as const

/** Returns the input of an exchange rate. */
export function rateInput(
  input: InputTypes,
  { node, i18n: { locale } }: AppContext,
  label: string,
  ownHint?: string,
) {
  const hint = ownHint ?? t('What 1 {code} is worth in this currency.', node.currency.get())
  const expected = t('Enter a number above 0 and below 10 million, with at most eight decimal places.')
  const parse = (text: string): string | Invalid => {
    const rate = readExchangeRate(toWritten(text, locale))
    if (isRefusal(rate)) return new Invalid(describeRefusal(rate, text, locale, expected))
    return rateSchema.safeParse(rate).data ?? new Invalid(expected)
  }
  return input.text(label, { ...numeric, hint }).convert<string>(parse, (rate) => formatDecimal(rate, locale))
}

/** Returns the endings of the currency that the field `code` names. Before one is chosen, it has cents. */
function listTypedEndings({ node, i18n }: AppContext, code = ''): EndingChoice[] {
  const stored = node.currency.findFurther(code) ?? undefined
  return listEndings(node.currency.resolve(code), i18n.locale, stored)
}

/** Returns the list of price endings, which follows the field `code`. `stored` is the currency that is edited. */
export function endingInput(shop: AppContext, stored?: Currency): Input<Ending> {
  return new Input<Ending>({
    errorPath: /^(step|less)$/,
    format: (ending, name) => ({
      [name]: listTypedEndings(shop, stored?.code).find((one) => isSameEnding(one, ending))?.id ?? '',
    }),
    parse(typed, name) {
      const found = listTypedEndings(shop, stored?.code ?? typed['code']).find(({ id }) => id === typed[name])
      return found
        ? { step: found.step, less: found.less }
        : new Invalid(t('Choose an ending that this currency has.'))
    },
    render: (form, name) =>
      field(form, {
        name,
        label: t('Price ending'),
        hint: t('Converted prices are rounded up to it.'),
        choices: listTypedEndings(shop, stored?.code ?? form.typed['code']).map(({ id, label }) => [
          id,
          label,
        ]),
      }),
  })
}

/** Renders some of the catalog's prices as shoppers would see them by the typed rule, once that is valid. */
export function previewHtml(shop: AppContext, typed: FormValues): Html {
  const { node, i18n } = shop
  const own = node.currency.own()
  const { code, digits } = node.currency.resolve(typed['code'] ?? '')
  const rate = rateInput(createInputs(shop), shop, '').definition.parse(typed, 'rate')
  // If the currency lacks the chosen ending, its list shows the first one.
  const endings = listTypedEndings(shop, code)
  const ending = endings.find(({ id }) => id === typed['ending']) ?? endings[0]
  const { data: currency } = sellingCurrencySchema.safeParse({
    ...ending,
    rate,
    code,
    digits,
    ownDigits: own.digits,
    bookRate: '1',
  })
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
  const hint = t('With a currency and a rate, the preview shows some of your prices.')
  return html`<div id="prices" aria-live="polite">
    ${rows ? table('list', [t('Preview'), own.code, currency.code], rows) : paragraph(hint)}
  </div>`
}
