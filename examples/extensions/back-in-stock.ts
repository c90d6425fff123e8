/**
 * Lets shoppers ask for one email when a sold-out variant is available again. The request is deleted once
 * that email is queued. Shoppers confirm their address by opening a link, unless their account has already
 * verified it. Staff see who is waiting under Customers → Back in stock. The guide is
 * docs/extending/shoppers.md.
 */

import { hash, randomUUID } from 'node:crypto'
import type {
  Extension,
  Fields,
  Handler,
  Records,
  Shop,
  Souk,
  Text,
  UrlParts,
  WritableShop,
} from 'souk/extension'

const requestsMax = 10_000
/**
 * Limits the requests for one product, so that a flood of them can't fill the list that all products share.
 */
const requestsPerProductMax = 2_000
const lifetimeMs = 180 * 86_400_000
const linkLifetimeMs = 7 * 86_400_000
const emailSizeBytesMax = 256
const batchLength = 50

const texts = {
  ask: {
    en: 'Email me when it’s back',
    de: 'Benachrichtigen, sobald verfügbar',
    es: 'Avísame cuando vuelva',
    fr: 'Me prévenir de son retour',
    it: 'Avvisami quando torna',
    nl: 'Mail mij zodra het er weer is',
    pl: 'Powiadom mnie o dostępności',
    sv: 'Mejla mig när varan finns igen',
  },
  promise: {
    en: 'We use your address only for this request.',
    de: 'Wir verwenden Ihre Adresse nur für diese Anfrage.',
    es: 'Solo usamos tu dirección para este aviso.',
    fr: 'Votre adresse ne sert qu’à cette demande.',
    it: 'Usiamo il tuo indirizzo solo per questo avviso.',
    nl: 'We gebruiken je adres alleen hiervoor.',
    pl: 'Twojego adresu użyjemy tylko w tym celu.',
    sv: 'Vi använder din adress bara till detta.',
  },
  sent: {
    en: 'Almost done: open the link that we have emailed you.',
    de: 'Fast geschafft: Öffnen Sie den Link in unserer E-Mail.',
    es: 'Casi listo: abre el enlace de nuestro correo.',
    fr: 'Il ne reste qu’à ouvrir le lien de notre e-mail.',
    it: 'Quasi fatto: apri il link nella nostra email.',
    nl: 'Bijna klaar: open de link in onze e-mail.',
    pl: 'Prawie gotowe: otwórz link z naszego e-maila.',
    sv: 'Nästan klart: öppna länken i vårt mejl.',
  },
  confirmSubject: {
    en: 'Confirm your request',
    de: 'Bestätigen Sie Ihre Anfrage',
    es: 'Confirma tu solicitud',
    fr: 'Confirmez votre demande',
    it: 'Conferma la richiesta',
    nl: 'Bevestig je aanvraag',
    pl: 'Potwierdź swoją prośbę',
    sv: 'Bekräfta din bevakning',
  },
  confirmMail: {
    en: 'Shall we tell you when {title} is back? If you didn’t ask for that, ignore this email.',
    de: 'Sollen wir Ihnen schreiben, sobald {title} verfügbar ist? Falls nicht, ignorieren Sie diese E-Mail.',
    es: '¿Te avisamos cuando vuelva {title}? Si no, ignora este correo.',
    fr: 'Faut-il vous prévenir du retour de {title} ? Sinon, ignorez cet e-mail.',
    it: 'Ti avvisiamo quando torna {title}? Altrimenti ignora questa email.',
    nl: 'Wil je bericht zodra {title} er weer is? Zo niet, negeer deze e-mail.',
    pl: 'Powiadomić Cię, gdy {title} wróci do sprzedaży? Jeśli nie, zignoruj tę wiadomość.',
    sv: 'Vill du veta när {title} finns igen? Om inte kan du bortse från mejlet.',
  },
  confirm: {
    en: 'Confirm',
    de: 'Bestätigen',
    es: 'Confirmar',
    fr: 'Confirmer',
    it: 'Conferma',
    nl: 'Bevestigen',
    pl: 'Potwierdź',
    sv: 'Bekräfta',
  },
  done: {
    en: 'We’ll email you when it’s back.',
    de: 'Wir schreiben Ihnen, sobald der Artikel da ist.',
    es: 'Te avisaremos cuando vuelva.',
    fr: 'Nous vous préviendrons de son retour.',
    it: 'Ti avviseremo quando torna.',
    nl: 'We mailen je zodra het er weer is.',
    pl: 'Napiszemy, gdy produkt znów będzie dostępny.',
    sv: 'Vi mejlar dig när varan finns igen.',
  },
  invalid: {
    en: 'We can’t email this address.',
    de: 'An diese Adresse können wir nicht schreiben.',
    es: 'No podemos escribir a esta dirección.',
    fr: 'Nous ne pouvons pas écrire à cette adresse.',
    it: 'Non possiamo scrivere a questo indirizzo.',
    nl: 'We kunnen dit adres niet mailen.',
    pl: 'Nie możemy wysłać wiadomości na ten adres.',
    sv: 'Vi kan inte mejla den här adressen.',
  },
  full: {
    en: 'The waiting list is full.',
    de: 'Die Warteliste ist voll.',
    es: 'La lista de espera está llena.',
    fr: 'La liste d’attente est pleine.',
    it: 'La lista d’attesa è piena.',
    nl: 'De wachtlijst is vol.',
    pl: 'Lista oczekujących jest pełna.',
    sv: 'Väntelistan är full.',
  },
  subject: {
    en: 'Back in stock: {title}',
    de: 'Wieder verfügbar: {title}',
    es: 'De nuevo disponible: {title}',
    fr: 'De retour en stock : {title}',
    it: 'Di nuovo disponibile: {title}',
    nl: 'Weer op voorraad: {title}',
    pl: 'Znów w sprzedaży: {title}',
    sv: 'Åter i lager: {title}',
  },
  mail: {
    en: '{title} is available again. You asked us to tell you, and we won’t write about it again.',
    de: '{title} ist wieder verfügbar. Sie hatten um diese einmalige Nachricht gebeten.',
    es: '{title} vuelve a estar disponible. Pediste este aviso único.',
    fr: '{title} est de nouveau disponible. Vous aviez demandé ce message unique.',
    it: '{title} è di nuovo disponibile. Avevi chiesto questo unico avviso.',
    nl: '{title} is weer leverbaar. Je had om dit eenmalige bericht gevraagd.',
    pl: 'Produkt {title} jest znów dostępny. To jednorazowa wiadomość na Twoją prośbę.',
    sv: '{title} finns i lager igen. Du bad om det här engångsmeddelandet.',
  },
  open: {
    en: 'View product',
    de: 'Zum Produkt',
    es: 'Ver producto',
    fr: 'Voir le produit',
    it: 'Vedi il prodotto',
    nl: 'Bekijk product',
    pl: 'Zobacz produkt',
    sv: 'Visa produkten',
  },
} satisfies Record<string, Text>

