/** The product detail page. The server resolves the variant, so the page also works without JavaScript. */

import { html, raw } from 'hono/html'
import type { SharedContext } from '#http/core/context.ts'
import type { SharedVisit } from '#http/core/routes/shared.ts'
import { alert, badge, hidden, itemList, paragraph, smallText, textLink } from '#http/core/ui/components.ts'
import { plainText } from '#http/core/ui/description/plain-text.ts'
import { safeDescription } from '#http/core/ui/description/sanitize.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import type { FormValues, Content } from '#http/core/ui/forms/fields.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { fullImageUrl } from '#http/core/ui/image.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { listRelatedProducts, requireActiveProduct, toListed } from '#http/shop/catalog/actions.ts'
import { translateAttribute, withVendorAttributes } from '#http/shop/catalog/attributes.ts'
import { productPath, variantPath } from '#http/shop/catalog/paths.ts'
import { variantPrice } from '#http/shop/catalog/prices.ts'
import { toShownProduct } from '#http/shop/catalog/shown-prices.ts'
import {
  productActions,
  productBlocks,
  productBreadcrumbs,
  productViews,
  productInputs,
} from '#http/shop/catalog/slots.ts'
import { isGone } from '#http/shop/catalog/stores.ts'
import { translateProductTexts, translateTitle, getCardNaming } from '#http/shop/catalog/titles.ts'
import { nameCardVariant } from '#node/shop/catalog/card-names.ts'
import { translateVariantTitle } from '#node/shop/catalog/line-title.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { findFormerPrice, singleVariantTitle, type Variant } from '#node/shop/catalog/variant.ts'
import { parseHandle } from '#util/ids.ts'
import { toProductContext, toValueContext } from '#util/text-contexts.ts'
import { card } from './card.ts'
import { isColorOption, swatch } from './colors.ts'
import { deliveryNotes, listPromises, type Promises, stockNote, storesNote } from './delivery.ts'
import { gallery, listPhotos, zoomDialog, galleryScript } from './gallery.ts'
import {
  selectVariant,
  formatSelection,
  type OptionValue,
  type VariantSelection,
  type OptionChoice,
} from './options.ts'
import { productNotes, saleNotes } from './price-notes.ts'
import { toStructuredData } from './structured-data.ts'

/**
 * An option with more values than this is shown as a dropdown, because its buttons would push "Add to cart"
 * off the screen.
 */
const buttonsMax = 16

/**
 * Returns the label that says why an option value can't be bought (unavailable or sold out), or null if it
 * can.
 */
function describeObstacle(i18n: I18n, { isAvailable, isSoldOut }: OptionValue): string | null {
  if (!isAvailable) return i18n.t('product.missing')
  return isSoldOut ? i18n.t('product.soldOut') : null
}

function buttons(i18n: I18n, { name, field, values }: OptionChoice): Html {
  const button = (choice: OptionValue): Html => {
    const { value, label = i18n.translate(value, toValueContext(name)), isChosen, isAvailable } = choice
    const obstacle = describeObstacle(i18n, choice)
    const state = [isChosen && 'checked ', !isAvailable && 'disabled']
    return html`<label>
      <input type="radio" name="${field}" value="${value}" ${state} required />
      ${isColorOption(name) && swatch(value)}
      <span>${label}${obstacle && html` ${smallText(obstacle, 'visually-hidden')}`}</span>
    </label>`
  }
  return html`<fieldset class="option chips breakable">
    <legend>${i18n.translate(name, 'option')}</legend>
    ${values.map(button)}
  </fieldset>`
}

function menu(i18n: I18n, { name, field, values }: OptionChoice): Html {
  const item = (choice: OptionValue): Html => {
    const { value, label = i18n.translate(value, toValueContext(name)), isChosen, isAvailable } = choice
    const obstacle = describeObstacle(i18n, choice)
    const state = isChosen ? 'selected' : !isAvailable && 'disabled'
    return html`<option value="${value}" ${state}>${label}${obstacle && ` (${obstacle})`}</option>`
  }
  return html`<div class="option-menu breakable">
    <label for="${field}">${i18n.translate(name, 'option')}</label>
    <select id="${field}" name="${field}">
      ${values.map(item)}
    </select>
  </div>`
}

/**
 * Returns a variant's name for shoppers: its title, or else its option values, its SKU or the product's
 * title.
 */
function nameVariant(i18n: I18n, product: Product, variant: Variant): string {
  const { title, options, sku } = variant
  if (title !== '' && title !== singleVariantTitle)
    return translateVariantTitle(i18n, variant, toProductContext(product))
  const values = Object.entries(options).map(([name, value]) => i18n.translate(value, toValueContext(name)))
  return values.join(' / ') || (sku ?? translateTitle(i18n, product))
}

