/** The one map by which tax, sales to companies and customs data decide where a place belongs. */

import { isInEuropeanUnion } from './european-union.ts'
import { compactPostalCode, type Destination } from './places.ts'

/** Northern Ireland follows the EU's rules for goods, but not for services (Windsor Framework, article 8). */
export const northernIreland = 'XI'

/**
 * The territories that belong to a member state, but lie outside the EU's VAT area, with the starts of their
 * postal codes (Directive 2006/112, article 6).
 */
const territories: readonly (readonly [name: string, country: string, ...prefixes: string[]])[] = [
  ['Heligoland', 'DE', '27498'],
  ['Büsingen', 'DE', '78266'],
  ['Canary Islands', 'ES', '35', '38'],
  ['Ceuta', 'ES', '51'],
  ['Melilla', 'ES', '52'],
  ['Åland', 'FI', '22'],
  ['overseas France', 'FR', '97', '986', '987', '988'],
  ['Mount Athos', 'GR', '63086', '63087'],
  ['Campione', 'IT', '22061'],
  ['Livigno', 'IT', '23041'],
]

/** Returns the name of the territory outside the EU's VAT area in which a place of a member state lies, if any. */
export function findTerritory({ country, postalCode = '' }: Destination): string | undefined {
  const isWithin = (prefix: string): boolean => compactPostalCode(postalCode).startsWith(prefix)
  return territories.find(([, state, ...prefixes]) => state === country && prefixes.some(isWithin))?.[0]
}

/**
 * Returns the member state that a place belongs to for VAT, or `XI` for Northern Ireland. Returns '' if the
 * place is outside the EU's VAT area.
 */
export function findState(place: Destination): string {
  const { country = '', postalCode = '' } = place
  if (country === 'GB' && compactPostalCode(postalCode).startsWith('BT')) return northernIreland
  return country === 'MC' ? 'FR' : isInEuropeanUnion(country) && !findTerritory(place) ? country : ''
}

/**
 * Returns whether goods pass customs between two places, in either direction. They do unless both are in the
 * EU's VAT area, in one territory outside it, or in one country. The Isle of Man counts as the United Kingdom.
 */
export function crossesCustoms(from: Destination, to: Destination): boolean {
  const toArea = (place: Destination) =>
    findTerritory(place) ?? (place.country === 'IM' ? 'GB' : place.country)
  return toArea(from) !== toArea(to) && !(findState(from) && findState(to))
}
