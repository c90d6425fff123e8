import type { LineKey } from '#crdt/lines.ts'
import type { CartEdit } from '#crdt/types.ts'
import type { CartView } from '#node/shop/carts/cart.ts'
import { convertCart } from '#node/shop/carts/pricing.ts'
import type { OrderRequest } from '#node/shop/orders/requests.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import { isSoukError } from '#util/errors.ts'
import type { CommandId, NodeName, UserId } from '#util/ids.ts'
import { CartModel, nameLine, type Stamp, type CartRead } from './cart-model.ts'
import { countries, methods } from './checkout-settings.ts'
import type { Client, Operation } from './client.ts'
import type { Merchant } from './merchant.ts'
import { OrderBook, type PlacedOrder } from './order-book.ts'
import type { StoreManager } from './store-manager.ts'

export type SimShopperOptions = {
  name: string
  cluster: Cluster
  client: Client
  shop: Merchant
  manager: StoreManager
  /** The source of gift cards, if the shopper uses any. */
  till?: { drawPayments(total: number): Promise<OrderRequest['giftCards']> }
  random: SeededRandom
  /** Whether the shopper eventually registers an account. */
  hasAccount: boolean
}

/** What a shopper chooses at checkout. */
export type Choices = Pick<
  OrderRequest,
  'contact' | 'shippingMethod' | 'discountCode' | 'client' | 'currency'
>

/** Attempts are 500 ms apart. */
const buyingAttemptsMax = 5
/**
 * Extra attempts for stale prices. Together they outlast the time a member pins its catalog for a snapshot
 * transfer.
 */
const stalePriceRetriesMax = 20

/**
 * A shopper who reads and changes a cart, orders and retries, and checks every response against a
 * {@link CartModel}.
 */
export class SimShopper {
  readonly name: string
  readonly #options: SimShopperOptions
  user: UserId | null = null
  /** Every user id that the shopper has had: first a guest, then an account. */
  readonly users: UserId[] = []
  model: CartModel
  readonly orders: OrderBook
  #keys = 0
  isAccount = false

  constructor(options: SimShopperOptions) {
    this.#options = options
    this.name = options.name
    this.model = this.#newModel()
    this.orders = new OrderBook(options)
  }

