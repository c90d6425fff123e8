import { html } from 'hono/html'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { listTrackingNumbers } from '#node/shop/orders/shipments/shipments.ts'
import { trackingLengthMax, type Tracking } from '#node/shop/orders/shipments/tracking.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { normalizeUnicode } from '#util/unicode.ts'

/** The tracking URL prefix of each known carrier. The tracking number is appended. */
const trackingPages = {
  'Canada Post': 'https://www.canadapost-postescanada.ca/track-reperage/en#/search?searchFor=',
  Colissimo: 'https://www.laposte.fr/outils/suivre-vos-envois?code=',
  DHL: 'https://www.dhl.com/global-en/home/tracking/tracking-parcel.html?submit=1&tracking-id=',
  DPD: 'https://tracking.dpd.de/status/en_US/parcel/',
  FedEx: 'https://www.fedex.com/fedextrack/?trknbr=',
  GLS: 'https://gls-group.eu/track/',
  'La Poste': 'https://www.laposte.fr/outils/suivre-vos-envois?code=',
  'Österreichische Post': 'https://www.post.at/sv/sendungsdetails?snr=',
  'Royal Mail': 'https://www.royalmail.com/track-your-item#/tracking-results/',
  UPS: 'https://www.ups.com/track?tracknum=',
  USPS: 'https://tools.usps.com/go/TrackConfirmAction?tLabels=',
} as const satisfies Readonly<Record<string, string>>

/** The carriers with a known tracking URL. A merchant may also enter any other carrier. */
export const carrierNames = Object.keys(trackingPages)

type Carrier = keyof typeof trackingPages

/** The tracking URL prefixes of the carriers whose URL above fixes the page's language, by other language. */
const translatedPages: Partial<Record<Carrier, ReadonlyMap<string, string>>> = {
  'Canada Post': new Map([['fr', trackingPages['Canada Post'].replace('/en#', '/fr#')]]),
  DHL: new Map(
    ['de-de', 'es-es', 'fr-fr', 'it-it', 'nl-nl', 'pl-pl', 'se-sv'].map((site) => [
      site.slice(3),
      `https://www.dhl.com/${site}/home/tracking.html?submit=1&tracking-id=`,
    ]),
  ),
  DPD: new Map([['de', trackingPages.DPD.replace('en_US', 'de_DE')]]),
}

const otherNames: Readonly<Record<string, Carrier>> = {
  'Austrian Post': 'Österreichische Post',
  'Federal Express': 'FedEx',
  'Post AT': 'Österreichische Post',
  'Postes Canada': 'Canada Post',
  'United Parcel Service': 'UPS',
  'United States Postal Service': 'USPS',
  'US Postal Service': 'USPS',
}
/** The largest number of words in a carrier's name, as in "United States Postal Service". */
const nameWordsMax = 4

/**
 * Matches texts that contain a known carrier's name but mean something else, such as "UPS Freight" or "pick
 * ups". The known carrier's tracking page may not find those parcels.
 */
const namesakes = /\b(?:pick ups|ups freight|la poste (?!colis|lettre|courrier|suivi|fr\b|france)\w)/
/**
 * Matches the countries in which DPD and GLS have national companies with their own tracking pages. A carrier
 * such as "DPD UK" therefore gets no link to the common page.
 */
const ownNumbers = new RegExp(
  String.raw`\b(?:uk|gb|united|local|ie|ireland|us|usa|ca|canada|france|pl|poland|polska|` +
    String.raw`it|ital[iy]a?|es|spain|espana|pt|portugal|ro|romania|ru|russia|hk|china)\b`,
)

function listWords(text: string): string[] {
  const spaced = text.slice(0, 100).replace(/^(?:dhl|dpd|fedex|usps)/i, '$& ')
  const plain = normalizeUnicode(spaced.toLowerCase(), 'NFKD').replaceAll(/\p{M}/gu, '')
  return plain.replace(/^oe/, 'o').match(/\p{L}+/gu) ?? []
}

