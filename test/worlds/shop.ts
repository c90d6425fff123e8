/** Nodes with their HTTP doors, and short words to ask them. The nodes are those of production in one process. */
import { createHmac } from 'node:crypto'
import { BlockList } from 'node:net'
import { onTestFinished } from 'vitest'
import { PasswordLinks } from '../../http/accounts/password-links.ts'
import { createHttp } from '../../http/app.ts'
import type { HttpDoor, HttpOptions } from '../../http/app.ts'
import type { TokenSigner } from '../../http/guard/tokens.ts'
import type { Replica } from '../../node/api.ts'
import { Signal } from '../../node/kit/signal.ts'
import type { Settings } from '../../node/kit/settings.ts'
import type { ProcessLog } from '../../node/kit/log-level.ts'
import type { Host } from '../sim/machines/host.ts'
import { newCluster, patienceMs } from './simulated-cluster.ts'
import type { Choice, SimulatedCluster } from './simulated-cluster.ts'

export const adminToken = 'the-token-of-the-administrator'
export const asAdmin = { authorization: `Bearer ${adminToken}` }

export const signer: TokenSigner = {
  changed: new Signal(),
  sign: (label, payload) => [createHmac('sha256', label).update(payload).digest('base64url')],
  verify: (label, payload, signatures) => signatures.some((one) => signer.sign(label, payload).includes(one)),
}

/** A log that discards everything. */
export const silent: ProcessLog = {
  level: 'error',
  errorCount: 0,
  debug: () => {},
  info: () => {},
  warn: () => {},
  error: () => {},
}

export type Logged = { level: string; data: object; message: string }
/** `replica` is the node as http/ knows it; a test may put methods of its own in the place of some. */
export type Door = { door: HttpDoor; replica: Replica; host: Host; url: string }
export type Shop = {
  cluster: SimulatedCluster
  doors: Door[]
  /** The first of them. */
  door: Door
  logged: Logged[]
  close: () => Promise<void>
}
export type ShopOptions = {
  nodes?: number
  settings?: Partial<Settings>
  http?: Partial<HttpOptions>
} & Pick<Choice, 'schedules'>

/** The door of a node that runs; a node that starts anew needs another one. */
export function doorOf(host: Host, http: Partial<HttpOptions> = {}): Door {
  const { api: replica, clock } = host.running
  const options = {
    replica,
    signer,
    adminToken,
    logger: silent,
    now: () => clock.wallMs(),
    version: '1.2.3',
    publicUrl: null,
    passwordLinks: new PasswordLinks(signer, http.publicUrl ?? replica.self.url, () =>
      replica.logTime.nowMs(),
    ),
    trustedProxies: new BlockList(),
    shoppersPerAddress: 1_000,
    // Time is measured, so on a busy machine any test could use up the usual budgets.
    budgets: {},
    corsOrigins: [],
    ...http,
  }
  return { door: createHttp(options), replica, host, url: replica.self.url }
}

/** The time of the nodes against that of their clients: what takes a node seconds is over at once. */
const speed = 20

/** Nodes n1, n2 and so on, which go on by themselves. The caller closes them. */
export async function openShop({
  nodes = 1,
  settings = {},
  http = {},
  schedules = [],
}: ShopOptions = {}): Promise<Shop> {
  const cluster = newCluster({ nodes, settings, schedules })
  await cluster.boot(patienceMs)
  await cluster.votersSettle()
  const logged: Logged[] = []
  const log = (level: string) => (data: object, message: string) => void logged.push({ level, data, message })
  const logger: ProcessLog = {
    level: 'info',
    get errorCount() {
      return logged.filter(({ level }) => level === 'error').length
    },
    debug: log('debug'),
    info: log('info'),
    warn: log('warn'),
    error: log('error'),
  }
  const doors = cluster.hosts.map((host) => doorOf(host, { logger, ...http }))
  const stop = cluster.scheduler.goOn(speed)
  const close = async (): Promise<void> => {
    await Promise.all(doors.map(async ({ door }) => await door.close()))
    await stop()
    cluster.close()
  }
  return { cluster, doors, door: doors[0] as Door, logged, close }
}

