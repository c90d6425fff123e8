// Adds "Your price" to the cards and to the product's page, if a cookie says that the visitor is a member.
// The styles keep that price out of the layout, so the page does not move when it arrives.

/** @typedef {[shown: string, own: string]} Texts */
/** @typedef {{ card?: Texts, variants?: Record<string, Texts> }} Prices */
/** @typedef {{ label?: string, products: Record<string, Prices> }} Answer */
/** @typedef {Answer & { key: string, untilMs: number }} Known */

const productsMax = 50
/** How long the next pages of a tab use the prices that it has got. A reload asks again. */
const keptMs = 60_000
let isReload = performance.getEntriesByType('navigation')[0]?.type === 'reload'
let queue = Promise.resolve()

/** Returns the places for a price. `shown` is the text with the price for everybody. */
const listPlaces = () =>
  [...document.querySelectorAll('.product-card, .price[data-variant]')].map((element) => {
    const { product, variant } = /** @type {HTMLElement} */ (element).dataset
    const path = element.getAttribute('href')?.split('?')[0] ?? ''
    const handle = product ?? decodeURIComponent(path.slice(path.lastIndexOf('/') + 1))
    // Leave out the former price and the notes, which are elements.
    const nodes = [...(element.querySelector('.card-price') ?? element).childNodes]
    const shown = nodes.map((node) => node.nodeValue).join('')
    return { parent: variant ? element.parentElement : element, handle, variant, shown }
  })

/**
 * Returns the member's price for a place, or '' if there is none. Returns undefined if that is unknown, or
 * belongs to another price than the page shows.
 * @param {Known} known
 * @param {ReturnType<typeof listPlaces>[number]} place
 */
const findPrice = ({ products }, { handle, variant, shown }) => {
  const prices = Object.hasOwn(products, handle) ? products[handle] : undefined
  if (prices === undefined || (variant && !prices.variants)) return undefined
  const texts = variant ? prices.variants?.[variant] : prices.card
  return texts === undefined ? '' : shown.includes(texts[0]) ? texts[1] : undefined
}

/** @param {string} key */
const readKnown = (key) => {
  const stored = /** @type {Known | null} */ (
    JSON.parse(sessionStorage.getItem('souk.member-prices') ?? 'null')
  )
  const isUsable = stored?.key === key && stored.untilMs > Date.now() && !isReload
  isReload = false
  return isUsable ? stored : { key, untilMs: Date.now() + keptMs, products: {} }
}

/** @param {string} session */
const showPrices = async (session) => {
  const places = listPlaces()
  if (places.length === 0) return
  // The path of every product begins with the prefix of the page's language.
  const link = document.querySelector('.product-card, form.add .options')
  const prefix = (link?.getAttribute('href') ?? link?.getAttribute('hx-get') ?? '').split('/products/')[0]
  const known = readKnown(`${session} ${prefix}`)
  const missing = [
    ...new Set(places.filter((one) => findPrice(known, one) === undefined).map((one) => one.handle)),
  ]
  const opened = places.find(({ variant }) => variant)?.handle ?? ''
  const currency = new URLSearchParams(location.search).get('currency') ?? ''
  while (missing.length > 0) {
    const query = new URLSearchParams({ products: missing.splice(0, productsMax).join(), opened, currency })
    const response = await fetch(`${prefix}/member-prices?${query}`)
    if (!response.ok) return
    const { label, products } = /** @type {Answer} */ (await response.json())
    Object.assign(known, { label, products: { ...known.products, ...products } })
  }
  // List the places again, because the shopper may have chosen another variant meanwhile.
  for (const place of listPlaces()) {
    place.parent?.querySelector('.your-price')?.remove()
    const price = findPrice(known, place)
    if (!price) continue
    const element = Object.assign(document.createElement('span'), { className: 'your-price' })
    element.append(Object.assign(document.createElement('small'), { textContent: known.label }), ' ', price)
    place.parent?.append(element)
  }
  sessionStorage.setItem('souk.member-prices', JSON.stringify(known))
}

const updateMemberPrices = () => {
  const session = document.cookie.includes('souk_account=') && /souk_member=(\w+)/.exec(document.cookie)?.[1]
  // Ignore a failure. The page then has the prices for everybody, and the cart has the member's.
  if (session) queue = queue.then(() => showPrices(session)).catch(() => {})
  else for (const element of document.querySelectorAll('.your-price')) element.remove()
}
updateMemberPrices()
document.addEventListener('htmx:after:swap', updateMemberPrices)
addEventListener('pageshow', ({ persisted }) => persisted && updateMemberPrices())
