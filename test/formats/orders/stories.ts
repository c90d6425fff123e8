/** Lets the release's ledger model tell the stories of several orders, one after the other, in one shop. */

import { seededRandom, type SeededRandom } from '#test/sim/machines/random.ts'
import { dayMs } from '#util/durations.ts'
import { FurtherEvent, payWithCard } from './further-events.ts'
import { released, type Items, type Shop, type Story } from './released-code.ts'

/** Starting a node costs as much as reading several orders, so the stories share a shop. */
const storiesPerShop = 9
/** The stories of a shop span the end of January, so that its report has balances at a past date. */
const daysPerStory = 4
const modelStepsMax = 40
const furtherStepsMax = 8

const { moneyEvents, goodsEvents, otherEvents, exportingSettings, buyerContact } = released

function addProduct(shop: Shop, name: string, variantFields: object, productFields: object = {}): void {
  const variants = [{ ...released.variant(name, 2_500), ...variantFields }]
  shop.run({
    kind: 'catalog.write',
    changes: [released.replace(name, { variants, ...productFields })],
    by: 'test',
  })
}

function offerGift(shop: Shop): void {
  addProduct(shop, 'cap', { cost: { amount: 300, currency: 'USD' } })
  shop.putDiscount('CAP', { value: { type: 'gift', variant: 'cap' }, isAutomatic: true })
}

/** The shop of a seed. By the seed, it has net or gross prices, promotions, a gift, gift cards, or złoty. */
export class StoryShop {
  readonly shop: Shop
  readonly #story: Story
  readonly #costs: { advance(): void }
  readonly #random: SeededRandom
  readonly #isNet: boolean
  readonly #isInZloty: boolean
  readonly #hasCards: boolean

  /** Runs all stories of the seed. */
  constructor(seed: number) {
    // The model uses the remainders by 2 and by 3 for its own choices.
    this.#isInZloty = [1, 2].includes(seed % 7)
    this.#hasCards = [2, 3, 4].includes(seed % 7)
    this.#random = seededRandom(seed).fork('stories')
    this.#story = new released.Story(seed, seed % 7 === 5 ? offerGift : undefined, this.#isInZloty)
    this.#costs = new released.CostBook(this.#story, seed)
    this.shop = this.#story.shop
    this.#isNet = !this.shop.get(this.listOrders()[0]!).quote.pricesIncludeTax
    this.#widenShop()
    for (let count = 1; count <= storiesPerShop; count += 1) {
      if (count > 1) this.#beginStory()
      this.#tellStory()
      if (this.#random.chance(0.15)) this.#placeUnmodeled()
      this.#passDays(count < storiesPerShop ? daysPerStory : 0)
    }
  }

  /** Returns the ids of all orders, oldest first. */
  listOrders(): string[] {
    return this.shop.voter.shop.connection.column('SELECT id FROM orders ORDER BY log_index')
  }

  #widenShop(): void {
    const [parcel] = exportingSettings.shippingRates
    this.shop.configure({
      pricesIncludeTax: !this.#isNet,
      taxRates: exportingSettings.taxRates.map((rate) => ({ ...rate, shipping: 'taxed' })),
      shippingRates: [parcel, { ...parcel, name: 'Counter', price: 0, pickup: { instructions: 'Ring.' } }],
    })
    // An exchange can move this code's amount between related orders, which reprices them.
    this.shop.collect('shirts', { products: ['shirt'] })
    this.shop.putDiscount('SHIRTS', { value: { type: 'amount', amount: 3_000 }, collections: ['shirts'] })
    addProduct(this.shop, 'ebook', { requiresShipping: false })
    addProduct(this.shop, 'album', { requiresShipping: false, releaseDate: '2026-12-01' })
    addProduct(this.shop, 'sold-out', {})
    this.shop.run({ kind: 'stock.update', changes: [{ variant: 'sold-out', quantity: 0 }] })
  }

