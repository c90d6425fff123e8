/**
 * Sells without VAT to companies in other EU countries, after checking their VAT ID with VIES, the European
 * Commission's register. Enter the shop's own VAT ID under Settings → VAT ID check. If VIES does not confirm
 * the buyer's VAT ID in time, the shop charges tax, and tells the buyer why. The guide is
 * docs/merchant/eu-companies.md.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Extension, Fields, QuoteRequest, Shop, Souk } from 'souk/extension'

const viesUrl = 'https://ec.europa.eu/taxation_customs/vies/rest-api/check-vat-number'
/** The prefixes of the VAT IDs that VIES knows. Greece is `EL`, and Northern Ireland is `XI`. */
const prefixes = 'AT BE BG CY CZ DE DK EE EL ES FI FR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK XI'.split(
  ' ',
)

/** How long a quote waits for VIES. Souk gives a hook three seconds. */
const waitMs = 2_000
/** A slower request goes on for this long, so that the buyer's next quote finds the answer in the cache. */
const requestTimeoutMs = 20_000
/** VIES limits concurrent requests, and anybody can ask the shop for quotes with invented VAT IDs. */
const runningMax = 4
/** One client gets only a part of those requests, so that other buyers' VAT IDs are still checked. */
const runningPerClientMax = 2
/** How often a quote looks whether its turn has come, while too many requests are running. */
const pollIntervalMs = 50
const cachedMax = 1_000
/** How long each kind of answer is cached. The checkout asks for a quote at each change of its form. */
const cachedForMs = { valid: 3_600_000, invalid: 300_000, unavailable: 30_000 }

const fields = {
  vatId: {
    type: 'text',
    isOptional: true,
    label: { en: 'Your VAT ID', de: 'Ihre USt-IdNr.' },
    hint: {
      en: 'With its country code, such as DE123456789. Without it, all buyers pay tax.',
      de: 'Mit Ländercode, etwa DE123456789. Ohne sie zahlen alle Käufer Steuer.',
    },
  },
  url: { type: 'text', label: { en: 'The URL of VIES', de: 'URL des MIAS (VIES)' } },
} as const satisfies Fields

const notices = {
  invalid: {
    en: 'This VAT ID is not registered for trade within the EU, so VAT is charged. Please check it.',
    de:
      'Diese USt-IdNr. ist nicht für den EU-Handel registriert, daher fällt Umsatzsteuer an. ' +
      'Bitte prüfen Sie sie.',
    es: 'Este NIF-IVA no está registrado para operar en la UE, por lo que se cobra el IVA. Compruébalo.',
    fr:
      'Ce numéro de TVA n’est pas enregistré pour les échanges dans l’UE : la TVA est donc facturée. ' +
      'Veuillez le vérifier.',
    it:
      'Questa partita IVA non è registrata per gli scambi nell’UE, quindi l’IVA viene applicata. ' +
      'Controllala.',
    nl:
      'Dit btw-nummer is niet geregistreerd voor handel binnen de EU, dus we rekenen btw. ' +
      'Controleer het nummer.',
    pl: 'Ten numer VAT nie jest zarejestrowany do handlu w UE, dlatego naliczamy VAT. Sprawdź go.',
    sv: 'Momsregistreringsnumret är inte registrerat för EU-handel, så moms tas ut. Kontrollera det.',
  },
  unavailable: {
    en:
      'We can’t check your VAT ID right now, so VAT is charged. ' +
      'To order without VAT, try again in a few minutes.',
    de:
      'Wir können Ihre USt-IdNr. gerade nicht prüfen, daher fällt Umsatzsteuer an. ' +
      'Um steuerfrei zu bestellen, versuchen Sie es in einigen Minuten erneut.',
    es:
      'Ahora no podemos comprobar tu NIF-IVA, por lo que se cobra el IVA. ' +
      'Para comprar sin IVA, inténtalo de nuevo en unos minutos.',
    fr:
      'Nous ne pouvons pas vérifier votre numéro de TVA pour le moment : la TVA est donc facturée. ' +
      'Pour commander hors taxe, réessayez dans quelques minutes.',
    it:
      'Al momento non possiamo verificare la tua partita IVA, quindi l’IVA viene applicata. ' +
      'Per ordinare senza IVA, riprova tra qualche minuto.',
    nl:
      'We kunnen je btw-nummer nu niet controleren, dus we rekenen btw. ' +
      'Probeer het over een paar minuten opnieuw om zonder btw te bestellen.',
    pl:
      'Nie możemy teraz sprawdzić Twojego numeru VAT, dlatego naliczamy VAT. ' +
      'Aby zamówić bez VAT, spróbuj ponownie za kilka minut.',
    sv:
      'Vi kan inte kontrollera ditt momsregistreringsnummer just nu, så moms tas ut. ' +
      'Försök igen om några minuter för att handla utan moms.',
  },
  mixed: {
    en: 'To order without VAT, order goods and services separately.',
    de: 'Um steuerfrei zu bestellen, bestellen Sie Waren und Dienstleistungen bitte getrennt.',
    es: 'Para comprar sin IVA, haz pedidos separados de bienes y de servicios.',
    fr: 'Pour commander hors taxe, commandez les biens et les services séparément.',
    it: 'Per ordinare senza IVA, ordina beni e servizi separatamente.',
    nl: 'Bestel goederen en diensten apart om zonder btw te bestellen.',
    pl: 'Aby zamówić bez VAT, zamów towary i usługi osobno.',
    sv: 'Beställ varor och tjänster var för sig för att handla utan moms.',
  },
}

