/**
 * Lets verified buyers review products, and shows the stars on product cards and to search engines. Staff
 * publish each review under Products → Reviews. The guide is docs/extending/shoppers.md.
 */

import { hash } from 'node:crypto'
import type {
  Extension,
  Fields,
  Handler,
  Product,
  Records,
  Shop,
  Souk,
  Text,
  WritableShop,
} from 'souk/extension'

/** The maximum number of reviews on a product's page, which shows the newest. */
const shownMax = 20

const texts = {
  reviews: {
    en: 'Reviews',
    de: 'Bewertungen',
    es: 'Opiniones',
    fr: 'Avis',
    it: 'Recensioni',
    nl: 'Beoordelingen',
    pl: 'Opinie',
    sv: 'Omdömen',
  },
  write: {
    en: 'Write a review',
    de: 'Bewertung schreiben',
    es: 'Escribir una opinión',
    fr: 'Donner votre avis',
    it: 'Scrivi una recensione',
    nl: 'Schrijf een beoordeling',
    pl: 'Napisz opinię',
    sv: 'Skriv ett omdöme',
  },
  send: {
    en: 'Send review',
    de: 'Bewertung senden',
    es: 'Enviar',
    fr: 'Envoyer',
    it: 'Invia',
    nl: 'Versturen',
    pl: 'Wyślij',
    sv: 'Skicka',
  },
  stars: {
    en: '{stars, number} out of 5 stars',
    de: '{stars, number} von 5 Sternen',
    es: '{stars, number} de 5 estrellas',
    fr: '{stars, number} sur 5 étoiles',
    it: '{stars, number} su 5 stelle',
    nl: '{stars, number} van 5 sterren',
    pl: '{stars, number} na 5 gwiazdek',
    sv: '{stars, number} av 5 stjärnor',
  },
  onlyBuyers: {
    en: 'Only customers who have bought this product can review it.',
    de: 'Nur wer dieses Produkt gekauft hat, kann es bewerten.',
    es: 'Solo pueden opinar quienes han comprado este producto.',
    fr: 'Seuls les acheteurs de ce produit peuvent donner leur avis.',
    it: 'Solo chi ha acquistato questo prodotto può recensirlo.',
    nl: 'Alleen kopers van dit product kunnen het beoordelen.',
    pl: 'Opinię mogą dodać tylko osoby, które kupiły ten produkt.',
    sv: 'Bara den som har köpt produkten kan lämna ett omdöme.',
  },
  verify: {
    en: 'Verify your email address first.',
    de: 'Bestätigen Sie zuerst Ihre E-Mail-Adresse.',
    es: 'Confirma primero tu correo.',
    fr: 'Confirmez d’abord votre adresse e-mail.',
    it: 'Conferma prima la tua email.',
    nl: 'Bevestig eerst je e-mailadres.',
    pl: 'Najpierw potwierdź adres e-mail.',
    sv: 'Bekräfta din e-postadress först.',
  },
  thanks: {
    en: 'Thank you. Your review appears once we have read it.',
    de: 'Vielen Dank. Ihre Bewertung erscheint, sobald wir sie gelesen haben.',
    es: 'Gracias. Publicaremos tu opinión tras leerla.',
    fr: 'Merci. Votre avis paraîtra après relecture.',
    it: 'Grazie. La recensione apparirà dopo la verifica.',
    nl: 'Bedankt. Je beoordeling verschijnt na controle.',
    pl: 'Dziękujemy. Twoja opinia pojawi się po sprawdzeniu.',
    sv: 'Tack! Ditt omdöme visas när det har granskats.',
  },
  invalid: {
    en: 'Check your rating, name and review.',
    de: 'Prüfen Sie Sterne, Namen und Text.',
    es: 'Revisa las estrellas, el nombre y el texto.',
    fr: 'Vérifiez la note, le nom et le texte.',
    it: 'Controlla voto, nome e testo.',
    nl: 'Controleer de sterren, je naam en de tekst.',
    pl: 'Sprawdź gwiazdki, podpis i treść.',
    sv: 'Kontrollera stjärnorna, ditt namn och texten.',
  },
} satisfies Record<string, Text>

