/**
 * The storefront's filters by option (such as size), by attribute and by availability. They are checkboxes
 * and not links, so that crawlers don't follow their countless combinations.
 */

import { html } from 'hono/html'
import type { SharedContext } from '#http/core/context.ts'
import { hidden, smallText, submitButton } from '#http/core/ui/components.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { countProducts } from '#http/shop/catalog/actions.ts'
import { formatOptionFilter } from '#http/shop/catalog/schemas.ts'
import { attributeSetting } from '#node/shop/catalog/attribute-setting.ts'
import { toOptionKey, toValueKey } from '#node/shop/search/option-keys.ts'
import {
  optionValuesMax,
  type OptionFacet,
  type OptionValue,
  type ProductQuery,
} from '#node/shop/search/product-query.ts'
import { toValueContext } from '#util/text-contexts.ts'
import { isColorOption, swatch } from './colors.ts'
import { canNarrow, facetMenu, removalLink, type FacetPanel } from './filters.ts'

/**
 * The most option menus above a list, unless the merchant has chosen the filters. A list with many kinds of
 * products offers only its most common options, and the others appear once the list is narrowed.
 */
const menusMax = 6

/**
 * The name of the unchecked boxes once the most values are selected. A form sends its boxes in the order of the
 * page, so only this name tells which value is the one too many.
 */
export const excessParameter = 'excess'

/** The filters that are selected. */
type Chosen = {
  readonly option?: readonly OptionValue[] | undefined
  readonly available?: boolean | undefined
}

function checkbox(name: string, value: string, isChecked: boolean, label: Html, count: number): Html {
  return html`<label
    ><input type="checkbox" name="${name}" value="${value}" ${isChecked && 'checked'} />${label}
    ${smallText(count)}</label
  >`
}

function optionMenu(
  panel: FacetPanel,
  { name, values }: OptionFacet,
  all: readonly OptionValue[],
  hasRoom: boolean,
  countAny: (options: OptionValue[]) => number,
): Html | null {
  const key = toOptionKey(name)
  const chosen = new Set(
    all.filter((one) => toOptionKey(one.name) === key).map((one) => toValueKey(one.value)),
  )
  if (chosen.size === 0 && !(hasRoom && canNarrow(panel, values))) return null
  const isColor = isColorOption(name)
  // Values with the same translation share a checkbox. See `withEqualValues`.
  const byText = Map.groupBy(values, (one) => panel.translate(one.name, toValueContext(name)))
  const boxes = [...byText].map(([text, equal]) => {
    const value = (equal.find((one) => chosen.has(toValueKey(one.name))) ?? equal[0]!).name
    // Don't add the counts of such values up, because a product can have several of them.
    const count =
      equal.length === 1 ? equal[0]!.count : countAny(equal.map((one) => ({ name, value: one.name })))
    const label = html`${isColor && swatch(value)}<span>${text}</span>`
    const isChecked = chosen.has(toValueKey(value))
    const parameter = isChecked || all.length < optionValuesMax ? 'option' : excessParameter
    return checkbox(parameter, formatOptionFilter({ name, value }), isChecked, label, count)
  })
  const apply = html`<noscript>${submitButton(panel.i18n.t('catalog.go'))}</noscript>`
  return facetMenu(
    Buffer.from(key).toString('hex'),
    panel.translate(name, 'option'),
    html`${boxes}${apply}`,
    chosen.size,
  )
}

/**
 * Renders the form with a menu for each option or attribute of the list `query`, and the switch for
 * availability. `attributes` let htmx submit the form.
 */
export function optionFilters(
  shop: SharedContext,
  panel: FacetPanel,
  query: ProductQuery,
  chosen: Chosen,
  attributes: Html,
): Html | '' {
  const { i18n, path, filter } = panel
  const isInStock = chosen.available === true
  const controls: Html[] = []
  const facets = shop.node.search.variantFacets(query)
  const showsAll = shop.node.settings.read(attributeSetting).value.filters.length > 0
  for (const option of facets.options) {
    const others = query.options?.filter(({ name }) => toOptionKey(name) !== toOptionKey(option.name)) ?? []
    const countAny = (values: OptionValue[]): number =>
      countProducts(shop, { ...query, options: [...others, ...values] })
    const menu = optionMenu(
      panel,
      option,
      chosen.option ?? [],
      showsAll || controls.length < menusMax,
      countAny,
    )
    if (menu !== null) controls.push(menu)
  }
  if (isInStock || (facets.available > 0 && canNarrow(panel, [{ count: facets.available }]))) {
    const label = html`<span>${i18n.t('catalog.available')}</span>`
    controls.unshift(
      html`<div class="facet-switch" id="facet-available">
        ${checkbox('available', 'true', isInStock, label, facets.available)}
        <noscript><button class="link">${i18n.t('catalog.go')}</button></noscript>
      </div>`,
    )
  }
  if (controls.length === 0) return ''
  const { option: _option, available: _available, ...others } = filter
  return html`<form id="option-filters" action="${path}" ${attributes}>${controls}${hidden(others)}</form>`
}

/** Renders the selected options and availability, each as a link that removes it. */
export function activeOptionFilters(panel: FacetPanel, { option = [], available }: Chosen): Html[] {
  const { i18n, translate } = panel
  const links = option.map((one) => {
    const others = option.filter((other) => other !== one).map(formatOptionFilter)
    return removalLink(
      panel,
      { option: others },
      i18n.labeled(translate(one.name, 'option'), translate(one.value, toValueContext(one.name))),
    )
  })
  if (available === undefined) return links
  const text = i18n.t(available ? 'catalog.available' : 'product.soldOut')
  return [...links, removalLink(panel, { available: '' }, text)]
}
