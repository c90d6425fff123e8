/** The checkboxes that choose the countries of a shipping rate. */

import { html } from 'hono/html'
import { otherCountries } from '../../../../node/shop/quotes/places.ts'
import { defineAsset } from '../../../core/ui/assets/sources.ts'
import {
  type FormState,
  type FormValues,
  checkbox,
  fieldGroup,
  type Choice,
  listChecked,
  toChecked,
} from '../../../core/ui/forms/fields.ts'
import { Input, Invalid } from '../../../core/ui/forms/input.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { englishName, euCountries, listCountryChoices } from './places.ts'

/** The script of the country picker. */
export const countryPickerScript = defineAsset(
  'countries.js',
  new URL('./country-picker.js', import.meta.url),
)

const prefix = 'country.'

/** Returns the checked countries. `eu` checks every member state but the shop's own, which has its own checkbox. */
export function readCountries(typed: FormValues, home: string | null): string[] {
  const eu = typed['eu'] === undefined ? [] : [...euCountries].filter((country) => country !== home)
  return [...new Set([...listChecked(typed, prefix), ...eu])].sort()
}

/** Renders the picker. The member states are always checked one by one, so that each can be unchecked without JavaScript. */
function countryPicker(state: FormState, home: string | null): Html {
  const chosen = new Set(readCountries(state.typed, home))
  const form = { ...state, typed: toChecked([...chosen], prefix) }
  const abroad = listCountryChoices().filter(([code]) => code !== home)
  const [eu = [], rest = []] = [true, false].map((isEu) =>
    abroad.filter(([code]) => euCountries.has(code) === isEu),
  )
  const group = (name: string, legend: string, choices: readonly Choice[]): Html =>
    html`<fieldset class="countries ${name}">
      <legend class="muted">${legend}</legend>
      <div>${choices.map(([code, label]) => checkbox(form, prefix + code, label))}</div>
    </fieldset>`
  const names = abroad.filter(([code]) => chosen.has(code)).map(([, name]) => name)
  const euLabel = euCountries.has(home ?? '') ? 'Rest of the European Union' : 'European Union'
  const inputs = html`${home === null ? '' : checkbox(form, prefix + home, englishName(home), 'Your own country')}
    ${checkbox(form, 'eu', euLabel, `${eu.length} countries`)}
    ${checkbox(form, prefix + otherCountries, 'All other countries', 'Every country that none of your rates names')}
    <details class="country-picker">
      <summary>Choose single countries</summary>
      <input type="search" placeholder="Find a country" aria-label="Find a country" hidden />
      <div class="choices">
        ${group('eu', 'European Union', eu)} ${group('rest', 'Other countries', rest)}
      </div>
    </details>
    <p class="chosen-countries">${names.join(', ')}</p>`
  return fieldGroup(state, 'countries', 'Ships to', inputs)
}

/** Returns the input of a rate's countries. `home` is the shop's own. */
export function countriesInput(home: string | null): Input<string[]> {
  return new Input<string[]>({
    format: (countries) => toChecked(countries, prefix),
    parse: (typed) => readCountries(typed, home),
    render: (form) => countryPicker(form, home),
  }).refine<string[]>((countries) =>
    countries.length > 0 ? countries : new Invalid('Choose at least one country.'),
  )
}
