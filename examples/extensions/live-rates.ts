/**
 * Offers a carrier's live shipping rates and pickup points at the checkout. Enter the carrier's URL under
 * Settings → Live rates. This example speaks the protocol of `stand-in-carrier.ts`, so adapt `fetchRates` to
 * your carrier. The shop's own rates apply until the shopper has entered a postal code, and whenever the
 * carrier fails. The guide is docs/extending/checkout.md.
 */

import type { Extension, Fields, ShippingOption, Souk } from 'souk/extension'

const servicesMax = 10
const pickupPointsMax = 5
/**
 * How long the carrier's rates are cached at most. The checkout asks for rates at each change of its form,
 * and once more when the order is placed.
 */
const cachedForMs = 300_000
const cachedMax = 1_000

const fields = {
  url: { type: 'text', isOptional: true, label: { en: 'The carrier’s URL', de: 'URL des Paketdiensts' } },
  itemGrams: {
    type: 'number',
    min: 1,
    isWhole: true,
    label: { en: 'Grams of an item without a weight', de: 'Gramm für Artikel ohne Gewicht' },
  },
} as const satisfies Fields

type Service = { id: string; name: string; amount: number; days: number }
type Rates = { currency: string; services: Service[]; pickupPoints: (Service & { street: string })[] }

function toOption({ id, amount, days }: Service, name: string): ShippingOption {
  // Reject a price of 0. Souk would offer free shipping, but a carrier that sends 0 has no price for the
  // service.
  if (!(amount > 0)) throw new Error(`the carrier has no price for ${id}`)
  return { code: id, name: name.slice(0, 80), price: amount, deliveryDays: { min: days, max: days } }
}

async function fetchRates(url: URL, signal: AbortSignal): Promise<ShippingOption[]> {
  const response = await fetch(url, { signal })
  if (!response.ok) throw new Error(`the carrier responded with ${response.status}`)
  const { currency, services, pickupPoints } = (await response.json()) as Rates
  if (currency !== url.searchParams.get('currency')) throw new Error(`the carrier charges in ${currency}`)
  return [
    ...services.slice(0, servicesMax).map((service) => toOption(service, service.name)),
    ...pickupPoints
      .slice(0, pickupPointsMax)
      .map((point) => ({ ...toOption(point, `${point.name}, ${point.street}`), isPickupPoint: true })),
  ]
}

function setup(souk: Souk): void {
  const settings = souk.defineRecords({
    name: 'settings',
    idField: 'id',
    countMax: 1,
    fields: { id: { type: 'handle', label: 'Id' }, ...fields },
  })
  souk.adminForm('/settings', {
    menu: { section: 'settings', label: { en: 'Live rates', de: 'Live-Versandpreise' } },
    // Require the `system` permission, because the URL decides the shipping prices, and which server the
    // nodes connect to.
    read: 'system',
    write: 'system',
    isSensitive: true,
    fields,
    load: (shop) => shop.find(settings, 'all') ?? { value: { itemGrams: 500 }, revision: 0 },
    save: (shop, values, revision) =>
      shop.write((batch) => batch.put(settings, { id: 'all', ...values }, revision)),
  })

  const cache = new Map<string, ShippingOption[]>()
  souk.quote(async (shop, { lines, address: { country, postalCode }, currency, signal }) => {
    const carrier = shop.find(settings, 'all')?.value
    const parcel = lines.filter((line) => line.requiresShipping)
    if (!carrier?.url || parcel.length === 0) return null
    // Don't ask the carrier without an address, or from a test copy of the shop. Return an empty list rather
    // than null, because with null a shop that has no rates of its own would ship for free.
    if (!country || !postalCode || shop.isCopy) return { shipping: [] }
    const grams = parcel.reduce(
      (sum, line) => sum + line.quantity * (line.weightGrams ?? carrier.itemGrams),
      0,
    )
    const url = new URL(carrier.url)
    for (const [name, value] of Object.entries({ country, postalCode, grams: String(grams), currency }))
      url.searchParams.set(name, value)
    // Put the current five-minute period into the cache key. The cached rates then expire at the same time on
    // all nodes, so the nodes soon agree again after a rate has changed.
    const key = `${Math.floor(Date.now() / cachedForMs)} ${url.href}`
    const shipping = cache.get(key) ?? (await fetchRates(url, signal))
    if (cache.size >= cachedMax) cache.clear()
    cache.set(key, shipping)
    return { shipping, replacesRates: true }
  })
}

export default { apiVersion: 1, name: 'live-rates', setup } satisfies Extension