  /** Places the next order, as a shopper or as staff, and makes it the only order of the model. */
  #beginStory(): void {
    const { shop } = this
    const random = this.#random
    const { names, models } = this.#story
    const items: Items = Object.fromEntries([1, 2].map(() => [random.pick(names), 1 + random.below(3)]))
    const isPickup = random.chance(0.2)
    const country = isPickup ? 'DE' : random.pick(['DE', 'DE', 'DE', 'AT', 'CH', 'CA'])
    const contact = { ...buyerContact, country }
    const codes = 'S' in items || 'M' in items ? ['QUARTER', 'TEN', 'SHIRTS', 'SHIRTS'] : ['QUARTER', 'TEN']
    const terms = {
      shippingMethod: isPickup ? 'Counter' : 'DHL',
      paymentMethod: random.pick(['bank-transfer', 'on-delivery']),
      ...(random.chance(0.5) && { discountCode: random.pick(codes) }),
    }
    const placed = random.chance(0.5) ? shop.checkOut(items, terms, contact) : undefined
    const id = placed?.status === 'placed' ? placed.id : this.#create(items, { ...terms, contact })
    if (random.chance(0.05)) {
      const paymentMethod = terms.paymentMethod === 'on-delivery' ? 'bank-transfer' : 'on-delivery'
      shop.voter.run({ kind: 'order.set-payment-method', order: id, paymentMethod })
    }
    // Only the model's units decide which events it draws. Nothing here checks its amounts.
    const model = new released.ModelOrder(this.#isNet, (amount) => amount)
    model.add(items)
    models.clear()
    models.set(id, model)
  }

  /** Creates an order as staff, without its code if that covers none of the items. */
  #create(items: Items, draft: object): string {
    try {
      return this.shop.create(items, draft)
    } catch (error) {
      if (!String(error).includes('the code covers none')) throw error
      return this.shop.create(items, { ...draft, discountCode: undefined })
    }
  }

  #tellStory(): void {
    const { shop } = this
    const [story, random] = [this.#story, this.#random]
    const pickOrder = (): string => random.pick([...story.models.keys()])
    // The model expects to withdraw a refund at Stripe, but what has gone to a card stays there.
    const names = [...moneyEvents, ...goodsEvents, ...goodsEvents, ...otherEvents, 'ship', 'ship'].filter(
      (name) => !this.#hasCards || name !== 'refundAtStripe',
    )
    this.#costs.advance()
    // Short stories leave orders that are unpaid, unshipped, or waiting at the counter.
    const stepsMax = random.pick([3, modelStepsMax, modelStepsMax, modelStepsMax])
    for (let step = random.below(stepsMax + 1); step > 0; step -= 1) {
      if (this.#hasCards && random.chance(0.08))
        payWithCard(shop, pickOrder(), 1_000 * (1 + random.below(30)))
      story.apply(story.draw(names))
    }
    for (let step = random.below(Math.min(stepsMax, furtherStepsMax) + 1); step > 0; step -= 1)
      new FurtherEvent(shop, random, pickOrder()).happen(this.#hasCards)
    // The release refuses this for an order that does not wait at the counter.
    for (const order of story.models.keys())
      if (random.chance(0.5)) shop.voter.run({ kind: 'order.collect', order })
  }

  /** Orders what the model has no place for: a download, a pre-order, or an item that is sold out. */
  #placeUnmodeled(): void {
    const { shop } = this
    const random = this.#random
    const items = random.pick<Items>([{ ebook: 1 }, { album: 1 }, { ebook: 2, mug: 1 }, { 'sold-out': 1 }])
    const { id, status } = shop.checkOut(items, { paymentMethod: 'bank-transfer' })
    if (status !== 'placed') return
    shop.run({ kind: 'order.transition', order: id, to: 'paid', reference: 'transfer' })
    for (let step = random.below(3); step > 0; step -= 1)
      new FurtherEvent(shop, random, id).happen(this.#hasCards)
  }

  /**
   * Lets days pass, changes the złoty's rates, and expires the orders that are overdue, as the primary would.
   */
  #passDays(days: number): void {
    const { voter } = this.shop
    voter.extraTimeMs += days * dayMs
    const [rate, bookRate] = [1, 2].map(() => String((3_000 + this.#random.below(3_000)) / 1_000))
    if (this.#isInZloty)
      this.shop.run({ kind: 'currency.put', change: { code: 'PLN', rate, bookRate }, isConfirmed: true })
    for (const order of voter.shop.connection.column('SELECT "order" FROM payment_deadlines'))
      voter.run({ kind: 'order.expire', order })
  }
}
