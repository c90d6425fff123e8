/**
 * Installs Vendure in a temporary directory, and drives it through its APIs. Souk does not depend on it.
 */

import { execFile, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { copyFileSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { readCpuMs } from '#bench/cluster.ts'
import { getHeader, HttpClient } from '#bench/http.ts'
import { cycle, words } from '#bench/shop.ts'
import { claimBasePort } from '#test/fixtures/ports.ts'
import { until } from '#test/fixtures/real-cluster.ts'

/** The release that is measured. */
export const vendureVersion = '3.8.2'
/**
 * With Souk's release of the driver, both shops have the same SQLite. The older one that TypeORM names would
 * need a compiler.
 */
const manifest = {
  private: true,
  dependencies: {
    '@vendure/core': vendureVersion,
    '@vendure/email-plugin': '3.7.3',
    'better-sqlite3': '13.2.0',
  },
  overrides: { 'better-sqlite3': '$better-sqlite3' },
}
const env = {
  ...process.env,
  ADMIN_PASSWORD: randomUUID(),
  NODE_ENV: 'production',
  VENDURE_DISABLE_TELEMETRY: 'true',
  CREATING_VENDURE_APP: 'true',
}

const productsCount = 10

/** The guest who checks out. */
const contact = {
  name: 'Ada Example',
  address: '1 Main Street',
  city: 'Albany',
  region: 'NY',
  postalCode: '12207',
  country: 'US',
}

type Session = { token?: string | undefined; readonly isAdmin?: true }
type Result = {
  id?: string
  lines?: { id: string }[]
  payments?: { id: string }[]
  errorCode?: string
  totalQuantity?: number
  state?: string
}

/** Returns products like those of `generateCatalog`: with two variants and 40 words. */
function generateCsv(count: number): string {
  const header =
    'name,slug,description,assets,facets,optionGroups,optionValues,sku,price,taxCategory,' +
    'stockOnHand,trackInventory,variantAssets,variantFacets'
  const rows = Array.from({ length: count }, (_, number) => {
    const text = Array.from({ length: 40 }, (__, at) => cycle(words, number + at)).join(' ')
    const toVariant = (size: string): string => `${size},SKU-${number}-${size},19.99,Standard,100000,true,,`
    return [
      `Product ${number},product-${number},<p>${text}</p>,,,Size,${toVariant('S')}`,
      `,,,,,,${toVariant('L')}`,
    ]
  })
  return [header, ...rows.flat()].join('\n')
}

/** One process of Vendure on SQLite. */
export class Vendure {
  readonly http = new HttpClient()
  readonly #admin: Session = { isAdmin: true }
  readonly #url: string
  readonly #pid: number

  private constructor(url: string, pid: number) {
    this.#url = url
    this.#pid = pid
  }

  /**
   * Installs and starts a shop that charges tax and shipping, tracks stock, and confirms orders by e-mail.
   * Disposing of `cleanup` stops and deletes it.
   */
  static async start(cleanup: AsyncDisposableStack, smtpUrl: string): Promise<Vendure> {
    const { path: cwd } = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'souk-vendure-')))
    const { port } = cleanup.adopt(await claimBasePort(), ({ release }) => release())
    writeFileSync(join(cwd, 'package.json'), JSON.stringify(manifest))
    writeFileSync(join(cwd, 'products.csv'), generateCsv(productsCount))
    copyFileSync(join(import.meta.dirname, 'server.cjs'), join(cwd, 'server.cjs'))
    const args = [String(port), smtpUrl]
    const flags = ['--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error']
    await promisify(execFile)('npm', ['install', ...flags], { cwd })
    await promisify(execFile)(process.execPath, ['server.cjs', 'populate', ...args], { cwd, env })
    const server = spawn(process.execPath, ['server.cjs', 'serve', ...args], {
      cwd,
      env,
      stdio: ['pipe', 2, 2],
    })
    const exited = once(server, 'exit')
    const vendure = new Vendure(`http://127.0.0.1:${port}`, server.pid ?? 0)
    cleanup.defer(async () => {
      vendure.http.disconnect()
      server.kill('SIGKILL')
      await exited
    })
    await until(
      'Vendure listens',
      async () => (await vendure.http.send(vendure.#url, '/health').catch(() => null)) !== null,
    )
    const login = 'login(username: "admin", password: $password)'
    await vendure.#administer(login, '$password: String!', { password: env.ADMIN_PASSWORD }, 'CurrentUser')
    return vendure
  }

  async #fillCart(count: number): Promise<Session> {
    const session = {}
    for (let added = 1; added <= count; added += 1) {
      const id = 1 + 2 * added
      const cart =
        'totalQuantity totalWithTax lines { quantity linePriceWithTax productVariant { sku name } }'
      const { totalQuantity } = await this.#mutate(
        session,
        'addItemToOrder(productVariantId: $id, quantity: 1)',
        '($id: ID!)',
        { id },
        cart,
      )
      if (totalQuantity !== added)
        throw new Error(`a cart of Vendure holds ${totalQuantity} units, not ${added}`)
    }
    return session
  }

  /** Orders two products as a new guest. Staff then settle the payment, and ship. */
  async orderPayAndShip(number: number): Promise<void> {
    const fields = 'state lines { id } payments { id }'
    const { lines = [], payments = [] } = await this.#order(await this.#fillCart(2), number, fields)
    await this.#administer('settlePayment(id: $id)', '$id: ID!', { id: payments[0]?.id }, 'Payment')
    const tracking = [
      { name: 'method', value: 'Parcel' },
      { name: 'trackingCode', value: `T${number}` },
    ]
    const input = {
      lines: lines.map(({ id }) => ({ orderLineId: id, quantity: 1 })),
      handler: { code: 'manual-fulfillment', arguments: tracking },
    }
    const add = 'addFulfillmentToOrder(input: $input)'
    const { id } = await this.#administer(add, '$input: FulfillOrderInput!', { input }, 'Fulfillment')
    const ship = 'transitionFulfillmentToState(id: $id, state: "Shipped")'
    await this.#administer(ship, '$id: ID!', { id }, 'Fulfillment')
  }

  /** Checks a cart out, and returns `fields` of the order. */
  async #order(session: Session, number: number, fields: string): Promise<Result> {
    const customer = { emailAddress: `ada${number}@example.com`, firstName: 'Ada', lastName: 'Example' }
    const {
      name: fullName,
      address: streetLine1,
      city,
      region: province,
      postalCode,
      country: countryCode,
    } = contact
    const address = { fullName, streetLine1, city, province, postalCode, countryCode }
    await this.#mutate(
      session,
      'setCustomerForOrder(input: $customer)',
      '($customer: CreateCustomerInput!)',
      { customer },
    )
    await this.#mutate(
      session,
      'setOrderShippingAddress(input: $address)',
      '($address: CreateAddressInput!)',
      { address },
    )
    await this.#mutate(session, 'setOrderShippingMethod(shippingMethodId: [1])')
    await this.#mutate(session, 'transitionOrderToState(state: "ArrangingPayment")')
    const pay = 'addPaymentToOrder(input: { method: "invoice", metadata: {} })'
    const order = await this.#mutate(session, pay, '', {}, fields)
    if (order.state !== 'PaymentAuthorized') throw new Error(`an order of Vendure is ${order.state}`)
    return order
  }

  cpuMs(): number {
    return readCpuMs(this.#pid)
  }

  /** Values are variables, so that Vendure parses each query only once. */
  #mutate(
    session: Session,
    call: string,
    declarations = '',
    variables = {},
    fields = 'state',
  ): Promise<Result> {
    const query =
      `mutation ${declarations} { ${call} ` +
      `{ ... on Order { ${fields} } ... on ErrorResult { errorCode message } } }`
    return this.#request(session, query, variables)
  }

  /** Runs a mutation of the Admin API, and returns the id of its result, which has the GraphQL `type`. */
  #administer(call: string, declarations: string, variables: object, type: string): Promise<Result> {
    const fields = `... on ${type} { id } ... on ErrorResult { errorCode message }`
    return this.#request(this.#admin, `mutation (${declarations}) { ${call} { ${fields} } }`, variables)
  }

  async #request(session: Session, query: string, variables: object): Promise<Result> {
    const headers = session.token === undefined ? {} : { authorization: `Bearer ${session.token}` }
    const response = await this.http.expect(200, this.#url, session.isAdmin ? '/admin-api' : '/shop-api', {
      method: 'POST',
      headers,
      json: { query, variables },
    })
    session.token ??= getHeader(response, 'vendure-auth-token')
    const { data } = JSON.parse(response.body) as { data?: { [field: string]: Result | null } | null }
    const [result = null] = Object.values(data ?? {})
    if (result === null || result.errorCode !== undefined)
      throw new Error(`Vendure responded ${response.body.slice(0, 500)}`)
    return result
  }
}
