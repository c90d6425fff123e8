import type { Tracking } from '../../../node/shop/orders/order.ts'
import { listTrackingNumbers } from '../../../node/shop/orders/shipments/shipments.ts'

/** The tracking URL prefix of each known carrier. The tracking number is appended. */
const trackingPages = {
  'Canada Post': 'https://www.canadapost-postescanada.ca/track-reperage/en#/search?searchFor=',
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

/** Returns a shipment's tracking URL, or null if it has no tracking number or an unknown carrier. */
export function trackingUrl({ carrier = '', tracking }: Tracking): string | null {
  if (tracking === undefined) return null
  const known = Object.entries(trackingPages).find(
    ([name]) => name.toLowerCase() === carrier.trim().toLowerCase(),
  )
  return known === undefined ? null : `${known[1]}${encodeURIComponent(tracking.replaceAll(' ', ''))}`
}

/**
 * Returns the tracking numbers in a text that separates them with commas, semicolons, bars or line breaks.
 */
export function splitTracking(text: string): string[] {
  return text.split(/[,;|\r\n]/).flatMap((number) => number.trim() || [])
}

/**
 * Returns the tracking of a shipment, without empty fields. A carrier alone is valid: the shopper still sees
 * who delivers.
 */
export function toTracking(carrier = '', [tracking, ...additionalTracking]: readonly string[]): Tracking {
  return {
    ...(carrier !== '' && { carrier }),
    ...(tracking !== undefined && { tracking }),
    ...(additionalTracking.length > 0 && { additionalTracking }),
  }
}

/** Returns each tracking number of a shipment with its URL. */
export function listTrackingLinks(shipment: Tracking): { number: string; url: string | null }[] {
  return listTrackingNumbers(shipment).map((number) => ({
    number,
    url: trackingUrl({ ...shipment, tracking: number }),
  }))
}
