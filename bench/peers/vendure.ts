/** Drives Vendure through its GraphQL APIs. */

import { setTimeout as sleep } from 'node:timers/promises'
import { chunk, uniq } from 'es-toolkit'
import { getHeader, type Request } from '#bench/http.ts'
import { startReceivers, type Receivers } from '#bench/receivers.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { Installation, password } from './installation.ts'
import { pageSize, supply, type Product, type Seller, type Variant } from './seller.ts'

/** The release that is measured. */
export const vendureVersion = '3.9.1'

const dependencies = {
  '@vendure/core': vendureVersion,
  '@vendure/email-plugin': vendureVersion,
  pg: '8.23.1',
}
const productsPerImport = 100
const mailsTimeoutMs = 600_000
/** Each look at the job queue costs Vendure some CPU time, so it is rare. */
const jobsPollMs = 2_000
const csvHeader =
  'name,slug,description,assets,facets,optionGroups,optionValues,sku,price,taxCategory,' +
  'stockOnHand,trackInventory,variantAssets,variantFacets'
const address = {
  fullName: 'Ada Example',
  streetLine1: '1 Main Street',
  city: 'Albany',
  province: 'NY',
  postalCode: '12207',
  countryCode: 'US',
}

type Session = { token?: string | undefined }
type Node = { id: string }
type Order = { state: string; lines: Node[]; payments: Node[] }
type List<Item> = { totalItems: number; items: Item[] }

function toCsvRows({ handle, title, description, category, variants }: Product): string[] {
  return variants.map(({ size, sku, price }, at) => {
    const product = at === 0 ? `${title},${handle},${description},,category:${category},Size` : ',,,,,'
    return `${product},${size},${sku},${price / 100},Standard,${supply},true,,`
  })
}

/** A server and a worker of Vendure. Values are variables, so that Vendure parses each query only once. */
export class Vendure implements Seller {
  readonly roundSize = 30
  readonly #installation: Installation
  readonly #mails: Receivers['mails']
  readonly #admin: Session = {}
  readonly #variantIds = new Map<string, string>()
  #soldCount = 0

  private constructor(installation: Installation, mails: Receivers['mails']) {
    this.#installation = installation
    this.#mails = mails
  }

  /** Installs and starts a shop that charges tax and shipping, tracks stock, and confirms orders by email. */
  static async start(cleanup: AsyncDisposableStack): Promise<Vendure> {
    const { mails, smtpUrl } = await startReceivers(cleanup)
    const installation = await Installation.create(cleanup, dependencies, 'vendure.cjs')
    await installation.run('vendure.cjs', 'populate')
    for (const role of ['server', 'worker']) installation.start('vendure.cjs', role, smtpUrl)
    await installation.waitUntilHealthy()
    const vendure = new Vendure(installation, mails)
    const login = 'login(username: "admin", password: $password)'
    await vendure.#mutate(vendure.#admin, '($password: String!)', login, { password }, 'CurrentUser { id }')
    return vendure
  }

  get pids(): readonly number[] {
    return this.#installation.pids
  }

  async importCatalog(products: readonly Product[]): Promise<void> {
    for (const part of chunk(products, productsPerImport)) await this.#upload(part)
    type Facet = { values: (Node & { name: string })[] }
    const facets = await this.#ask<List<Facet>>(this.#admin, '{ facets { items { values { id name } } } }')
    for (const name of uniq(products.map(({ category }) => category))) {
      const { id } = facets.items[0]!.values.find((value) => value.name === name)!
      const filter = [
        { name: 'facetValueIds', value: JSON.stringify([id]) },
        { name: 'containsAny', value: 'false' },
      ]
      const input = {
        filters: [{ code: 'facet-value-filter', arguments: filter }],
        translations: [{ languageCode: 'en', name, slug: name, description: '' }],
      }
      const create = 'mutation ($input: CreateCollectionInput!) { createCollection(input: $input) { id } }'
      await this.#ask(this.#admin, create, { input })
    }
    await this.finishWork()
    for (let skip = 0; skip < 2 * products.length; skip += 1_000) {
      const query =
        'query ($skip: Int) { productVariants(options: { take: 1000, skip: $skip }) { items { id sku } } }'
      const { items } = await this.#ask<List<Node & { sku: string }>>(this.#admin, query, { skip })
      for (const { id, sku } of items) this.#variantIds.set(sku, id)
    }
    await this.#installation.analyze()
  }

