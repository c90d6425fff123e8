import { trackingLengthMax, type Tracking } from '#node/shop/orders/order.ts'
import { listTrackingNumbers } from '#node/shop/orders/shipments/shipments.ts'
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
} as const satisfies { readonly [carrier: string]: string }

/** The carriers with a known tracking URL. A merchant may also enter any other carrier. */
export const carrierNames = Object.keys(trackingPages)

type Carrier = keyof typeof trackingPages

const otherNames: { readonly [name: string]: Carrier } = {
  'Austrian Post': 'Österreichische Post',
  'Federal Express': 'FedEx',
  'Post AT': 'Österreichische Post',
  'Postes Canada': 'Canada Post',
  'United Parcel Service': 'UPS',
  'United States Postal Service': 'USPS',
  'US Postal Service': 'USPS',
}
/** The most words of a name. */
const nameWordsMax = 4

/** Other companies with a known carrier's name. Its page may not find their parcels. */
const namesakes = /\b(?:pick ups|ups freight|la poste (?!colis|lettre|courrier|suivi|fr\b|france)\w)/
/** DPD and GLS are groups of national companies. Those of these countries have their own pages. */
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
 * Returns the known carrier that a text names, as in `DHL Paket`, `fedex_ground` or `Fed Ex`. A text that
 * names two has none, because the number may be of either.
 */
export function findCarrier(text: string): Carrier | undefined {
  const words = listWords(text)
  const runs = words.flatMap((_, at) =>
    Array.from({ length: nameWordsMax }, (_unused, more) => words.slice(at, at + more + 1).join('')),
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

/** Returns the web address that a text is, or null. */
export function parseLink(text: string): URL | null {
  const href = text.replace(/^www\./i, 'https://$&')
  const url = /^https?:\/\/\S+$/i.test(href) ? URL.parse(href) : null
  return url?.username === '' && url.password === '' ? url : null
}

/** Returns whether a text is short enough for a tracking number. A link may be longer. */
export function fitsTracking(text: string): boolean {
  return text.length <= (parseLink(text) === null ? 100 : trackingLengthMax)
}

/** Returns the link that staff have given, also as the number, or else that of a known carrier, or null. */
export function trackingUrl({ carrier = '', tracking = '', url = tracking }: Tracking): string | null {
  const given = parseLink(url)
  if (given !== null) return given.href
  const known = tracking === '' ? undefined : findCarrier(carrier)
  return known === undefined ? null : trackingPages[known] + encodeURIComponent(tracking.replaceAll(' ', ''))
}

/**
 * Returns the tracking numbers in a text that separates them with commas, semicolons, bars or line breaks. A
 * link keeps those that are within it.
 */
export function splitTracking(text: string): string[] {
  const found = text.match(/https?:\/\/\S+?(?=[,;|]?(?:\s|$)|[,;|]https?:)|[^\s,;|][^,;|\r\n]*/gi) ?? []
  return found.map((number) => number.trim())
}

/**
 * Returns the tracking of a shipment, without empty fields. A carrier alone is valid: the shopper still sees
 * who delivers.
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

/** Returns each tracking number of a shipment with its URL. A link without a number is named by its host. */
export function listTrackingLinks(shipment: Tracking): { number: string; url: string | null }[] {
  const { carrier, url } = shipment
  const numbers = listTrackingNumbers(shipment)
  return (numbers.length === 0 && url !== undefined ? [url] : numbers).map((tracking, index) => ({
    number: parseLink(tracking)?.host ?? tracking,
    url: trackingUrl({ carrier, tracking, url: index === 0 ? url : undefined }),
  }))
}
