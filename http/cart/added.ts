/** The notice that a page shows after an addition to the cart, so that the shopper can stay (assets/cart.js). */
import { html } from 'hono/html'
import type { CartView } from '../../node/carts/cart.ts'
import type { Sku } from '../../node/kit/ids.ts'
import { picture } from '../page/picture.ts'
import type { Html } from '../page/layout.ts'
import type { Shop } from '../shop.ts'

async function part({ answers, words }: Shop, content: Html): Promise<Response> {
  const text = await html`<div class="added">
    ${content}
    <button class="close" type="button" aria-label="${words.say('cart.close')}">×</button>
  </div>`
  return answers.html(text.toString())
}

export async function addedPart(shop: Shop, cart: CartView, sku: Sku, quantity: number): Promise<Response> {
  const { words } = shop
  const item = cart.items.find((one) => one.sku === sku)
  const title = item?.title ?? sku
  const content = html`${picture(item?.image, title, '', 'thumbnail')}
    <p>
      <strong>${words.say('cart.added')}</strong><br />
      ${quantity} × ${title}<br />
      <small>${words.say('cart.totalNow', { total: words.money(cart.total, cart.currency) })}</small>
    </p>
    <div class="next">
      <a role="button" class="secondary outline" href="/cart">${words.say('cart.show')}</a>
      <a role="button" href="/checkout">${words.say('cart.checkout')}</a>
    </div>`
  return await part(shop, content)
}

export async function refusedPart(shop: Shop, text: string): Promise<Response> {
  return await part(shop, html`<p class="wrong">${text}</p>`)
}
