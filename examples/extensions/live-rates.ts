/**
 * A carrier's live rates and pickup points. Enter its URL under Settings → Live rates. It speaks the protocol
 * of `stand-in-carrier.ts`, so adapt `fetchRates` to your carrier. The shop's own rates apply until the
 * shopper has entered a postal code, and while the carrier fails. The guide is docs/extending/checkout.md.
 */

import type { Extension, Fields, ShippingOption, Souk } from 'souk/extension'

const servicesMax = 10
const pickupPointsMax = 5
/** The checkout asks at each change of its form, and once more for the order. */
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
  // A price of 0 is valid for Souk, but from a carrier it means that it has none.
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
      .map((point) => toOption(point, `${point.name}, ${point.street}`)),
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
    // Whoever sets the URL decides the prices, and where the nodes connect to.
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
    // Unlike null, an empty list keeps a shop without rates of its own from shipping free.
    if (!country || !postalCode || shop.isCopy) return { shipping: [] }
    const grams = parcel.reduce(
      (sum, line) => sum + line.quantity * (line.weightGrams ?? carrier.itemGrams),
      0,
    )
    const url = new URL(carrier.url)
    for (const [name, value] of Object.entries({ country, postalCode, grams: String(grams), currency }))
      url.searchParams.set(name, value)
    // All nodes forget their rates at the same time, so that they soon agree on a changed one.
    const key = `${Math.floor(Date.now() / cachedForMs)} ${url.href}`
    const shipping = cache.get(key) ?? (await fetchRates(url, signal))
    if (cache.size >= cachedMax) cache.clear()
    cache.set(key, shipping)
    return { shipping, replacesRates: true }
  })
}

export default { apiVersion: 1, name: 'live-rates', setup } satisfies Extension