const fields = {
  email: {
    type: 'email',
    label: {
      en: 'Email',
      de: 'E-Mail',
      es: 'Correo electrónico',
      fr: 'E-mail',
      it: 'Email',
      nl: 'E-mail',
      pl: 'E-mail',
      sv: 'E-post',
    },
  },
  title: { type: 'text', lengthMax: 600, label: { en: 'Item', de: 'Artikel' } },
  day: { type: 'day', label: { en: 'Date', de: 'Datum' } },
  products: { type: 'products', label: { en: 'Product', de: 'Produkt' } },
  variant: { type: 'text', label: { en: 'Variant id', de: 'Varianten-ID' } },
  locale: { type: 'text', isOptional: true, label: { en: 'Language', de: 'Sprache' } },
  id: { type: 'handle', label: 'Id' },
} as const satisfies Fields

type Requests = Records<typeof fields>
type Item = NonNullable<ReturnType<typeof findItem>>
type StockEvent = { variant: string; now: { handle: string; available: boolean } | null }

const toPath = (handle: string, variant: string): string =>
  `/back-in-stock/${encodeURIComponent(handle)}/${encodeURIComponent(variant)}`

function findItem(shop: Shop, { params }: Pick<UrlParts, 'params'>) {
  const product = shop.product(params['handle']!)
  const variant = product?.variants.find(({ id }) => id === params['variant'])
  if (!product || !variant) return null
  const title = product.variants.length === 1 ? product.title : `${product.title}, ${variant.title}`
  return { product, variant, title, path: toPath(product.handle, variant.id) }
}

/**
 * Sends an email with a signed confirmation link. No request is stored until the link is used, so a stranger
 * can neither fill the waiting list nor put somebody else on it. Returns false if the email can't be queued.
 * Each form has its own `formKey`, so a form that is sent twice causes one email, and a new form another.
 */
async function askToConfirm(
  shop: WritableShop,
  { variant, title, path }: Item,
  email: string,
  formKey: string,
) {
  if (Buffer.byteLength(JSON.stringify(email)) > emailSizeBytesMax) return false
  const href = `${path}?token=${shop.sign(variant.id, email, linkLifetimeMs)}`
  return await shop.mail({
    key: hash('sha256', `${variant.id} ${formKey}`),
    to: email,
    subject: shop.t(texts.confirmSubject),
    text: shop.t(texts.confirmMail, { title }),
    links: [{ label: shop.t(texts.confirm), href }],
  })
}

/**
 * Puts the address on the waiting list, and deletes some expired requests. Returns false if the list is full.
 */