  listCategory(category: string): Promise<string[]> {
    return this.#list({ collectionSlug: category })
  }

  search(word: string): Promise<string[]> {
    return this.#list({ term: word })
  }

  async readPrices({ handle }: Product): Promise<number[]> {
    const fields = 'name description variants { id sku name price currencyCode stockLevel }'
    const query = `query ($handle: String!) { product(slug: $handle) { ${fields} } }`
    type Found = { variants: { price: number; stockLevel: string }[] }
    const { variants } = await this.#ask<Found>({}, query, { handle })
    return variants.filter(({ stockLevel }) => stockLevel === 'IN_STOCK').map(({ price }) => price)
  }

  async fillCart(variants: readonly Variant[], guest: Session = {}): Promise<number> {
    const add = 'addItemToOrder(productVariantId: $id, quantity: 1)'
    const fields = 'Order { totalWithTax lines { id quantity linePriceWithTax productVariant { sku name } } }'
    let cart: Order | undefined
    for (const { sku } of variants)
      cart = await this.#mutate(guest, '($id: ID!)', add, { id: this.#variantIds.get(sku) }, fields)
    return cart!.lines.length
  }

  async sell(variants: readonly Variant[], buyer: number): Promise<void> {
    const guest = {}
    await this.fillCart(variants, guest)
    const customer = { emailAddress: `ada${buyer}@example.org`, firstName: 'Ada', lastName: 'Example' }
    await this.#mutate(guest, '($customer: CreateCustomerInput!)', 'setCustomerForOrder(input: $customer)', {
      customer,
    })
    await this.#mutate(guest, '($address: CreateAddressInput!)', 'setOrderShippingAddress(input: $address)', {
      address,
    })
    await this.#mutate(guest, '', 'setOrderShippingMethod(shippingMethodId: [1])')
    await this.#mutate(guest, '', 'transitionOrderToState(state: "ArrangingPayment")')
    const pay = 'addPaymentToOrder(input: { method: "invoice", metadata: {} })'
    const order = await this.#mutate(guest, '', pay, {}, 'Order { state lines { id } payments { id } }')
    if (order.state !== 'PaymentAuthorized') throw new Error(`an order of Vendure is ${order.state}`)
    await this.#mutate(
      this.#admin,
      '($id: ID!)',
      'settlePayment(id: $id)',
      order.payments[0],
      'Payment { id }',
    )
    const tracking = [
      { name: 'method', value: 'Parcel' },
      { name: 'trackingCode', value: `T${buyer}` },
    ]
    const input = {
      lines: order.lines.map(({ id }) => ({ orderLineId: id, quantity: 1 })),
      handler: { code: 'manual-fulfillment', arguments: tracking },
    }
    const [add, fields] = ['addFulfillmentToOrder(input: $input)', 'Fulfillment { id }']
    const fulfillment = await this.#mutate(
      this.#admin,
      '($input: FulfillOrderInput!)',
      add,
      { input },
      fields,
    )
    const ship = 'transitionFulfillmentToState(id: $id, state: "Shipped")'
    await this.#mutate(this.#admin, '($id: ID!)', ship, fulfillment, fields)
    this.#soldCount += 1
  }

  async setPrice({ variants: [{ sku }] }: Product, price: number): Promise<number> {
    const query =
      'mutation ($input: [UpdateProductVariantInput!]!) { updateProductVariants(input: $input) { price } }'
    const input = [{ id: this.#variantIds.get(sku), price }]
    return (await this.#ask<{ price: number }[]>(this.#admin, query, { input }))[0]!.price
  }

  async listOrders(limit: number): Promise<number[]> {
    const options = '{ take: $limit, sort: { orderPlacedAt: DESC }, filter: { active: { eq: false } } }'
    const fields = 'id code state orderPlacedAt totalWithTax currencyCode customer { emailAddress }'
    const query = `query ($limit: Int) { orders(options: ${options}) { items { ${fields} } } }`
    const { items } = await this.#ask<List<{ totalWithTax: number }>>(this.#admin, query, { limit })
    return items.map(({ totalWithTax }) => totalWithTax)
  }

  async finishWork(): Promise<void> {
    await until('Vendure has sent its emails', () => this.#mails.size >= this.#soldCount, mailsTimeoutMs)
    // One job can add another a moment after its end, so the queue must be empty twice in a row.
    for (let emptyCount = 0; emptyCount < 2; await sleep(jobsPollMs)) {
      const queued = '{ jobs(options: { filter: { isSettled: { eq: false } } }) { totalItems } }'
      const isIdle = (await this.#ask<List<Node>>(this.#admin, queued)).totalItems === 0
      const hasBuffered =
        isIdle && (await this.#ask<number>(this.#admin, '{ pendingSearchIndexUpdates }')) > 0
      if (hasBuffered) await this.#ask(this.#admin, 'mutation { runPendingSearchIndexUpdates { success } }')
      emptyCount = isIdle && !hasBuffered ? emptyCount + 1 : 0
    }
  }

  async #upload(products: readonly Product[]): Promise<void> {
    const form = new FormData()
    const query = 'mutation ($file: Upload!) { importProducts(csvFile: $file) { imported errors } }'
    form.set('operations', JSON.stringify({ query, variables: { file: null } }))
    form.set('map', JSON.stringify({ file: ['variables.file'] }))
    form.set('file', new Blob([[csvHeader, ...products.flatMap(toCsvRows)].join('\n')]), 'products.csv')
    const encoded = new Response(form)
    const headers = {
      'content-type': encoded.headers.get('content-type')!,
      'apollo-require-preflight': 'true',
    }
    const result = await this.#send<{ imported: number }>(this.#admin, {
      headers,
      body: await encoded.text(),
    })
    if (result.imported !== products.length) throw new Error(`Vendure imported ${JSON.stringify(result)}`)
  }

  async #list(filter: object): Promise<string[]> {
    const fields = 'slug productName currencyCode price { ... on PriceRange { min max } }'
    const query = `query ($input: SearchInput!) { search(input: $input) { totalItems items { ${fields} } } }`
    const input = { ...filter, groupByProduct: true, take: pageSize }
    return (await this.#ask<List<{ slug: string }>>({}, query, { input })).items.map(({ slug }) => slug)
  }

  /** Runs a mutation that returns either `fragment`, which is a type with its fields, or an error. */
  #mutate(
    session: Session,
    declarations: string,
    call: string,
    variables = {},
    fragment = 'Order { state }',
  ) {
    const fields = `... on ${fragment} ... on ErrorResult { errorCode message }`
    return this.#ask<Order>(session, `mutation ${declarations} { ${call} { ${fields} } }`, variables)
  }

  #ask<Result>(session: Session, query: string, variables = {}): Promise<Result> {
    return this.#send(session, { json: { query, variables } })
  }

  async #send<Result>(session: Session, request: Request): Promise<Result> {
    const { http, url } = this.#installation
    const headers = { ...request.headers, ...(session.token && { authorization: `Bearer ${session.token}` }) }
    const path = session === this.#admin ? '/admin-api' : '/shop-api'
    const response = await http.expect(200, url, path, { ...request, method: 'POST', headers })
    session.token ??= getHeader(response, 'vendure-auth-token')
    const { data } = JSON.parse(response.body) as {
      data?: Record<string, { errorCode?: string } | null> | null
    }
    const [result = null] = Object.values(data ?? {})
    if (result === null || result.errorCode !== undefined)
      throw new Error(`Vendure responded ${response.body.slice(0, 500)}`)
    return result as Result
  }
}
