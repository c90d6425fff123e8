/** Drives Medusa through its REST APIs. */

import { chunk, uniq } from 'es-toolkit'
import { Installation, password } from './installation.ts'
import { pageSize, shippingPrice, supply, type Product, type Seller, type Variant } from './seller.ts'

/** The release that is measured. */
export const medusaVersion = '2.25.11'

const dependencies = Object.fromEntries(
  ['medusa', 'framework', 'cli'].map((name) => [`@medusajs/${name}`, medusaVersion]),
)
const cli = 'node_modules/@medusajs/cli/cli.js'
const email = 'admin@example.org'
const productsPerImport = 50
const address = {
  first_name: 'Ada',
  last_name: 'Example',
  address_1: '1 Main Street',
  city: 'Albany',
  province: 'ny',
  postal_code: '12207',
  country_code: 'us',
}

/** A part of a response, which can be read as an object, a list or a text. The operations check what they read. */
type Json = { readonly [name: string]: Json } & readonly Json[] & string

const toPrices = (cents: number) => [{ currency_code: 'usd', amount: cents / 100 }]
const toCents = (amount: Json | undefined): number => Math.round(100 * Number(amount))
const idOf = (record: Json | undefined): string => record!['id']!

/** One process of Medusa, without Redis and with its cache in memory. */
export class Medusa implements Seller {
  readonly roundSize = 20
  readonly #installation: Installation
  /** The headers of the admin's API and of the store's. */
  readonly #headers = { admin: {}, store: {}, auth: {} }
  readonly #ids = { channel: '', region: '', location: '', profile: '', shipping: '' }
  readonly #categoryIds = new Map<string, string>()
  readonly #variantIds = new Map<string, { id: string; product: string }>()
  #listCount = 0

  private constructor(installation: Installation) {
    this.#installation = installation
  }

  /** Installs and starts a shop that charges tax and shipping, and tracks stock. */
  static async start(cleanup: AsyncDisposableStack): Promise<Medusa> {
    const installation = await Installation.create(
      cleanup,
      dependencies,
      'medusa-config.cjs',
      'medusa-config.js',
    )
    await installation.run(cli, 'db:migrate')
    await installation.run(cli, 'user', '--email', email, '--password', password)
    installation.start(cli, 'start', '--host', '127.0.0.1')
    await installation.waitUntilHealthy()
    const medusa = new Medusa(installation)
    await medusa.#setUpStore()
    await medusa.#setUpShipping()
    return medusa
  }

  get pids(): readonly number[] {
    return this.#installation.pids
  }

  /** Uses the batch endpoints, because Medusa's CSV import takes no stock. */
  async importCatalog(products: readonly Product[]): Promise<void> {
    for (const name of uniq(products.map(({ category }) => category)))
      this.#categoryIds.set(name, idOf(await this.#create('product-categories', { name, is_active: true })))
    const fields = 'id,variants.id,variants.sku,variants.inventory_items.inventory_item_id'
    for (const part of chunk(products, productsPerImport)) {
      const create = part.map((product) => this.#toProduct(product))
      const { created } = await this.#send('admin', `products/batch?fields=${fields}`, { create })
      const levels = created!.flatMap((product) =>
        product['variants']!.map((variant) => {
          this.#variantIds.set(variant['sku']!, {
            id: idOf(variant),
            product: idOf(product),
          })
          const { inventory_item_id } = variant['inventory_items']![0]!
          return { inventory_item_id, location_id: this.#ids.location, stocked_quantity: supply }
        }),
      )
      await this.#send('admin', 'inventory-items/location-levels/batch', { create: levels })
    }
    await this.#installation.analyze()
  }

  listCategory(category: string): Promise<string[]> {
    return this.#list(`category_id=${this.#categoryIds.get(category)}`)
  }

  search(word: string): Promise<string[]> {
    return this.#list(`q=${word}`)
  }

