/** The product detail page. The server resolves the variant, so the page also works without JavaScript. */

import { randomUUID } from 'node:crypto'
import { html, raw } from 'hono/html'
import type { Product } from '../../../node/shop/catalog/product.ts'
import { singleVariantTitle, type Variant } from '../../../node/shop/catalog/variant.ts'
import { SoukError } from '../../../node/util/errors.ts'
import { parseHandle } from '../../../node/util/ids.ts'
import { activeProduct } from '../../api/store/catalog.ts'
import type { AppContext } from '../../context.ts'
import type { I18n } from '../../i18n/messages.ts'
import { alert, hidden } from '../../ui/components.ts'
import { safeDescription } from '../../ui/description/sanitize.ts'
import { productPath, toQueryString } from '../../ui/format.ts'
import { productImage } from '../../ui/image.ts'
import type { Html, View } from '../../ui/layout.ts'
import type { Visit } from '../../ui/pages.ts'
import { variantFormFields } from '../cart/items.ts'
import {
  selectVariant,
  findVariantImage,
  formatSelection,
  type VariantSelection,
  type OptionChoice,
} from './options.ts'

type Fields = { [name: string]: string }

function radio(
  name: string,
  value: string,
  label: Html | string,
  isChosen: boolean,
  isDisabled = false,
): Html {
  const state = raw(`${isChosen ? 'checked' : ''} ${isDisabled ? 'disabled' : ''}`)
  return html`<label>
    <input type="radio" name="${name}" value="${value}" ${state} required />
    <span>${label}</span>
  </label>`
}

function optionChoice(i18n: I18n, { name, field, values }: OptionChoice): Html {
  const missing = html` <small>${i18n.t('product.missing')}</small>`
  return html`<fieldset class="option">
    <legend>${name}</legend>
    ${values.map(({ value, isChosen, isAvailable }) =>
      radio(field, value, isAvailable ? value : html`${value}${missing}`, isChosen, !isAvailable),
    )}
  </fieldset>`
}

/** Returns the name that shoppers see, which is never the variant's id. */
function nameVariant(product: Product, { title, options, sku }: Variant): string {
  if (title !== '' && title !== singleVariantTitle) return title
  return Object.values(options).join(' / ') || (sku ?? product.title)
}

function variantChoice(i18n: I18n, product: Product, { variant, options }: VariantSelection): Html {
  if (product.variants.length === 1) return html`${hidden(variantFormFields(variant))}`
  if (options !== null)
    return html`${hidden({ product: product.handle })} ${options.map((option) => optionChoice(i18n, option))}`
  return html`<fieldset class="option">
    <legend>${i18n.t('product.choose')}</legend>
    ${product.variants.map((one) => radio('variant', one.id, nameVariant(product, one), one === variant))}
  </fieldset>`
}

/**
 * Renders the add-to-cart form. With JavaScript, changing an option updates the price and image at once. Without it, the
 * server resolves the variant on submit.
 */
function buyForm(i18n: I18n, product: Product, chosen: VariantSelection, quantity = '1'): Html {
  const path = productPath(product.handle)
  const { price } = chosen.variant
  return html`<p class="price" aria-live="polite">${i18n.money(price.amount, price.currency)}</p>
    <form class="add" method="post" action="/cart/items" autocomplete="off">
      <div
        class="options"
        hx-get="${path}"
        hx-trigger="change"
        hx-sync="this:replace"
        hx-include="closest form"
        hx-target="#product"
        hx-select="#product"
        hx-swap="outerMorph"
      >
        ${variantChoice(i18n, product, chosen)}
      </div>
      ${hidden({ key: randomUUID() })}
      <div class="buy">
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
        <button id="add">${i18n.t('product.add')}</button>
      </div>
    </form>`
}

function substitutionMessage(
  i18n: I18n,
  product: Product,
  chosen: VariantSelection,
  query: Fields,
): string | null {
  if (chosen.isExact) return null
  const wanted = formatSelection(product, query) || (query['sku'] ?? '')
  const instead = nameVariant(product, chosen.variant)
  return wanted === ''
    ? i18n.t('product.replaced', { instead })
    : i18n.t('product.adjusted', { wanted, instead })
}

/** Renders a product with the variant that the query selects. @throws `not-found` */
export function productPage({ shop, context }: Visit): View {
  const { i18n } = shop
  const product = activeProduct(shop, context)
  const { handle, title, category, tags, vendor } = product
  const query = context.req.query()
  const chosen = selectVariant(product, query)
  const image = findVariantImage(product, chosen.variant)
  const others = product.images.filter((one) => one !== image)
  const body = html`<nav class="breadcrumbs" aria-label="${i18n.t('product.crumbs')}">
      <ul>
        <li><a href="/">${i18n.t('catalog.home')}</a></li>
        ${category === '' ? '' : html`<li><a href="/${toQueryString({ category })}">${category}</a></li>`}
      </ul>
    </nav>
    <article class="product" id="product">
      <div class="product-images">
        ${productImage(image?.src, image?.alt || title, 'page')}
        ${others.map(({ src, alt }) => productImage(src, alt))}
      </div>
      <div>
        <hgroup>
          <h1>${title}</h1>
          ${vendor === '' ? '' : html`<p><a href="/${toQueryString({ vendor })}">${vendor}</a></p>`}
        </hgroup>
        ${alert(substitutionMessage(i18n, product, chosen, query))}
        ${buyForm(i18n, product, chosen, query['quantity'])}
        <div class="description">${safeDescription(product.description)}</div>
        ${
          tags.length === 0
            ? ''
            : html`<nav class="tags" aria-label="${i18n.t('product.topics')}">
                ${tags.map((tag) => html`<a href="/${toQueryString({ tag })}">${tag}</a> `)}
              </nav>`
        }
      </div>
    </article>`
  // Put the variant in the URL, so that a shared link opens the same variant.
  const variantUrl = `${productPath(handle)}${product.variants.length === 1 ? '' : toQueryString({ variant: chosen.variant.id })}`
  const headers = context.req.header('hx-request') === 'true' ? { 'HX-Replace-Url': variantUrl } : {}
  return { title, canonical: productPath(handle), product, body, headers }
}

/**
 * Resolves the options of an add-to-cart form to a variant. If no variant matches, returns instead the URL of the product page,
 * which offers the closest variant.
 * @throws `not-found`
 */
export function resolveVariant(
  shop: AppContext,
  fields: Fields,
): { readonly fields: Fields } | { readonly page: string } {
  const { product: name, ...others } = fields
  if (name === undefined) return { fields }
  const product = shop.node.catalog.product(parseHandle(name))
  if (product?.status !== 'active') throw new SoukError('not-found', 'there is no such product')
  const { variant, isExact } = selectVariant(product, fields)
  if (isExact) return { fields: { ...others, variant: variant.id } }
  const typed = Object.entries(others).filter(([field]) => /^(option\d+|quantity)$/.test(field))
  return { page: `${productPath(product.handle)}${toQueryString(Object.fromEntries(typed))}` }
}
