/** The checkboxes that choose the countries of a shipping rate. */

import { html } from 'hono/html'
import { defineAsset } from '#http/core/ui/assets/sources.ts'
import { paragraph } from '#http/core/ui/components.ts'
import {
  type FormState,
  type FormValues,
  checkbox,
  fieldGroup,
  type Choice,
  listChecked,
  toChecked,
} from '#http/core/ui/forms/fields.ts'
import { Input, Invalid } from '#http/core/ui/forms/input.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { otherCountries } from '#node/shop/quotes/places.ts'
import { countryName, euCountries, listCountryChoices } from './places.ts'

/** The script of the country picker. */
export const countryPickerScript = defineAsset('countries.js', import.meta.resolve('./country-picker.js'))

const prefix = 'country.'

/**
 * Returns the codes of the checked countries. The checkbox `eu` stands for every EU member state except
 * `home`, the shop's own country, which has a separate checkbox.
 */
export function readCountries(typed: FormValues, home: string | null): string[] {
  const eu = typed['eu'] === undefined ? [] : [...euCountries].filter((country) => country !== home)
  return [...new Set([...listChecked(typed, prefix), ...eu])].sort()
}

/**
 * Renders the country picker. If "European Union" is chosen, each member state's own checkbox is checked, so
 * that a single one can be unchecked without JavaScript.
 */
function countryPicker(state: FormState, home: string | null): Html {
  const chosen = new Set(readCountries(state.typed, home))
  // A pickup without a choice is stored with `otherCountries`. Show it as it was entered.
  if (state.typed['isPickup'] && chosen.size === 1) chosen.delete(otherCountries)
  const form = { ...state, typed: toChecked([...chosen], prefix) }
  const abroad = listCountryChoices().filter(([code]) => code !== home)
  const { eu = [], rest = [] } = Object.groupBy(abroad, ([code]) => (euCountries.has(code) ? 'eu' : 'rest'))
  const group = (name: string, legend: string, choices: readonly Choice[]): Html =>
    html`<fieldset class="countries ${name}">
      <legend class="muted">${legend}</legend>
      <div>${choices.map(([code, label]) => checkbox(form, prefix + code, label))}</div>
    </fieldset>`
  const names = abroad.filter(([code]) => chosen.has(code)).map(([, name]) => name)
  const euLabel = euCountries.has(home ?? '') ? t('Rest of the European Union') : t('European Union')
  const homeBox = home === null ? '' : checkbox(form, prefix + home, countryName(home), t('Your own country'))
  const othersBox = checkbox(
    form,
    prefix + otherCountries,
    t('All other countries'),
    t('Every country that none of your rates names'),
  )
  const inputs = html`${homeBox}
    ${checkbox(form, 'eu', euLabel, t('{count} countries', { count: eu.length }))} ${othersBox}
    <details class="country-picker">
      <summary>${t('Choose single countries')}</summary>
      <input type="search" placeholder="${t('Find a country')}" aria-label="${t('Find a country')}" hidden />
      <div class="choices">
        ${group('eu', t('European Union'), eu)} ${group('rest', t('Other countries'), rest)}
      </div>
    </details>
    ${paragraph(names.join(', '), 'chosen-countries')}`
  return fieldGroup(state, 'countries', t('Ships to'), inputs)
}

/**
 * Returns the input for the countries that a shipping rate covers. `home` is the shop's own country. A pickup
 * without a country is offered to shoppers from all countries.
 */
export function countriesInput(home: string | null): Input<string[]> {
  return new Input<string[]>({
    format: (countries) => toChecked(countries, prefix),
    parse: (typed) => readCountries(typed, home),
    render: (form) => countryPicker(form, home),
  }).refine<string[]>((countries, { isPickup }) => {
    if (countries.length > 0) return countries
    return isPickup ? [otherCountries] : new Invalid(t('Choose at least one country.'))
  })
}
