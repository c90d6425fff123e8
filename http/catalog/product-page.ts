/** The page of one product. The server finds the variant for each choice, so it works the same without scripts. */
import { randomUUID } from 'node:crypto'
import { html, raw } from 'hono/html'
import type { Product } from '../../node/catalog/product.ts'
import { singleVariantTitle } from '../../node/catalog/product.ts'
import { Fault } from '../../node/kit/faults.ts'
import { parseHandle } from '../../node/kit/ids.ts'
import { queryText, safeDescription } from '../page/format.ts'
import { picture } from '../page/picture.ts'
import type { Html, View } from '../page/layout.ts'
import type { Visit } from '../page/pages.ts'
import { alert, hidden } from '../page/parts.ts'
import type { Shop } from '../shop.ts'
import type { Words } from '../words/words.ts'
import { chosenOf, pictureOf, wantedText } from './options.ts'
import type { Chosen, OptionChoice } from './options.ts'
import { activeProduct, isActive } from './routes.ts'

const pathOf = (handle: string): string => `/products/${encodeURIComponent(handle)}`

function radio(
  name: string,
  value: string,
  isChosen: boolean,
  more: Html | '' = '',
  content: Html | string = value,
): Html {
  return html`<label>
    <input type="radio" name="${name}" value="${value}" ${isChosen ? raw('checked') : ''} ${more} required />
    <span>${content}</span>
  </label>`
}

function optionChoice(words: Words, { name, field, values }: OptionChoice): Html {
  const missing = html` <small>${words.say('product.missing')}</small>`
  return html`<fieldset class="option">
    <legend>${name}</legend>
    ${values.map(({ value, isChosen, isThere }) =>
      radio(
        field,
        value,
        isChosen,
        isThere ? '' : raw('disabled'),
        isThere ? value : html`${value}${missing}`,
      ),
    )}
  </fieldset>`
}

function variantChoice(words: Words, product: Product, { variant, options }: Chosen): Html {
  if (product.variants.length === 1) return html`${hidden({ sku: variant.sku })}`
  if (options !== null)
    return html`${hidden({ product: product.handle })} ${options.map((option) => optionChoice(words, option))}`
  return html`<fieldset class="option">
    <legend>${words.say('product.choose')}</legend>
    ${product.variants.map(({ sku, title }) => radio('sku', sku, sku === variant.sku, '', title || sku))}
  </fieldset>`
}

/** A choice shows price and picture at once; without scripts, they follow when the product is added. */
function buyForm(words: Words, product: Product, chosen: Chosen, quantity = '1'): Html {
  const path = pathOf(product.handle)
  const { price } = chosen.variant
  return html`<p class="price" aria-live="polite">${words.money(price.amount, price.currency)}</p>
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
        ${variantChoice(words, product, chosen)}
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
          aria-label="${words.say('product.quantity')}"
        />
        <button id="add">${words.say('product.add')}</button>
      </div>
    </form>`
}

function adjusted(
  words: Words,
  product: Product,
  chosen: Chosen,
  query: { [name: string]: string },
): string | null {
  if (chosen.isExact) return null
  const { title, sku } = chosen.variant
  const wanted = wantedText(product, query) || (query['sku'] ?? '')
  const instead = ['', singleVariantTitle].includes(title) ? sku : title
  return words.say('product.adjusted', { wanted, instead })
}

export function productPage({ shop, context }: Visit): View {
  const { words } = shop
  const product = JSON.parse(activeProduct(shop, context)) as Product
  const { handle, title, category, tags, vendor } = product
  const query = context.req.query()
  const chosen = chosenOf(product, query)
  const image = pictureOf(product, chosen.variant)
  const others = product.images.filter((one) => one !== image)
  const body = html`<nav class="crumbs" aria-label="${words.say('product.crumbs')}">
      <ul>
        <li><a href="/">${words.say('catalog.home')}</a></li>
        ${category === '' ? '' : html`<li><a href="/${queryText({ category })}">${category}</a></li>`}
      </ul>
    </nav>
    <article class="product" id="product">
      <div class="product-images">
        ${picture(image?.src, title, image?.alt || title, 'page')}
        ${others.map(({ src, alt }) => picture(src, title, alt))}
      </div>
      <div>
        <hgroup>
          <h1>${title}</h1>
          ${vendor === '' ? '' : html`<p><a href="/${queryText({ vendor })}">${vendor}</a></p>`}
        </hgroup>
        ${alert(adjusted(words, product, chosen, query))}
        ${buyForm(words, product, chosen, query['quantity'])}
        <div class="description">${safeDescription(product.description)}</div>
        ${
          tags.length === 0
            ? ''
            : html`<nav class="tags" aria-label="${words.say('product.topics')}">
                ${tags.map((tag) => html`<a href="/${queryText({ tag })}">${tag}</a> `)}
              </nav>`
        }
      </div>
    </article>`
  // The address names the variant, for those who pass it on.
  const own = `${pathOf(handle)}${product.variants.length === 1 ? '' : queryText({ sku: chosen.variant.sku })}`
  const headers = context.req.header('hx-request') === 'true' ? { 'HX-Replace-Url': own } : {}
  return { title, canonical: pathOf(handle), product, body, headers }
}

type Fields = { [name: string]: string }

/**
 * The fields of a form that adds a product, with the SKU that its options lead to. Where no variant has them all: the address of a
 * page that says so and offers another one. Fault `not-found`.
 */
export function withChosenSku(
  shop: Shop,
  fields: Fields,
): { readonly fields: Fields } | { readonly page: string } {
  const { product: name, ...others } = fields
  if (name === undefined) return { fields }
  const text = shop.replica.catalog.productJson(parseHandle(name))
  if (text === null || !isActive(text)) throw new Fault('not-found', 'there is no such product')
  const product = JSON.parse(text) as Product
  const { variant, isExact } = chosenOf(product, fields)
  if (isExact) return { fields: { ...others, sku: variant.sku } }
  const typed = Object.entries(others).filter(([field]) => /^(option\d+|quantity)$/.test(field))
  return { page: `${pathOf(product.handle)}${queryText(Object.fromEntries(typed))}` }
}
