/**
 * The conditions of a tax-free sale to a company in another member state of the EU. Whether the buyer's VAT
 * ID is valid is not among them: the extension or the staff member who grants the exemption has checked that.
 */

import { getHome } from './checkout-settings.ts'
import { isInEuropeanUnion } from './european-union.ts'
import type { EuSale } from './exemption.ts'
import type { Destination } from './places.ts'
import { isLocal } from './tax-rate.ts'
import { findTax, type TaxRules } from './tax.ts'
import { findState, northernIreland } from './vat-area.ts'

/**
 * Returns whether an order can be the tax-free `sale`. The buyer's address and the buyer's VAT ID must each
 * be of another member state than the shop's, but need not be of the same one. Goods must be shipped, and a
 * service must not be.
 *
 * Returns false if the order goes to a territory outside the VAT area, such as the Canary Islands, or if the
 * shop is a small business. That order has no tax anyway, and keeps its own reason.
 */
export function isEuSale(
  sale: EuSale,
  isShipped: boolean,
  destination: Destination,
  rules: TaxRules,
): boolean {
  const home = findState(getHome(rules.settings))
  // The VAT IDs of Greece start with EL, although its country code is GR.
  const prefix = destination.vatId?.slice(0, 2).replace('EL', 'GR') ?? ''
  const buyer = [findState(destination), prefix]
  const isCovered = (state: string): boolean =>
    isInEuropeanUnion(state) || (isShipped && state === northernIreland)
  const usual = findTax(rules, destination, isShipped).rates.get(null)
  const isTaxFree = usual?.rate === '0' && (isLocal(usual) || usual.exemption?.reason === 'small-business')
  return (
    isShipped === (sale === 'intra-community') &&
    [home, ...buyer].every(isCovered) &&
    !buyer.includes(home) &&
    !isTaxFree
  )
}