type Answer = { status: 'valid'; proof: string } | { status: 'invalid' | 'unavailable' }
const unavailable: Answer = { status: 'unavailable' }

/** The body of a response. VIES reports most errors with the status 200, in `errorWrappers`. */
type ViesResponse = {
  valid?: boolean
  requestDate?: string
  /** The consultation number, which proves the check to a tax office. */
  requestIdentifier?: string
  /** `---` if the member state does not disclose the name or the address. */
  name?: string
  address?: string
  errorWrappers?: { error: string }[]
}

/** @throws Error if VIES gives no verdict, as when a member state's register is down. */
async function askVies(url: string, ownId: string, vatId: string): Promise<Answer> {
  const response = await fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({
      countryCode: vatId.slice(0, 2),
      vatNumber: vatId.slice(2),
      // VIES issues a consultation number only if the request names the company that asks.
      requesterMemberStateCode: ownId.slice(0, 2),
      requesterNumber: ownId.slice(2),
    }),
    signal: AbortSignal.timeout(requestTimeoutMs),
  })
  const body = (await response.json()) as ViesResponse
  const error = body.errorWrappers?.[0]?.error
  if (error === 'INVALID_INPUT') return { status: 'invalid' }
  if (!response.ok || error !== undefined || typeof body.valid !== 'boolean')
    throw new Error(`VIES responded with ${error ?? response.status}`)
  if (!body.valid) return { status: 'invalid' }
  const parts = [`VIES: ${vatId} valid`, body.requestDate, body.requestIdentifier, body.name, body.address]
  const proof = parts.filter((part) => part && part !== '---').join(', ')
  return {
    status: 'valid',
    proof: proof
      .replaceAll(/[\s\p{Cc}]+/gu, ' ')
      .slice(0, 500)
      .toWellFormed(),
  }
}

type Check = { readonly url: string; readonly ownId: string; readonly vatId: string; readonly client: string }

/**
 * Returns a function that checks a VAT ID through a cache. If too many requests are running, that function
 * waits up to `waitMs` for its turn. It never rejects.
 */