/** A shop that is closed when the test is over. */
export async function startShop(options?: ShopOptions): Promise<Shop> {
  const shop = await openShop(options)
  onTestFinished(shop.close)
  return shop
}

/** The same with the three products below. */
export async function stockedShop(options?: ShopOptions): Promise<Shop> {
  const shop = await startShop(options)
  await stock(shop.door)
  return shop
}

export type Ask = {
  method?: string
  headers?: { [name: string]: string }
  token?: string
  json?: unknown
  body?: string | Uint8Array<ArrayBuffer>
  type?: string
  /** The client's network address. */
  from?: string
}

export type Answered = {
  status: number
  headers: Headers
  text: string
  /** The body as JSON, whatever it should be: tests say what they expect of it. */
  json: Json
}
export type Json = { readonly [name: string]: Json } & readonly Json[] & (string | number | boolean | null)

export async function ask({ door, url }: Door, path: string, options: Ask = {}): Promise<Answered> {
  const headers = new Headers(options.headers)
  if (options.token !== undefined) headers.set('authorization', `Bearer ${options.token}`)
  if (options.json !== undefined) headers.set('content-type', 'application/json')
  if (options.type !== undefined) headers.set('content-type', options.type)
  const body = options.json === undefined ? options.body : JSON.stringify(options.json)
  const target = path.startsWith('http') ? path : `${url}${path}`
  const method = options.method ?? (body === undefined ? 'GET' : 'POST')
  const incoming = { headers: Object.fromEntries(headers), socket: { remoteAddress: options.from } }
  const passage = options.from === undefined ? {} : { incoming }
  const init = { method, headers, ...(body === undefined ? {} : { body }) }
  const response = await door.fetch(new Request(target, init), passage)
  const text = await response.text()
  const isJson = (response.headers.get('content-type') ?? '').includes('json')
  const json = (isJson && text !== '' && !text.includes('\n{') ? JSON.parse(text) : null) as Json
  return { status: response.status, headers: response.headers, text, json }
}

export const shirt = {
  title: 'Linen Shirt',
  description: '<p>Cool in summer.</p><script>alert(1)</script>',
  vendor: 'Loom Street',
  category: 'textiles',
  tags: ['linen', 'summer'],
  images: [{ src: 'https://images.example/shirt.jpg', alt: 'A shirt' }],
  variants: [
    { sku: 'SHIRT-S', options: { Size: 'S' }, price: { amount: 4_900, currency: 'USD' } },
    { sku: 'SHIRT-M', options: { Size: 'M' }, price: { amount: 5_200, currency: 'USD' } },
  ],
}
export const lamp = {
  title: 'Brass Lamp',
  category: 'lamps',
  variants: [{ sku: 'LAMP', price: { amount: 12_999, currency: 'USD' } }],
}
export const secret = {
  title: 'Not Yet',
  status: 'draft',
  variants: [{ sku: 'SECRET', price: { amount: 1, currency: 'USD' } }],
}

/** Puts the three products above into the catalog. */
export async function stock(door: Door): Promise<void> {
  for (const [handle, product] of Object.entries({ shirt, lamp, secret })) {
    const path = `/api/admin/products/${handle}`
    const answer = await ask(door, path, { method: 'PUT', headers: asAdmin, json: product })
    if (answer.status !== 200) throw new Error(answer.text)
  }
}

/** A guest's token, made at this door; its home is the next node in turn. */
export async function guest(door: Door): Promise<{ token: string; user: string; home: string }> {
  const { json } = await ask(door, '/api/guests', { method: 'POST' })
  return {
    token: String(json['token']),
    user: String(json['user']?.['id']),
    home: String(json['home']?.['node']),
  }
}