  async readPrices({ variants: [{ sku }] }: Product): Promise<number[]> {
    const fields =
      'title,description,variants.sku,variants.manage_inventory,variants.inventory_quantity,*variants.calculated_price'
    const path = `products/${this.#variantIds.get(sku)!.product}?region_id=${this.#ids.region}&fields=${fields}`
    return (await this.#send('store', path))
      ['product']!['variants']!.filter((variant) => Number(variant['inventory_quantity']) > 0)
      .map((variant) => toCents(variant['calculated_price']!['calculated_amount']))
  }

  async fillCart(variants: readonly Variant[]): Promise<number> {
    return (await this.#createCart(variants))['items']!.length
  }

  async sell(variants: readonly Variant[], buyer: number): Promise<void> {
    const id = idOf(await this.#createCart(variants))
    await this.#send('store', `carts/${id}?fields=id`, {
      email: `ada${buyer}@example.org`,
      shipping_address: address,
    })
    await this.#send('store', `carts/${id}/shipping-methods?fields=id,total`, {
      option_id: this.#ids.shipping,
    })
    const { payment_collection } = await this.#send('store', 'payment-collections?fields=id', { cart_id: id })
    const sessions = `payment-collections/${idOf(payment_collection)}/payment-sessions?fields=id`
    await this.#send('store', sessions, { provider_id: 'pp_system_default' })
    const placed = await this.#send('store', `carts/${id}/complete?fields=id,display_id,total`, {})
    const path = `orders/${idOf(placed['order'])}`
    const { order } = await this.#send('admin', `${path}?fields=id,items.id,payment_collections.payments.id`)
    const payment = order!['payment_collections']![0]!['payments']![0]
    await this.#send('admin', `payments/${idOf(payment)}/capture?fields=id`, {})
    const items = order!['items']!.map((item) => ({ id: idOf(item), quantity: 1 }))
    const fulfilled = await this.#create(`${path}/fulfillments?fields=id,fulfillments.id`, { items })
    await this.#send(
      'admin',
      `${path}/fulfillments/${idOf(fulfilled['fulfillments']![0])}/shipments?fields=id`,
      { items },
    )
  }

  async setPrice({ variants: [{ sku }] }: Product, price: number): Promise<number> {
    const { id, product } = this.#variantIds.get(sku)!
    const path = `products/${product}/variants/${id}?fields=id,variants.id,*variants.prices`
    const { variants } = await this.#create(path, { prices: toPrices(price) })
    return toCents(variants!.find((variant) => idOf(variant) === id)!['prices']![0]!['amount'])
  }

  async listOrders(limit: number): Promise<number[]> {
    const fields = 'id,display_id,status,created_at,email,total,currency_code'
    const { orders } = await this.#send('admin', `orders?limit=${limit}&order=-created_at&fields=${fields}`)
    return orders!.map((order) => toCents(order['total']))
  }

  /** Does nothing, because Medusa sends no email by itself, and has no search index. */
  async finishWork(): Promise<void> {}

  async #setUpStore(): Promise<void> {
    const { token } = await this.#send('auth', 'user/emailpass', { email, password })
    this.#headers.admin = { authorization: `Bearer ${token}` }
    const { stores } = await this.#send('admin', 'stores')
    const channel = (this.#ids.channel = idOf(await this.#create('sales-channels', { name: 'Web' })))
    const supported_currencies = [{ currency_code: 'usd', is_default: true }]
    await this.#create(`stores/${idOf(stores![0])}`, {
      supported_currencies,
      default_sales_channel_id: channel,
    })
    const region = {
      name: 'US',
      currency_code: 'usd',
      countries: ['us'],
      payment_providers: ['pp_system_default'],
    }
    this.#ids.region = idOf(await this.#create('regions', region))
    const default_tax_rate = { name: 'Standard', code: 'standard', rate: 8 }
    await this.#create('tax-regions', { country_code: 'us', provider_id: 'tp_system', default_tax_rate })
    const key = await this.#create('api-keys', { title: 'Web', type: 'publishable' })
    await this.#create(`api-keys/${idOf(key)}/sales-channels`, { add: [channel] })
    this.#headers.store = { 'x-publishable-api-key': key['token'] }
  }

  async #setUpShipping(): Promise<void> {
    this.#ids.location = idOf(await this.#create('stock-locations', { name: 'Warehouse' }))
    this.#ids.profile = idOf(await this.#create('shipping-profiles', { name: 'Parcels', type: 'default' }))
    const path = `stock-locations/${this.#ids.location}`
    await this.#create(`${path}/sales-channels`, { add: [this.#ids.channel] })
    await this.#create(`${path}/fulfillment-providers`, { add: ['manual_manual'] })
    const { fulfillment_sets } = await this.#create(`${path}/fulfillment-sets?fields=*fulfillment_sets`, {
      name: 'Parcels',
      type: 'shipping',
    })
    const zone = { name: 'US', geo_zones: [{ type: 'country', country_code: 'us' }] }
    const { service_zones } = await this.#create(
      `fulfillment-sets/${idOf(fulfillment_sets![0])}/service-zones`,
      zone,
    )
    const option = await this.#create('shipping-options', {
      name: 'Ground',
      service_zone_id: idOf(service_zones![0]),
      shipping_profile_id: this.#ids.profile,
      provider_id: 'manual_manual',
      price_type: 'flat',
      prices: toPrices(shippingPrice),
      type: { label: 'Ground', description: 'Ground', code: 'ground' },
    })
    this.#ids.shipping = idOf(option)
  }

  #toProduct({ handle, title, description, category, variants }: Product): object {
    return {
      handle,
      title,
      description,
      status: 'published',
      shipping_profile_id: this.#ids.profile,
      categories: [{ id: this.#categoryIds.get(category) }],
      sales_channels: [{ id: this.#ids.channel }],
      options: [{ title: 'Size', values: variants.map(({ size }) => size) }],
      variants: variants.map(({ size, sku, price }) => ({
        title: size,
        sku,
        manage_inventory: true,
        options: { Size: size },
        prices: toPrices(price),
      })),
    }
  }

  async #list(filter: string): Promise<string[]> {
    // Every product passes this filter, which keeps the cache from having the response.
    const unique = `created_at[$gt]=${new Date((this.#listCount += 1) * 1_000).toISOString()}`
    const fields = 'fields=handle,title,variants.id,*variants.calculated_price'
    const query = `limit=${pageSize}&region_id=${this.#ids.region}&${fields}&${filter}&${unique}`
    return (await this.#send('store', `products?${query}`))['products']!.map(({ handle }) => handle!)
  }

  async #createCart(variants: readonly Variant[]): Promise<Json> {
    const fields = 'fields=id,total,items.id,items.title,items.quantity,items.unit_price'
    const [first, ...others] = variants.map(({ sku }) => ({
      variant_id: this.#variantIds.get(sku)!.id,
      quantity: 1,
    }))
    let { cart } = await this.#send('store', `carts?${fields}`, {
      region_id: this.#ids.region,
      items: [first],
    })
    for (const item of others)
      ({ cart } = await this.#send('store', `carts/${idOf(cart)}/line-items?${fields}`, item))
    return cart!
  }

  /** Posts to the admin's API, and returns the one record of the response. */
  async #create(path: string, json: object): Promise<Json> {
    return Object.values(await this.#send('admin', path, json))[0]!
  }

  async #send(api: 'admin' | 'store' | 'auth', path: string, json?: object): Promise<Json> {
    const { http, url } = this.#installation
    const request = { method: json === undefined ? 'GET' : 'POST', headers: this.#headers[api], json }
    const { status, body } = await http.send(url, `/${api}/${path}`, request)
    if (status >= 300) throw new Error(`Medusa responded to ${path} with ${status}: ${body.slice(0, 500)}`)
    return JSON.parse(body) as Json
  }
}