async function store(shop: WritableShop, requests: Requests, item: Item, email: string): Promise<boolean> {
  // Store the title in the shop's own language, because staff read it.
  const params = { handle: item.product.handle, variant: item.variant.id }
  const { product, variant, title } = findItem(shop.inLanguage(null), { params }) ?? item
  // Read the lists before `shop.write`. Inside the write, these reads would conflict with every concurrent
  // request.
  const all = shop.list(requests)
  const expired = all.filter(({ day }) => Date.parse(day) < Date.parse(shop.today) - lifetimeMs)
  const waiting = shop.list(requests, { product: product.handle })
  const isFull = all.length >= requestsMax || waiting.length >= requestsPerProductMax
  if (isFull && expired.length === 0) return false
  const id = hash('sha256', `${email} ${variant.id}`).slice(0, 32)
  const request = { id, email, title, day: shop.today, products: [product.handle], variant: variant.id }
  await shop.write((batch) => {
    for (const old of expired.slice(0, batchLength)) batch.delete(requests, old.id)
    batch.put(requests, { ...request, locale: shop.locale })
  })
  return true
}

/**
 * Returns the handler that shows the form (GET) or processes it (POST). The response does not reveal whether
 * an address was already on the waiting list.
 */
function createHandler({ html }: Souk, requests: Requests, method: 'GET' | 'POST'): Handler {
  return async (shop, request) => {
    const item = findItem(shop, request)
    if (item === null) return null
    const { product, variant, title, path } = item
    if (!variant.isSoldOut) return { redirect: `${product.path}?variant=${variant.id}` }
    const input = method === 'GET' ? request.query : await request.form()
    const shopper = await request.shopper()
    const confirmed = shop.verify(variant.id, input['token'])
    const email = (input['email'] ?? confirmed ?? shopper?.email ?? '').trim().toLowerCase()
    const form = html`<form method="post" action="${path}">
      <input type="hidden" name="token" value="${input['token']}" />
      <input type="hidden" name="key" value="${randomUUID()}" />
      <label for="email">${shop.t(fields.email.label)}</label>
      <input id="email" type="email" name="email" value="${email}" autocomplete="email" required />
      <button>${shop.t(confirmed === null ? texts.ask : texts.confirm)}</button>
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
    // A GET only shows the form, even for the confirmation link. Mail scanners open links automatically, and
    // must not confirm a request by doing so.
    if (method === 'GET') return page(200, texts.promise, form)
    if (email === confirmed || (shopper?.isVerified && email === shopper.email))
      return (await store(shop, requests, item, email)) ? page(200, texts.done) : page(409, texts.full)
    const isSent = await askToConfirm(shop, item, email, input['key'] ?? randomUUID())
    return isSent ? page(200, texts.sent) : page(400, texts.invalid, form)
  }
}

/**
 * Emails everybody who waits for one of the product's `variants`, and then deletes their requests. If the node
 * fails in between, the event is delivered again. Nobody gets a second email then, because the mail's `key` has
 * the event's id.
 */
async function notifyWaiting(
  shop: WritableShop,
  requests: Requests,
  { eventId, handle, variants }: { eventId: string; handle: string; variants: string[] },
  signal: AbortSignal,
) {
  const product = shop.product(handle)
  if (product === null) return
  const waiting = shop.list(requests, { product: handle }).filter(({ variant }) => variants.includes(variant))
  const notify = async ({
    id,
    email,
    locale,
    variant,
    ...stored
  }: (typeof waiting)[number]): Promise<string[]> => {
    const localized = shop.inLanguage(locale)
    const { title } = findItem(localized, { params: { handle, variant } }) ?? stored
    const links = [{ label: localized.t(texts.open), href: `${product.path}?variant=${variant}` }]
    const subject = localized.t(texts.subject, { title: Array.from(title).slice(0, 80).join('') })
    const text = localized.t(texts.mail, { title })
    return (await localized.mail({ key: `${eventId} ${variant}`, to: email, subject, text, links }))
      ? [id]
      : []
  }
  while (waiting.length > 0) {
    signal.throwIfAborted()
    const notified = await Promise.all(waiting.splice(0, batchLength).map(notify))
    await shop.write((batch) => notified.flat().forEach((id) => batch.delete(requests, id)))
  }
}

function setup(souk: Souk): void {
  souk.texts({ ...texts, email: fields.email.label })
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
    productAction: (shop, { handle, variants }, chosen) =>
      variants.some((variant) => variant.id === chosen && variant.isSoldOut) &&
      souk.html`<p><a href="${toPath(handle, chosen)}" rel="nofollow">${shop.t(texts.ask)}</a></p>`,
  })

  souk.on('stock.available', async (shop, { id: eventId, data }, signal) => {
    const { variant, now } = data['stock'] as StockEvent
    if (now?.available)
      await notifyWaiting(shop, requests, { eventId, handle: now.handle, variants: [variant] }, signal)
  })
  // A product that was restocked as a draft can be bought only once it is published.
  souk.on('product.updated', async (shop, { id: eventId, data }, signal) => {
    const { handle } = data['product'] as { handle: string }
    const variants =
      shop.product(handle)?.variants.flatMap(({ id, isSoldOut }) => (isSoldOut ? [] : id)) ?? []
    await notifyWaiting(shop, requests, { eventId, handle, variants }, signal)
  })
}

export default { apiVersion: 1, name: 'back-in-stock', setup } satisfies Extension