/**
 * Returns the known carrier that a text names, as in `DHL Paket`, `fedex_ground` or `Fed Ex`. Returns
 * undefined if the text names two carriers, because the tracking number could belong to either.
 */
export function findCarrier(text: string): Carrier | undefined {
  const words = listWords(text)
  const runs = words.flatMap((_, at) =>
    Array.from({ length: nameWordsMax }, (_, more) => words.slice(at, at + more + 1).join('')),
  )
  const [found, ...others] = runs.flatMap((run) => carriersByWord.get(run) ?? [])
  if (found === undefined || others.some((other) => trackingPages[other] !== trackingPages[found]))
    return undefined
  const plain = words.join(' ')
  return namesakes.test(plain) || (/^(?:DPD|GLS)$/.test(found) && ownNumbers.test(plain)) ? undefined : found
}

const carriersByWord = new Map(
  [...carrierNames, ...Object.keys(otherNames)].map((name) => [
    listWords(name).join(''),
    otherNames[name] ?? (name as Carrier),
  ]),
)

/**
 * Parses a text as an HTTP or HTTPS URL, or as one that starts with `www.`. Returns null for anything else,
 * and for a URL with a user name or password.
 */
export function parseLink(text: string): URL | null {
  const href = text.replace(/^www\./i, 'https://$&')
  const url = /^https?:\/\/\S+$/i.test(href) ? URL.parse(href) : null
  return url?.username === '' && url.password === '' ? url : null
}

/** Returns whether a text is short enough for a tracking number. A link may be longer. */
export function fitsTracking(text: string): boolean {
  return text.length <= (parseLink(text) === null ? 100 : trackingLengthMax)
}

/**
 * Returns the URL that tracks a parcel: a link that staff have entered, either as `url` or as the tracking
 * number, or else the page of a known carrier, in the language of `locale` if the carrier has that. Returns null
 * if there is neither.
 */
export function trackingUrl(
  { carrier = '', tracking = '', url = tracking }: Tracking,
  locale = 'en',
): string | null {
  const given = parseLink(url)
  if (given !== null) return given.href
  const known = tracking === '' ? undefined : findCarrier(carrier)
  if (known === undefined) return null
  const page = translatedPages[known]?.get(locale.split('-')[0]!) ?? trackingPages[known]
  return page + encodeURIComponent(tracking.replaceAll(' ', ''))
}

/**
 * Splits a text into tracking numbers at commas, semicolons, vertical bars and line breaks. A URL that
 * contains one of these punctuation marks stays in one piece.
 */
export function splitTracking(text: string): string[] {
  const found = text.match(/https?:\/\/\S+?(?=[,;|]?(?:\s|$)|[,;|]https?:)|[^\s,;|][^,;|\r\n]*/gi) ?? []
  return found.map((number) => number.trim())
}

/**
 * Builds a shipment's `Tracking` from its carrier, tracking numbers and link, and omits empty fields. A
 * carrier without a number is valid: the shopper still sees who delivers.
 */
export function toTracking(carrier = '', numbers: readonly string[], url = ''): Tracking {
  const [tracking, ...additionalTracking] = numbers
  return {
    ...(carrier !== '' && { carrier }),
    ...omitUndefined({ tracking }),
    ...(url !== '' && { url }),
    ...(additionalTracking.length > 0 && { additionalTracking }),
  }
}

/**
 * Renders each tracking number of a shipment, as a link if its URL is known. If the shipment has a link instead
 * of a number, the link's host name stands in for the number.
 */
export function trackingLinks(shipment: Tracking, locale?: string): (Html | string)[] {
  const { carrier, url } = shipment
  const numbers = listTrackingNumbers(shipment)
  return (numbers.length === 0 && url !== undefined ? [url] : numbers).map((tracking, index) => {
    const number = parseLink(tracking)?.host ?? tracking
    const href = trackingUrl({ carrier, tracking, url: index === 0 ? url : undefined }, locale)
    return href === null ? number : html`<a href="${href}" rel="noopener">${number}</a>`
  })
}