  #newModel(): CartModel {
    return new CartModel((epoch, node) =>
      this.user === null ? null : this.#options.cluster.assignedAtMs(this.user, epoch, node),
    )
  }

  async run(shouldContinue: () => boolean): Promise<void> {
    const { cluster, random } = this.#options
    while (shouldContinue()) {
      await cluster.sleep(random.between(150, 2_800))
      await this.#act()
    }
  }

  async #act(): Promise<unknown> {
    const { random, hasAccount } = this.#options
    if (this.user === null) return await this.createGuest()
    const draw = random.next()
    if (hasAccount && !this.isAccount && draw < 0.08) return await this.#register()
    if (draw < 0.5) return await this.change(this.#anyAddition())
    if (draw < 0.58) return await this.change({ kind: 'set', ...this.#anyLine(), quantity: random.below(6) })
    if (draw < 0.66) return await this.change({ kind: 'remove', ...this.#anyLine() })
    if (draw < 0.68) return await this.change({ kind: 'clear' })
    if (draw < 0.8) return await this.readCart()
    if (draw < 0.86) return await this.#retryOrder()
    if (draw < 0.88) return await this.orders.cancelOne(this.user, this.model)
    if (draw < 0.92) return await this.#orderTwice(this.user)
    return await this.order()
  }

  #anyAddition(): CartEdit {
    return { kind: 'add', ...this.#anyLine(), quantity: this.#options.random.below(3) + 1 }
  }

  #anyLine(): LineKey {
    const { random, shop } = this.#options
    const variant = random.pick(shop.variants)
    return random.chance(0.2) ? { variant, metadata: { engraving: random.pick(['A', 'B']) } } : { variant }
  }

  #key(): string {
    this.#keys += 1
    return `${this.name}-key-${this.#keys}`
  }

  /** Creates this shopper's guest user. `user` stays null if the request fails. */
  async createGuest(): Promise<void> {
    const { client, cluster } = this.#options
    const { outcome } = await client.callAnyNode((api) => api.users.createGuest())
    if (outcome.kind !== 'done') return
    this.user = outcome.value.user.id
    this.users.push(this.user)
    client.hints.set(this.user, outcome.value.assignment.home.node)
    client.count('guests')
    cluster.note(`${this.name} is ${this.user}, home ${outcome.value.assignment.home.node}`)
  }

  /** Registers an account and merges the guest's cart into it. */
  async #register(): Promise<void> {
    const { client, cluster } = this.#options
    const guest = this.user
    if (guest === null) return
    const input = { email: `${this.name}@sim.test`, password: 'correct horse', guest }
    const id = `register-${this.name}` as CommandId
    const { outcome } = await client.callAnyNode(async (api) => {
      try {
        return await api.users.register({ ...input, id })
      } catch (error) {
        // An earlier attempt with an unknown outcome created the account.
        if (isSoukError(error) && error.code === 'email-taken') return await api.users.logIn(input)
        throw error
      }
    })
    client.count(`registrations ${outcome.kind}`)
    if (outcome.kind !== 'done') return
    const before = this.model
    this.user = outcome.value.user.id
    this.users.push(this.user)
    this.isAccount = true
    this.model = this.#newModel()
    this.model.mergeGuest(before)
    cluster.note(`${this.name} was ${guest}, is ${this.user}`)
  }

  /** Changes the cart, records the change in the model, and checks the cart in the response. */
  async change(change: CartEdit): Promise<void> {
    const { client, cluster } = this.#options
    const user = this.user as UserId
    const key = this.#key()
    const variants = change.kind === 'clear' ? 'all' : nameLine(change)
    const removal = change.kind === 'add' ? null : this.model.beginRemoval(variants)
    const adds = change.kind === 'add' || (change.kind === 'set' && change.quantity > 0)
    const entry = adds && variants !== 'all' ? this.model.beginAddition(variants, change.quantity, key) : null
    const quantity = 'quantity' in change ? change.quantity : ''
    const what = `${this.name} ${key} ${change.kind} ${variants} ${quantity}`
    cluster.note(`${what} …`)
    const operation = await client.callHome(user, (api) => api.carts.change(user, change, key))
    const { outcome } = operation
    cluster.note(`${what}: ${formatOutcome(operation)}`)
    client.count(`cart changes ${outcome.kind}`)
    if (outcome.kind === 'refused') {
      this.#checkRefusal(what, outcome.fault.code)
      if (entry !== null) entry.refused = true
      if (removal !== null) removal.ending.undone = true
      return
    }
    if (outcome.kind === 'unknown') {
      if (removal !== null) this.model.trackInFlight(variants, removal.ending, operation.ended)
      return
    }
    const { acks, wanted, cart } = outcome.value
    if (acks < wanted) client.count('under-replicated responses')
    const stamp = this.#stamp(cart, acks >= 2)
    // A retry may return the result of an earlier attempt, whose home server had not seen every cart entry.
    const sawAll = cart.complete && operation.sole
    if (removal !== null) this.model.confirmRemoval(removal, stamp, sawAll)
    if (entry !== null) entry.stamp = stamp
    this.#check(what, cart, { ...stamp, complete: cart.complete, requestedAtMs: stamp.atMs })
  }

  #checkRefusal(what: string, code: string): void {
    const allowedCodes = [
      'not-for-sale',
      'not-found',
      'no-home',
      'no-primary',
      'overloaded',
      'behind',
      'too-large',
      'disk-full',
    ]
    if (!allowedCodes.includes(code)) this.#options.cluster.violation(`P9: ${what} was refused with ${code}`)
  }

  /**
   * An incomplete cart may name another home server than the one that responded, so its stamp guarantees
   * nothing.
   */
  #stamp({ epoch, home, complete }: CartView, strong: boolean): Stamp {
    const { nowMs: atMs } = this.#options.cluster
    if (!complete) return { epoch: Number.POSITIVE_INFINITY, node: home.node, atMs, strong: false }
    return { epoch, node: home.node, atMs, strong }
  }

  /** Reads the cart and checks it against the model. Returns null if the request fails. */
  async readCart(): Promise<{ cart: CartView; epoch: number; node: NodeName } | null> {
    const { client, cluster } = this.#options
    const user = this.user as UserId
    const requestedAtMs = cluster.nowMs
    const { outcome } = await client.callHome(user, (api) => api.carts.view(user))
    client.count(`cart reads ${outcome.kind}`)
    if (outcome.kind !== 'done') return null
    const { value: cart } = outcome
    const { epoch } = cart
    const { node } = cart.home
    if (!cart.complete) client.count('incomplete carts')
    const seen = cart.items.map(({ variant, quantity }) => `${quantity} ${variant}`).join(', ')
    const what = `${this.name} sees ${seen}`
    cluster.note(`${what} at ${node} epoch ${epoch}${cart.complete ? '' : ', incomplete'}`)
    this.#check(what, cart, { epoch, node, complete: cart.complete, requestedAtMs })
    return { cart, epoch, node }
  }

  /** Checks the prices (P7), and that each quantity is within the model's bounds (P5, P6). */
  #check(what: string, cart: CartView, view: CartRead): void {
    const { cluster, shop } = this.#options
    const shown = new Map(cart.items.map((item) => [nameLine(item), item.quantity]))
    for (const { variant, unitPrice } of cart.items) {
      const isKnown = unitPrice === 0 || shop.prices.get(variant)?.has(unitPrice) === true
      if (!isKnown)
        cluster.violation(`P7: ${what}: ${variant} costs ${unitPrice}, a price that was never set`)
    }
    for (const variant of new Set([...this.model.variants(), ...shown.keys()])) {
      const quantity = shown.get(variant) ?? 0
      const { least, most } = this.model.limits(variant, view)
      const where = `${what}: at ${view.node} epoch ${view.epoch} ${quantity} of ${variant}`
      if (quantity + this.orders.countReservedByRetries(cart, variant) < least)
        cluster.violation(`P5: ${where}, at least ${least} were acknowledged`)
      if (quantity > most) cluster.violation(`P6: ${where}, at most ${most} can be there`)
    }
  }

  /**
   * Returns the violations of a cart read after convergence, when every acknowledged change must be visible.
   */
  findFinalViolations(cart: CartView): string[] {
    const shown = new Map(cart.items.map((item) => [nameLine(item), item.quantity]))
    const variants = new Set([...this.model.variants(), ...shown.keys()])
    return [...variants].flatMap((variant) => {
      const quantity = shown.get(variant) ?? 0
      const { least, most } = this.model.limits(variant, null)
      const where = `in the end ${this.name} has ${quantity} of ${variant}`
      if (quantity < least) return [`P5: ${where}, at least ${least} were acknowledged`]
      return quantity > most ? [`P6: ${where}, at most ${most} can be there`] : []
    })
  }

  async order(): Promise<PlacedOrder | null> {
    const { random } = this.#options
    const user = this.user as UserId
    const seen = await this.readCart()
    if (seen === null || (seen.cart.items.length === 0 && random.chance(0.8))) return null
    const choices = this.#drawChoices()
    const quoted = await this.quote(seen.cart, choices)
    if (quoted === null) return null
    const request: OrderRequest = {
      key: this.#key(),
      hash: random.chance(0.8) ? quoted.hash : '*',
      ...choices,
    }
    request.giftCards = await this.#drawCards(quoted, choices)
    if (random.chance(0.3)) request.note = `for ${this.name}`
    // Only accounts give an email address: erasing a guest's order would also erase the guest.
    if (this.isAccount) request.contact = { ...choices.contact, email: `${request.key}@${this.name}.test` }
    // Sometimes the cart changes between the read and the order.
    if (random.chance(0.1)) await this.change(this.#anyAddition())
    const order = await this.orders.place(user, request, this.model, quoted)
    const { shortages = [], changes = [] } = order.record ?? {}
    const unavailable = [...shortages, ...changes.filter((change) => change.new === null)].map(
      ({ variant }) => variant,
    )
    for (const variant of [...order.soldOut, ...unavailable])
      for (const item of seen.cart.items)
        if (item.variant === variant && random.chance(0.8))
          await this.change({ kind: 'remove', variant, metadata: item.metadata })
    return order
  }

  async #drawCards(cart: CartView | null, { currency }: Choices): Promise<OrderRequest['giftCards']> {
    const { random, till } = this.#options
    // The till's cards are in the shop's own currency, so only a few orders in złoty try them.
    if (cart === null || (currency !== undefined && !random.chance(0.1))) return undefined
    return await till?.drawPayments(cart.total)
  }

  #drawChoices(): Choices {
    const { manager, random } = this.#options
    if (!manager.isOpen) return {}
    return {
      ...(random.chance(0.7) ? { contact: { country: random.pick(countries) } } : {}),
      ...(random.chance(0.3) ? { shippingMethod: random.pick(methods) } : {}),
      ...(random.chance(0.5) ? { discountCode: random.pick(manager.codes.slice(-2)).code } : {}),
      ...this.#drawCurrency(),
    }
  }

  #drawCurrency(): Choices {
    const { manager, random } = this.#options
    return manager.isOpen && random.chance(0.7) ? { currency: zloty.code } : {}
  }

  /**
   * Returns the cart with the prices, `total` and `hash` that a checkout page shows, or null if the request fails.
   */
  async quote(
    cart: CartView,
    { contact, currency = cart.currency, ...choices }: Choices = {},
  ): Promise<CartView | null> {
    const { client, manager } = this.#options
    if (!manager.isOpen) return cart
    const request = { ...choices, destination: contact }
    const { outcome } = await client.callAnyNode(async (api) => {
      const shown = convertCart(cart, api.currency.resolve(currency))
      const { quote, hash } = await api.quotes.quote(shown, request)
      return { ...shown, total: quote.total, hash }
    })
    return outcome.kind === 'done' ? outcome.value : null
  }

  async #readQuotedCart(choices: Choices): Promise<CartView | null> {
    const seen = await this.readCart()
    return seen === null || seen.cart.items.length === 0 ? null : await this.quote(seen.cart, choices)
  }

  /**
   * Orders the same cart from two devices at once, with different keys and possibly at two home servers (P4).
   */
  async #orderTwice(user: UserId): Promise<void> {
    const choices = [this.#drawCurrency(), this.#drawCurrency()]
    const views = await Promise.all(choices.map((one) => this.#readQuotedCart(one)))
    const cards = await Promise.all(views.map((cart, index) => this.#drawCards(cart, choices[index]!)))
    const placed = views.flatMap((cart, index) =>
      cart === null
        ? []
        : [
            this.orders.place(
              user,
              { key: this.#key(), hash: cart.hash, ...choices[index], giftCards: cards[index] },
              this.model,
              cart,
            ),
          ],
    )
    await Promise.all(placed)
  }

  /** Adds one product and orders it, retrying transient failures. Returns null if no order could be sent. */
  async buySomething(): Promise<PlacedOrder | null> {
    const { cluster } = this.#options
    let oldPrices = 0
    for (let attempt = 0; attempt < buyingAttemptsMax + oldPrices; attempt += 1) {
      if (attempt > 0) await cluster.sleep(500)
      if (this.user === null) await this.createGuest()
      if (this.user === null) continue
      await this.change(this.#anyAddition())
      const choices = this.#drawCurrency()
      const versions = new Set(
        cluster.incarnations().map(({ incarnation }) => incarnation.api.catalog.version()),
      )
      const cart = await this.#readQuotedCart(choices)
      if (cart === null) continue
      const order = await this.orders.place(
        this.user,
        { key: this.#key(), hash: cart.hash, ...choices },
        this.model,
        cart,
      )
      if (order.record?.status === 'pending') {
        await cluster.sleep(1_000)
        await this.orders.resolveAll(this.model)
      }
      // The home server shows stale prices while it waits for a snapshot. A node that lacks the catalog's latest
      // change may also quote an outdated tax.
      const reason = order.record?.reason
      const isOldPrice = reason === 'price-changed' || (reason === 'total-changed' && versions.size > 1)
      if (!isOldPrice || oldPrices === stalePriceRetriesMax) return order
      oldPrices += 1
    }
    return null
  }

  async #retryOrder(): Promise<void> {
    await this.orders.retryOne(this.user as UserId, this.model)
  }

  /** Polls or resends every undecided order. */
  async resolveOrders(): Promise<void> {
    if (this.user === null) return
    await this.orders.resolveAll(this.model)
  }
}

function formatOutcome({ outcome }: Operation<{ cart: CartView }>): string {
  switch (outcome.kind) {
    case 'done':
      return `done at ${outcome.value.cart.home.node} epoch ${outcome.value.cart.epoch}`
    case 'refused':
      return `refused, ${outcome.fault.code}: ${outcome.fault.message}`
    case 'unknown':
      return `unknown, ${outcome.reason}`
    default: {
      const never: never = outcome
      return String(never)
    }
  }
}