const fields = {
  isPublished: { type: 'boolean', label: { en: 'Published', de: 'Veröffentlicht' } },
  stars: {
    type: 'number',
    min: 1,
    max: 5,
    isWhole: true,
    label: {
      en: 'Stars',
      de: 'Sterne',
      es: 'Estrellas',
      fr: 'Note',
      it: 'Stelle',
      nl: 'Sterren',
      pl: 'Gwiazdki',
      sv: 'Stjärnor',
    },
  },
  author: {
    type: 'text',
    lengthMax: 60,
    label: {
      en: 'Public name',
      de: 'Öffentlicher Name',
      es: 'Nombre público',
      fr: 'Nom affiché',
      it: 'Nome pubblico',
      nl: 'Openbare naam',
      pl: 'Podpis',
      sv: 'Namn som visas',
    },
  },
  text: {
    type: 'text',
    lengthMax: 2_000,
    isMultiline: true,
    label: {
      en: 'Review',
      de: 'Bewertung',
      es: 'Opinión',
      fr: 'Votre avis',
      it: 'Recensione',
      nl: 'Beoordeling',
      pl: 'Opinia',
      sv: 'Omdöme',
    },
  },
  day: { type: 'day', label: { en: 'Date', de: 'Datum' } },
  email: { type: 'email', label: { en: 'Email', de: 'E-Mail' } },
  products: { type: 'products', label: { en: 'Product', de: 'Produkt' } },
  id: { type: 'handle', label: 'Id' },
} as const satisfies Fields

type Reviews = Records<typeof fields>
type Form = { readonly stars?: string | number; readonly author?: string; readonly text?: string }
type OrderPage = { items: { status: string; current: { lines: { variant: string }[] } }[] }

/**
 * Returns whether a paid or shipped order with this email address still contains the product, after all
 * edits and returns. Only the latest 100 orders are checked, including those placed as a guest.
 */
async function hasBought(shop: WritableShop, email: string, { variants }: Product): Promise<boolean> {
  const path = `/api/admin/orders?limit=100&email=${encodeURIComponent(email)}`
  const { body } = await shop.api<OrderPage>('GET', path)
  return body.items
    .filter(({ status }) => status === 'paid' || status === 'shipped')
    .some(({ current }) => current.lines.some((line) => variants.some(({ id }) => id === line.variant)))
}

function formHtml({ html }: Souk, shop: Shop, path: string, { stars, author, text }: Form) {
  const option = (value: number) =>
    html`<option value="${value}" ${value === Number(stars) && 'selected'}>
      ${shop.t(texts.stars, { stars: value })}
    </option>`
  return html`<form method="post" action="${path}">
    <label for="stars">${shop.t(fields.stars.label)}</label>
    <select id="stars" name="stars" required>
      <option></option>
      ${[5, 4, 3, 2, 1].map(option)}
    </select>
    <label for="author">${shop.t(fields.author.label)}</label>
    <input id="author" name="author" value="${author}" maxlength="${fields.author.lengthMax}" required />
    <label for="text">${shop.t(fields.text.label)}</label>
    <textarea id="text" name="text" rows="6" maxlength="${fields.text.lengthMax}" required>${text}</textarea>
    <button>${shop.t(texts.send)}</button>
  </form>`
}

const toPath = ({ handle }: Product): string => `/reviews/${encodeURIComponent(handle)}`

/**
 * Returns the handler that shows the review form (GET) or stores the review (POST). A buyer has at most one
 * review of each product. An edited review is hidden until staff publish it again.
 */