function variantChoice(
  { i18n, node }: SharedContext,
  product: Product,
  { variant, options }: VariantSelection,
) {
  const chooser = (option: OptionChoice) => (option.values.length > buttonsMax ? menu : buttons)(i18n, option)
  if (product.variants.length === 1) return hidden({ variant: variant.id })
  for (const option of product.options) i18n.preload?.(option)
  if (options !== null) return [hidden({ product: product.handle }), options.map(chooser)]
  const values = product.variants.map((one) => ({
    value: one.id,
    label: nameVariant(i18n, product, one),
    isChosen: one === variant,
    isAvailable: true,
    isSoldOut: isGone(node, one),
  }))
  return chooser({ name: i18n.t('product.choose'), field: 'variant', values })
}

/**
 * Renders the add-to-cart form. With JavaScript, changing an option updates the price and image at once.
 * Without JavaScript, the shopper presses a button to update them.
 *
 * The form has no idempotency key, because all visitors get the same cached page. `cart.js` adds a key, or
 * else the server derives one from a cookie.
 */
function buyForm(
  shop: SharedContext,
  product: Product,
  chosen: VariantSelection & Promises,
  inputs: Content,
  quantity = '1',
): Html {
  const { i18n, node } = shop
  const { variant, promotions, shipsFree } = chosen
  const isSoldOut = isGone(node, variant)
  const path = productPath(product.handle)
  const showChoice = html`<noscript>
    <button class="link" formmethod="get" formaction="${path}" formnovalidate>
      ${i18n.t('product.showChoice')}
    </button>
  </noscript>`
  const saleBadge = findFormerPrice(variant) && badge(i18n.t('product.sale'), 'sale')
  const data = html`data-product="${product.handle}" data-variant="${variant.id}"`
  return html`<div class="inline">
      <p class="price" aria-live="polite" ${data}>${variantPrice(i18n, variant)}</p>
      ${saleBadge}
    </div>
    ${saleNotes(shop, variant)} ${productNotes(shop, variant, shipsFree)}
    ${promotions.length > 0 && itemList(promotions, 'promotions plain-list')}
    <form class="add" method="post" action="/cart/items" autocomplete="off">
      <div
        class="options"
        hx-get="${path}"
        hx-trigger="change"
        hx-sync="this:replace"
        hx-include="form.add .options, form.add .buy"
        hx-target="#product"
        hx-select="#product"
        hx-swap="outerMorph"
      >
        ${variantChoice(shop, product, chosen)}
      </div>
      ${inputs}${stockNote(shop, variant)}${storesNote(shop, variant)}
      <div class="buy row">
        <input
          type="number"
          name="quantity"
          value="${quantity}"
          min="1"
          max="999"
          hx-morph-skip
          required
          aria-label="${i18n.t('product.quantity')}"
        />
        <button id="add" ${isSoldOut && 'disabled'}>
          ${i18n.t(isSoldOut ? 'product.soldOut' : 'product.add')}
        </button>
      </div>
      ${product.variants.length !== 1 && showChoice}
    </form>`
}

function describeSubstitute(i18n: I18n, product: Product, variant: Variant, query: FormValues): string {
  const wanted = formatSelection(i18n, product, query) || (query['sku'] ?? '')
  const instead = nameVariant(i18n, product, variant)
  return wanted === ''
    ? i18n.t('product.replaced', { instead })
    : i18n.t('product.adjusted', { wanted, instead })
}

function filterLink(name: 'category' | 'vendor' | 'tag', value: string, label = value): Html {
  const rel = name !== 'category' && raw(' rel="nofollow"')
  return html`<a href="/products${toQueryString({ [name]: value })}" ${rel}>${label}</a>`
}

/**
 * Renders the breadcrumbs, with a link to the product's category. If the shopper came from a collection,
 * catalog.js shows that collection instead.
 */
function breadcrumbs(shop: SharedContext, product: Product): Html {
  const { i18n } = shop
  return html`<nav class="breadcrumbs" aria-label="${i18n.t('product.crumbs')}">
    <ul>
      <li>${textLink('/', i18n.t('catalog.home'))}</li>
      ${product.category && html`<li>${filterLink('category', product.category, i18n.translate(product.category, 'category'))}</li>`}
      ${productBreadcrumbs.render(shop, product)}
    </ul>
  </nav>`
}

function attributeTable(i18n: I18n, { attributes }: Product): Html | '' {
  if (attributes.length === 0) return ''
  const rows = attributes.map((attribute) => {
    const { name, values } = translateAttribute(i18n, attribute)
    return html`<tr>
      <th scope="row">${name}</th>
      <td>${values.map((value) => html`<div>${value}</div>`)}</td>
    </tr>`
  })
  return html`<table class="product-attributes breakable">
    <caption>
      ${i18n.t('product.attributes')}
    </caption>
    ${rows}
  </table>`
}

