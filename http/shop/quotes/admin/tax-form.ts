/** The inputs of a tax rate. */

import type { AppContext } from '#http/core/context.ts'
import { type Choice, disclosure, pair, section, toChoices } from '#http/core/ui/forms/fields.ts'
import { Input, Invalid } from '#http/core/ui/forms/input.ts'
import type { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { readTaxClass } from '#http/core/values/codes.ts'
import { getAddressRules } from '#http/shop/addresses/rules.ts'
import { exemptionNoteLengthMax, type getReason } from '#node/shop/quotes/exemption.ts'
import { otherCountries } from '#node/shop/quotes/places.ts'
import { sumPercents } from '#node/shop/quotes/rounding.ts'
import { taxNameLengthMax, type TaxPart, type TaxRate } from '#node/shop/quotes/tax-rate.ts'
import { describeCountries, listRegionChoices, regionLabel } from './places.ts'

/** The labels for the reasons why no tax is charged. Translate a label with `t` before showing it. */
export const exemptionLabels = {
  export: msg('exemption|Export'),
  'small-business': msg('Small business'),
  'not-registered': msg('Not registered there'),
  other: msg('Another reason'),
} as const

const reasonLabels = {
  ...exemptionLabels,
  'intra-community': msg('Intra-community supply of goods'),
  'reverse-charge': msg('Services with reverse charge'),
  voucher: msg('Sale of gift cards'),
} as const

/** Returns the label of any reason why no tax is charged, in the admin's language. */
export function formatReason(reason: ReturnType<typeof getReason>): string {
  return t(reasonLabels[reason])
}

/** Returns the inputs for an additional tax within one rate, such as Canada's PST on top of GST. */
function furtherTaxInput(input: InputTypes, position: number): Input<TaxPart | null> {
  const parts = {
    name: input
      .text(t('Name'), {
        name: `name${position}`,
        lengthMax: taxNameLengthMax,
        placeholder: 'PST',
        marker: '',
      })
      .optional(),
    rate: input.percent(t('tax|Rate'), { name: `rate${position}`, marker: '' }).optional(),
    skipsShipping: input.checkbox(t('Not charged on shipping'), { name: `skipsShipping${position}` }),
  }
  return input
    .group(parts, ({ name, rate, skipsShipping }) => [pair(rate, name), skipsShipping])
    .convert<TaxPart | null>(
      ({ name, rate, skipsShipping }) => {
        if (name === null && rate === null) return null
        if (name === null) return new Invalid({ [`name${position}`]: t('Enter a name.') })
        if (rate === null) return new Invalid({ [`rate${position}`]: t('Enter a percentage.') })
        return { name, rate, ...(skipsShipping && { skipsShipping }) }
      },
      (part) => (part === null ? undefined : { ...part, skipsShipping: part.skipsShipping === true }),
    )
}

function exemptionInputs(input: InputTypes, { node }: AppContext) {
  const hint = t(
    'Without it, invoices give the reason in general words. Enter the section of the law if yours must name it.',
  )
  const deduction = input.checkbox(t('Take my own tax off the products’ prices'), {
    hint: t('A product at 119.00 with 19% included then costs 100.00. Shipping costs what its rate says.'),
  })
  const reasons = toChoices(exemptionLabels)
  return {
    reason: input.select(t('Reason'), [['', ''], ...reasons]).optional(),
    note: input.text(t('Text on invoices'), { lengthMax: exemptionNoteLengthMax, hint }).default(''),
    deductsHomeTax: node.quotes.checkoutSettings.pricesIncludeTax ? deduction : input.fixed(false),
  }
}

function placeInputs(input: InputTypes, country: string, stored: TaxRate | undefined) {
  const isCountry = country !== otherCountries
  const choices: Choice[] = [['', t('Whole country')], ...(isCountry ? listRegionChoices(country) : [])]
  const postalPrefix = input.text(t('Postal code starts with'), { lengthMax: 12 }).optional()
  return {
    region: choices.length > 1 ? input.text(regionLabel(country), { choices }).optional() : input.fixed(null),
    postalPrefix:
      isCountry && getAddressRules(country).postalCode !== null ? postalPrefix : input.fixed(null),
    // Show the city input only if the stored rate has a city. Cities come only from imported tax tables.
    city:
      stored?.city === undefined ? input.fixed('') : input.text(t('City'), { lengthMax: 100 }).default(''),
  }
}

function rateInputs(input: InputTypes, shop: AppContext, country: string, stored: TaxRate | undefined) {
  const further = stored?.parts?.slice(1) ?? []
  const furtherInputs = Array.from({ length: Math.max(1, further.length) }, (_, index) =>
    furtherTaxInput(input, index + 2),
  )
  return {
    // This form has no input for the country, so show errors about the country beside the percentage. The
    // only such error is that this tax rate overlaps another.
    rate: input.percent(t('tax|Rate'), { errorPath: /^taxRates\.\d+\.(?:country|parts)/ }),
    name: input
      .text(t('Name'), {
        lengthMax: taxNameLengthMax,
        placeholder: t('name|Tax'),
        hint: t('Such as GST or HST.'),
      })
      .optional(),
    further: input.group(Object.fromEntries(furtherInputs.entries()), (fields, { typed }) =>
      disclosure(
        t('A second tax at this place'),
        Object.values(fields),
        Boolean(typed['rate2'] || typed['name2']),
      ),
    ),
    taxClass: input
      .text(t('Tax class'), {
        lengthMax: 60,
        placeholder: t('Standard'),
        suggestions: shop.node.quotes.taxClasses(),
        hint: t(
          'Empty for the standard rate. Enter a name, such as Reduced, and then choose it on your products.',
        ),
      })
      .convert(
        (name) => readTaxClass(name, shop.node.quotes.taxClasses()),
        (name) => name ?? undefined,
      )
      .optional(),
    firstDay: input
      .day(t('First day'), {
        hint: t(
          'For a change of the rate. The current rate stays until this day begins in your time zone. Without a day, or with one that has begun, the rate applies at once.',
        ),
      })
      .default(''),
    ...placeInputs(input, country, stored),
    shipping: input.radios(t('Shipping to this place is'), [
      [
        'goods',
        t('Taxed like the goods'),
        t('Split among the rates of the shipped products. Usual in the EU.'),
      ],
      ['taxed', t('Taxed at this rate')],
      ['untaxed', t('Not taxed')],
    ]),
    ...exemptionInputs(input, shop),
  }
}

/** Returns the input of a whole rate for a country. */
export function taxRateInput(
  input: InputTypes,
  shop: AppContext,
  country: string,
  stored: TaxRate | undefined,
) {
  const { definition } = input.group(
    rateInputs(input, shop, country, stored),
    ({ region, postalPrefix, city, shipping, reason, note, deductsHomeTax, ...tax }) => [
      section(describeCountries([country], null), [
        pair(tax.rate, tax.name),
        tax.further,
        tax.taxClass,
        tax.firstDay,
      ]),
      section(
        t('No tax'),
        [reason, note, deductsHomeTax],
        t('For a standard rate of 0%, which exempts every class that has no rate for this very place.'),
      ),
      (region || postalPrefix) &&
        section(
          t('Place'),
          pair(region, postalPrefix, city),
          t(
            'Only the most specific rate applies. Rates are not added, so enter all taxes of a place in one rate.',
          ),
        ),
      section(t('Shipping'), shipping, t('Only a rate of the standard class decides this.')),
    ],
  )
  return new Input({ ...definition, errorPath: /^taxRates\./ }).convert<TaxRate>(
    ({ name, further: more, reason, note, ...rate }) => {
      const others = Object.values(more).filter((part) => part !== null)
      const named = [{ ...stored?.parts?.[0], name: name ?? '', rate: rate.rate }, ...others]
      const total = sumPercents(named)
      if (name === null && others.length > 0) return new Invalid({ name: t('Enter a name for each tax.') })
      const isExempt = total === '0' && rate.taxClass === null
      if (isExempt && reason === null) return new Invalid({ reason: t('Choose why you charge no tax.') })
      if (!isExempt && reason !== null)
        return new Invalid({ reason: t('Only a standard rate of 0% has a reason.') })
      const exemption = reason && { exemption: { reason: reason as keyof typeof exemptionLabels, note } }
      return { ...rate, country, rate: total, ...(name !== null && { parts: named }), ...exemption }
    },
    ({
      parts: [named, ...others] = [],
      exemption,
      deductsHomeTax = false,
      city = '',
      firstDay = '',
      ...rate
    }) => ({
      ...rate,
      ...named,
      city,
      firstDay,
      further: Object.fromEntries(others.entries()),
      ...exemption,
      deductsHomeTax,
    }),
  )
}
