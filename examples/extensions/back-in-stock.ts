/**
 * Sends one e-mail when a sold-out variant is available again, and then deletes the request. Staff see who is
 * waiting under Customers → Back in stock. The guide is docs/extending/shoppers.md.
 */

import { hash } from 'node:crypto'
import type { Extension, Fields, Handler, Records, Souk, Text } from 'souk/extension'

const requestsMax = 10_000
/** So that a flood for one product does not close the list for the others. */
const requestsPerProductMax = 2_000
const lifetimeMs = 180 * 86_400_000
const batchLength = 50

const texts = {
  ask: { en: 'Email me when it’s back', de: 'Benachrichtigen, sobald verfügbar' },
  promise: {
    en: 'We use your address only for this one email.',
    de: 'Wir verwenden Ihre Adresse nur für diese eine E-Mail.',
  },
  done: { en: 'We’ll email you when it’s back.', de: 'Wir schreiben Ihnen, sobald der Artikel da ist.' },
  invalid: { en: 'Enter a valid email address.', de: 'Geben Sie eine gültige E-Mail-Adresse ein.' },
  full: { en: 'The waiting list is full.', de: 'Die Warteliste ist voll.' },
  subject: { en: 'Back in stock: {title}', de: 'Wieder verfügbar: {title}' },
  mail: {
    en: '{title} is available again. You asked us to tell you, and we won’t write about it again.',
    de: '{title} ist wieder verfügbar. Sie hatten um diese einmalige Nachricht gebeten.',
  },
  open: { en: 'View product', de: 'Zum Produkt' },
} satisfies Record<string, Text>

const fields = {
  email: { type: 'email', label: { en: 'Email', de: 'E-Mail' } },
  title: { type: 'text', lengthMax: 600, label: { en: 'Item', de: 'Artikel' } },
  day: { type: 'day', label: { en: 'Date', de: 'Datum' } },
  products: { type: 'products', label: { en: 'Product', de: 'Produkt' } },
  variant: { type: 'text', label: { en: 'Variant id', de: 'Varianten-ID' } },
  id: { type: 'handle', label: 'Id' },
} as const satisfies Fields

type Requests = Records<typeof fields>
type StockEvent = { variant: string; now: { handle: string; available: boolean } | null }

const toPath = (handle: string, variant: string): string =>
  `/back-in-stock/${encodeURIComponent(handle)}/${encodeURIComponent(variant)}`

/** Shows the form, or stores it. The response does not tell whether an address was waiting already. */
function createHandler({ html }: Souk, requests: Requests, method: 'GET' | 'POST'): Handler {
  return async (shop, request) => {
    const product = shop.product(request.params['handle']!)
    const variant = product?.variants.find(({ id }) => id === request.params['variant'])
    if (!product || !variant) return null
    if (!variant.isSoldOut) return { redirect: `${product.path}?variant=${variant.id}` }
    const { handle } = product
    const title = product.variants.length === 1 ? product.title : `${product.title}, ${variant.title}`
    const email = (method === 'GET' ? await request.shopper() : await request.form())?.['email'] ?? ''
    const form = html`<form method="post" action="${toPath(handle, variant.id)}">
      <label for="email">${shop.t(fields.email.label)}</label>
      <input id="email" type="email" name="email" value="${email}" autocomplete="email" required />
      <button>${shop.t(texts.ask)}</button>
    </form>`
    const page = (status: number, text: Text, content?: typeof form) => ({
      title,
      status,
      body: html`<div class="narrow">
        <h1>${title}</h1>
        <p>${shop.t(text)}</p>
        ${content}
      </div>`,
    })
    if (method === 'GET') return page(200, texts.promise, form)

    // The lists are read outside of the write, so that concurrent requests don't conflict.
    const all = shop.list(requests)
    const expired = all.filter(({ day }) => Date.parse(day) < Date.parse(shop.today) - lifetimeMs)
    const waiting = shop.list(requests, { product: handle })
    if (expired.length === 0 && (all.length >= requestsMax || waiting.length >= requestsPerProductMax))
      return page(409, texts.full)
    const id = hash('sha256', `${email.trim().toLowerCase()} ${variant.id}`).slice(0, 32)
    try {
      await shop.write((batch) => {
        for (const old of expired.slice(0, batchLength)) batch.delete(requests, old.id)
        batch.put(requests, { id, email, title, day: shop.today, products: [handle], variant: variant.id })
      })
    } catch (error) {
      if ((error as { code?: string }).code !== 'invalid-request') throw error
      return page(400, texts.invalid, form)
    }
    return page(200, texts.done)
  }
}

function setup(souk: Souk): void {
  const requests = souk.defineRecords({
    name: 'requests',
    fields,
    idField: 'id',
    personField: 'email',
    countMax: requestsMax,
  })
  souk.adminRecords(requests, {
    menu: { section: 'customers', label: { en: 'Back in stock', de: 'Warteliste' } },
    noun: { en: 'request', de: 'Anfrage' },
    columns: ['email', 'title', 'day'],
    read: 'customers:read',
    write: 'customers:write',
  })
  for (const method of ['GET', 'POST'] as const)
    souk.route(method, '/back-in-stock/:handle/:variant', createHandler(souk, requests, method))
  souk.fill({
    product: (shop, { handle, variants }, chosen) =>
      variants.some((variant) => variant.id === chosen && variant.isSoldOut) &&
      souk.html`<p><a href="${toPath(handle, chosen)}" rel="nofollow">${shop.t(texts.ask)}</a></p>`,
  })

  // If the node fails before the deletion, the event comes again, and the key stops a second e-mail.
  souk.on('stock.available', async (shop, event, signal) => {
    const { variant, now } = event.data['stock'] as StockEvent
    const product = now?.available ? shop.product(now.handle) : null
    if (product === null) return
    const links = [{ label: shop.t(texts.open), href: `${product.path}?variant=${variant}` }]
    const waiting = shop.list(requests, { product: product.handle }).filter((one) => one.variant === variant)
    const notify = async ({ id, email, title }: (typeof waiting)[number]): Promise<string[]> => {
      const subject = shop.t(texts.subject, { title: Array.from(title).slice(0, 80).join('') })
      const mail = { key: event.id, to: email, subject, text: shop.t(texts.mail, { title }), links }
      return (await shop.mail(mail)) ? [id] : []
    }
    while (waiting.length > 0) {
      signal.throwIfAborted()
      const notified = await Promise.all(waiting.splice(0, batchLength).map(notify))
      await shop.write((batch) => notified.flat().forEach((id) => batch.delete(requests, id)))
    }
  })
}

export default { apiVersion: 1, name: 'back-in-stock', setup } satisfies Extension
