import type { CartChange } from '#node/shop/carts/cart.ts'
import { orderEvent, type OrderRecord } from '#node/shop/orders/order.ts'
import type { PlaceOrderResult, OrderRequest } from '#node/shop/orders/requests.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { merge, variant } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { OrderId, Sku, UserId } from '#util/ids.ts'

/**
 * A shopper on a simulated cluster whose voters are separate from the home servers, so that they can fail
 * separately.
 */
export class Customer {
  readonly cluster: SimulatedCluster
  readonly homes: readonly Host[]
  readonly voters: readonly Host[]
  readonly user: UserId

  constructor(cluster: SimulatedCluster, homes: number, user = cluster.guest()) {
    this.cluster = cluster
    this.homes = cluster.hosts.slice(0, homes)
    this.voters = cluster.hosts.slice(homes)
    this.user = user
  }

  get home(): Host {
    return this.homes[0] as Host
  }

  async change(change: CartChange, at = this.home): Promise<void> {
    await this.cluster.run(at.api.carts.change(this.user, change))
  }

  async add(sku = 'LAMP', quantity = 1, at = this.home): Promise<void> {
    await this.change({ kind: 'add', sku: sku as Sku, quantity }, at)
  }

  /** Returns the `hash` of the displayed cart. */
  async hash(at = this.home): Promise<string> {
    return (await this.cluster.run(at.api.carts.view(this.user))).hash
  }

  order(key: string, more: Partial<OrderRequest> = {}, at = this.home): Promise<PlaceOrderResult> {
    return at.api.orders.place(this.user, { key, hash: '*', ...more })
  }

  async place(key: string, more: Partial<OrderRequest> = {}, at = this.home): Promise<PlaceOrderResult> {
    return await this.cluster.run(this.order(key, more, at))
  }

  /** The quantities in the cart, by variant id. */
  items(at = this.home): { [id: string]: number } {
    const cart = at.parts.carts.peek(this.user)
    if (cart === null) throw new Error(`${at.name} has no cart of this customer`)
    return Object.fromEntries(cart.contents().lines.map(({ variant: id, quantity }) => [id, quantity]))
  }

  outbox(at = this.home): OrderId[] {
    return at.stores.local.outbox.all().map(({ order }) => order)
  }

  /** Returns the committed orders, newest first. */
  decided(): OrderRecord[] {
    const known = this.voters.map(({ stores }) => stores.shop.orders.page({ limit: 100 }).items)
    return known.toSorted((one, other) => other.length - one.length)[0] ?? []
  }

  async setPrice(sku: 'LAMP' | 'SHADE', amount: number): Promise<void> {
    const handle = sku.toLowerCase()
    await this.cluster.changeCatalog(merge(handle, { variants: [variant(sku, amount)] }))
  }

  /** Partitions the two home servers, so that both serve the cart. */
  async separateHomes(): Promise<[Host, Host]> {
    const [one, other] = this.homes as [Host, Host]
    await this.cluster.waitFor('all is delivered', () => this.cluster.areCartsSettled())
    this.cluster.cut(one, other)
    // Otherwise the voters would tell each that the other is alive.
    one.parts.failureDetector.alive = (id) => id !== other.id
    other.parts.failureDetector.alive = (id) => id !== one.id
    for (const home of [one, other]) await this.cluster.run(home.api.carts.view(this.user))
    return [one, other]
  }

  /** Collects the order events that this customer gets at the node. */
  listen(at = this.home): OrderRecord[] {
    const received: OrderRecord[] = []
    at.api.cartSubscriptions.listen(this.user, (event) => orderEvent.is(event) && received.push(event.data))
    return received
  }

  /** Drops all messages from the voters to the home server. */
  dropResponses(): void {
    for (const voter of this.voters) this.cluster.network.block(voter.id, this.home.id)
  }

  loseVoters(): void {
    for (const voter of this.voters) voter.kill()
  }

  regainVoters(): void {
    for (const voter of this.voters) voter.start()
  }
}

/** Creates a cluster with `homes` home servers, and a customer on it. */
export async function newCustomer(homes = 1, orderWaitMs = 1_000): Promise<Customer> {
  const nodeConfig = { orderWaitMs }
  return new Customer(await stockedCluster(homes, { hasOwnVoters: true, nodeConfig }), homes)
}