function createChecker() {
  const cache = new Map<string, { answer: Promise<Answer>; expiresAtMs: number }>()
  /** The client of each running request. */
  const running: string[] = []
  /** Returns the cached answer, or asks VIES. Returns null if the client may not start a request now. */
  const tryCheck = (shop: Shop, { url, ownId, vatId, client }: Check): Promise<Answer> | null => {
    const key = `${url} ${ownId} ${vatId}`
    const cached = cache.get(key)
    if (cached !== undefined && cached.expiresAtMs > Date.now()) return cached.answer
    const own = running.filter((one) => one === client)
    if (running.length >= runningMax || own.length >= runningPerClientMax) return null
    running.push(client)
    const ask = async (): Promise<Answer> => {
      const answer = await askVies(url, ownId, vatId).catch((error: unknown) => {
        shop.log('a VAT ID could not be checked', { reason: String(error) })
        return unavailable
      })
      running.splice(running.indexOf(client), 1)
      entry.expiresAtMs = Date.now() + cachedForMs[answer.status]
      return answer
    }
    // Cache the promise, so that concurrent quotes share one request. A map keeps the order of insertion, so
    // its first key is the oldest.
    const entry = { answer: ask(), expiresAtMs: Infinity }
    cache.delete(key)
    if (cache.size >= cachedMax) cache.delete(cache.keys().next().value!)
    cache.set(key, entry)
    return entry.answer
  }
  return async (shop: Shop, check: Check): Promise<Answer> => {
    for (let waitedMs = 0; waitedMs < waitMs; waitedMs += pollIntervalMs) {
      const answer = tryCheck(shop, check)
      if (answer !== null) return await answer
      await sleep(pollIntervalMs, null, { ref: false })
    }
    return unavailable
  }
}

/** Returns the prefix of the VAT IDs at an address. Monaco belongs to France for VAT. */
function toPrefix({ country = '', postalCode = '' }: QuoteRequest['address']): string {
  if (country === 'GB' && /^BT/i.test(postalCode)) return 'XI'
  return { GR: 'EL', MC: 'FR' }[country] ?? country
}

function setup(souk: Souk): void {
  souk.texts(notices)
  const settings = souk.defineRecords({
    name: 'settings',
    idField: 'id',
    countMax: 1,
    fields: { id: { type: 'handle', label: 'Id' }, ...fields },
  })
  souk.adminForm('/settings', {
    menu: { section: 'settings', label: { en: 'VAT ID check', de: 'Prüfung der USt-IdNr.' } },
    // Require the `system` permission, because the URL decides who pays no tax, and which server the nodes
    // connect to.
    read: 'system',
    write: 'system',
    isSensitive: true,
    fields,
    load: (shop) => shop.find(settings, 'all') ?? { value: { url: viesUrl }, revision: 0 },
    save: (shop, values, revision) =>
      shop.write((batch) => batch.put(settings, { id: 'all', ...values }, revision)),
  })

  const check = createChecker()
  souk.quote(async (shop, { lines, address, client }) => {
    const own = shop.find(settings, 'all')?.value
    // Souk has normalized the buyer's VAT ID: it has no spaces, and a Greek one starts with EL.
    const { vatId } = address
    if (!own?.vatId || !vatId || shop.isCopy) return null
    const ownId = own.vatId
      .toUpperCase()
      .replaceAll(/[\s.-]/g, '')
      .replace(/^GR/, 'EL')
    const hasGoods = lines.some((line) => line.requiresShipping)
    // Souk checks these conditions too, and also taxes a pickup. Checking them here saves a request to VIES,
    // and spares the buyer a notice about an exemption that could not apply anyway.
    const isAbroad = (prefix: string): boolean =>
      prefixes.includes(prefix) && !ownId.startsWith(prefix) && (hasGoods || prefix !== 'XI')
    if (!isAbroad(vatId.slice(0, 2)) || !isAbroad(toPrefix(address))) return null
    // An order has one reason for its exemption, but goods and services need different ones.
    if (hasGoods && lines.some((line) => !line.requiresShipping)) return { vatIdNotice: notices.mixed }
    const answer = await Promise.race([
      check(shop, { url: own.url, ownId, vatId, client }),
      sleep(waitMs, unavailable, { ref: false }),
    ])
    if (answer.status !== 'valid') return { vatIdNotice: notices[answer.status] }
    return { taxExemption: { reason: hasGoods ? 'intra-community' : 'reverse-charge', proof: answer.proof } }
  })
}

export default { apiVersion: 1, name: 'vies', setup } satisfies Extension
