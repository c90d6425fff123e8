/**
 * The code of the release that the recorder calls: the ledger's model, its fixtures, and `listEvents`. The
 * recorder runs only in the release's tree. So this file declares the release's types and computes its paths,
 * and this tree's ledger and model can change freely.
 */

/** The body of a command, as the release's log holds it. */
export type Command = { readonly kind: string; readonly [field: string]: unknown }
/** Quantities by variant. */
export type Items = Record<string, number>

/** What the recorder reads of a stored order. */
export type Order = {
  readonly id: string
  readonly status: string
  readonly user: string
  readonly currency: string
  readonly lines: readonly { readonly quantity: number }[]
  readonly history: readonly unknown[]
  readonly quote: { readonly pricesIncludeTax: boolean }
}

type Tables = {
  readonly connection: { serialize(): Buffer; column(sql: string): string[] }
  readonly payments: { get(order: string): { refunds: { token: string | null; amount: number }[] } }
  clusterTimeMs(): number
}

/** `LedgerShop` of `test/fixtures/ledger-shop.ts`. Its `run` throws if a command is refused. */
export type Shop = {
  readonly voter: {
    readonly shop: Tables
    readonly index: number
    extraTimeMs: number
    run(command: Command): { result: { ok: boolean } }
  }
  run(command: Command): void
  configure(settings: object): void
  collect(id: string, fields: object): void
  putDiscount(code: string, fields: object): void
  create(items: Items, draft: object): string
  checkOut(items: Items, terms: object, contact?: object): Order
  get(id: string): Order
  balance(id: string): number
  listDocuments(id: string): { number: string }[]
}

type Model = { add(items: Items): void }

/** `Story` of `test/node/shop/orders/ledger-story.ts`. It draws the events of the orders in `models`. */
export type Story = {
  readonly names: string[]
  readonly shop: Shop
  readonly models: Map<string, Model>
  draw(names: readonly string[]): object
  apply(event: object): boolean
}

type ReleasedCode = {
  Story: new (seed: number, prepare: ((shop: Shop) => void) | undefined, isInZloty: boolean) => Story
  ModelOrder: new (isNet: boolean, convert: (amount: number) => number) => Model
  CostBook: new (story: Story, seed: number) => { advance(): void }
  moneyEvents: string[]
  goodsEvents: string[]
  otherEvents: string[]
  exportingSettings: { shippingRates: object[]; taxRates: object[] }
  buyerContact: { name: string; email: string }
  variant(name: string, amount: number): object
  replace(handle: string, fields: object): object
  orderId(number: number): string
  issueCard(shop: Shop, amount: number, currency: string): string
  toHash(card: string): string
  listEvents(order: Order): { kind: string; index: number }[]
}

const paths = [
  '#test/node/shop/orders/ledger-story.ts',
  '#test/node/shop/orders/ledger-model.ts',
  '#test/node/shop/orders/ledger-report.ts',
  '#test/fixtures/invoices.ts',
  '#test/fixtures/stores.ts',
  '#test/features/gift-cards/node/card-shop.ts',
  '#node/shop/orders/ledger/events.ts',
]

/** The exports of the release's files. */
export const released = Object.assign(
  {},
  ...(await Promise.all(paths.map((path) => import(path)))),
) as ReleasedCode