function relatedProducts(shop: SharedContext, to: Product): Html | '' {
  const cards = listRelatedProducts(shop, to).map((product) => card(shop, toListed(product)))
  if (cards.length === 0) return ''
  return html`<section class="related-products">
    <h2>${shop.i18n.t('product.related')}</h2>
    ${itemList(cards, 'product-grid plain-list')}
  </section>`
}

/** Labels the option values that state a gift card's amount with that amount in the shopper's currency. */
function withCardLabels(shop: SharedContext, stored: Product, chosen: VariantSelection): VariantSelection {
  if (!stored.isGiftCard || chosen.options === null) return chosen
  const options = chosen.options.map((option) => ({
    ...option,
    values: option.values.map((choice) => {
      const price = stored.variants.find((one) => one.options[option.name] === choice.value)?.price
      const label = price && nameCardVariant(choice.value, price.amount, getCardNaming(shop))
      return label === undefined || label === choice.value ? choice : { ...choice, label }
    }),
  }))
  return { ...chosen, options }
}

/** Renders a product with the variant that the query selects. */
export function productPage({ shop, query }: Omit<SharedVisit, 'params'>, stored: Product): View {
  const { i18n } = shop
  const product = withVendorAttributes(shop.node, toShownProduct(shop, stored))
  const { handle, tags, vendor } = product
  const { title, description, seoTitle, seoDescription } = translateProductTexts(i18n, product)
  const chosen = selectVariant(product, query, (one) => isGone(shop.node, one))
  const { variant } = chosen
  const shown = { product, variant }
  const photos = listPhotos(product, variant)
  const tagLinks = tags.map((tag) => html`${filterLink('tag', tag, i18n.translate(tag, 'tag'))} `)
  // Detect a request that the add-to-cart form sent because the shopper selected an option. Only those
  // requests have `quantity` in their query.
  const isChoice = 'quantity' in query
  const inputs = productInputs.render(shop, { product: stored, typed: query })
  const topics =
    tags.length > 0 &&
    html`<nav class="tags breakable" aria-label="${i18n.t('product.topics')}">${tagLinks}</nav>`
  const promises = listPromises(shop, stored.variants[product.variants.indexOf(variant)]!)
  const body = html`${breadcrumbs(shop, stored)}
    <article class="product" id="product">
      ${gallery(i18n, product, photos)}
      <div class="product-info">
        ${vendor && paragraph(filterLink('vendor', vendor), 'vendor breakable')}
        <h1>${title}</h1>
        ${!chosen.isExact && alert(describeSubstitute(i18n, product, variant, query))}
        ${buyForm(shop, product, { ...withCardLabels(shop, stored, chosen), ...promises }, inputs, query['quantity'])}
        ${productActions.render(shop, shown)} ${deliveryNotes(promises)}
        <div class="description">${safeDescription(description)}</div>
        ${attributeTable(i18n, product)} ${productBlocks.render(shop, shown)}
        ${variant.sku !== null && paragraph(i18n.t('product.sku', { sku: variant.sku }), 'sku')} ${topics}
      </div>
    </article>
    ${isChoice ? '' : relatedProducts(shop, stored)} ${zoomDialog(i18n)}`
  const view: View = {
    title,
    body,
    // htmx puts the variant in the URL, so that a shared link opens the same variant.
    headers: isChoice ? { 'HX-Replace-Url': i18n.toPath(variantPath(product, variant)) } : {},
    canonical: productPath(handle),
    seoTitle: seoTitle.trim(),
    description: seoDescription.trim() || plainText(description),
    isProduct: true,
    image: fullImageUrl(photos[0]?.src),
    structuredData: isChoice ? [] : toStructuredData(shop, product, variant),
    scripts: [galleryScript],
  }
  return productViews
    .list(shop)
    .reduce((extended, { extend }) => ({ ...extended, ...extend(shop, extended, shown) }), view)
}

/**
 * Resolves the options chosen in an add-to-cart form, and returns the form's `fields` with the variant's id
 * added. If no variant matches, or the variant is sold out, it returns the URL of the product `page` instead,
 * which explains the problem.
 * @throws `not-found`
 */
export function resolveVariant(
  shop: SharedContext,
  fields: FormValues,
): { readonly fields: FormValues } | { readonly page: string } {
  const { product: name, ...others } = fields
  if (name === undefined) return { fields }
  const product = requireActiveProduct(shop, parseHandle(name))
  const { variant, isExact } = selectVariant(product, fields)
  if (isExact && !isGone(shop.node, variant)) return { fields: { ...others, variant: variant.id } }
  const typed = Object.fromEntries(
    Object.entries(others).filter(([field]) => /^(option\d+|quantity)$/.test(field)),
  )
  return { page: productPath(product.handle) + toQueryString(typed) }
}