function createHandler(souk: Souk, reviews: Reviews, method: 'GET' | 'POST'): Handler {
  const { html } = souk
  return async (shop, request) => {
    const product = shop.product(request.params['handle']!)
    if (product === null) return null
    const path = toPath(product)
    const title = shop.t(texts.write)
    const page = (content: ReturnType<typeof html>, status = 200) => {
      const link = html`<a href="${product.path}">${product.title}</a>`
      return {
        title,
        status,
        body: html`<div class="narrow">
          <h1>${title}</h1>
          <p>${link}</p>
          ${content}
        </div>`,
      }
    }
    const shopper = await request.shopper()
    if (shopper === null) return { redirect: `/login?next=${encodeURIComponent(path)}` }
    const { email, isVerified } = shopper
    if (!isVerified) return page(html`<p><a href="/orders">${shop.t(texts.verify)}</a></p>`, 403)
    if (!(await hasBought(shop, email, product))) return page(html`<p>${shop.t(texts.onlyBuyers)}</p>`, 403)
    // Look up the shopper's earlier review before `shop.write`. Inside the write, this read would conflict
    // with other buyers who review the same product at the same time.
    const own = shop.list(reviews, { product: product.handle }).find((one) => one.email === email)
    if (method === 'GET') return page(formHtml(souk, shop, path, own ?? {}))

    const form: Form = await request.form()
    const review = {
      id: own?.id ?? hash('sha256', `${email} ${product.variants[0]!.id}`).slice(0, 32),
      email,
      products: [product.handle],
      stars: Number(form.stars),
      author: form.author?.trim() ?? '',
      text: form.text?.trim() ?? '',
      day: shop.today,
      isPublished: false,
    }
    try {
      await shop.write((batch) => batch.put(reviews, review))
    } catch (error) {
      if ((error as { code?: string }).code !== 'invalid-request') throw error
      return page(
        html`<p role="alert">${shop.t(texts.invalid)}</p>
          ${formHtml(souk, shop, path, form)}`,
        400,
      )
    }
    return page(html`<p>${shop.t(texts.thanks)}</p>`)
  }
}

function showReviews(souk: Souk, reviews: Reviews): void {
  const { html } = souk
  const read = (shop: Shop, { handle }: Product) => {
    const published = shop.list(reviews, { product: handle }).filter((one) => one.isPublished)
    const count = published.length
    const sum = published.reduce((total, { stars }) => total + stars, 0)
    return { published, count, average: Math.round((10 * sum) / count) / 10 }
  }
  const starsHtml = (shop: Shop, stars: number) => {
    const shown = '★'.repeat(Math.round(stars)).padEnd(5, '☆')
    return html`<span role="img" aria-label="${shop.t(texts.stars, { stars })}">${shown}</span>`
  }
  souk.style(
    '.reviews-card { display: block; } .reviews-text { overflow-wrap: anywhere; white-space: pre-line; }',
  )
  souk.fill({
    card(shop, product) {
      const { count, average } = read(shop, product)
      return count > 0 && html`<small class="reviews-card">${starsHtml(shop, average)} (${count})</small>`
    },
    productData(shop, product) {
      const { count, average } = read(shop, product)
      const aggregateRating = { '@type': 'AggregateRating', ratingValue: average, reviewCount: count }
      return count === 0 ? null : { aggregateRating }
    },
    product(shop, product) {
      const { published, count, average } = read(shop, product)
      const items = published.slice(-shownMax).map(({ stars, author, text, day }) => {
        const date = new Date(day).toLocaleDateString(shop.locale, { dateStyle: 'long', timeZone: 'UTC' })
        return html`<div>${starsHtml(shop, stars)} <strong>${author}</strong> <small>${date}</small></div>
          <p class="reviews-text">${text}</p>`
      })
      return html`<h2>${shop.t(texts.reviews)}</h2>
        ${count > 0 && html`<p>${starsHtml(shop, average)} (${count})</p>`} ${items.reverse()}
        <p>
          <a href="${toPath(product)}" rel="nofollow">${shop.t(texts.write)}</a><br /><small
            >${shop.t(texts.onlyBuyers)}</small
          >
        </p>`
    },
  })
}

function setup(souk: Souk): void {
  souk.texts({ ...texts, rating: fields.stars.label, author: fields.author.label, text: fields.text.label })
  const reviews = souk.defineRecords({
    name: 'reviews',
    fields,
    idField: 'id',
    personField: 'email',
    countMax: 10_000,
  })
  souk.adminRecords(reviews, {
    menu: { section: 'products', label: texts.reviews },
    noun: { en: 'review', de: 'Bewertung' },
    columns: ['text', 'products', 'stars', 'author', 'isPublished'],
    filters: [{ label: { en: 'Waiting', de: 'Zu prüfen' }, where: { isPublished: false }, isTask: true }],
    read: 'customers:read',
    write: 'customers:write',
  })
  for (const method of ['GET', 'POST'] as const)
    souk.route(method, '/reviews/:handle', createHandler(souk, reviews, method))
  showReviews(souk, reviews)
}

export default { apiVersion: 1, name: 'reviews', role: 'reader', setup } satisfies Extension
