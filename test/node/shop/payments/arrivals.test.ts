/** The books don't depend on when and how the shop learns what has happened at a provider (P21). */

import { describe, expect, test } from 'vitest'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import { GatewayClient } from '#node/shop/payments/client.ts'
import { Reconciler } from '#node/shop/payments/reconciler.ts'
import { cases } from '#test/harness/settings.ts'
import { GatewayShop, gatewayIds, type GatewayId, type Provider } from './gateway-shop.ts'

const steps = {
  open: (provider, url) => provider.openDispute(url),
  win: (provider, url) => provider.winDispute(url),
  lose: (provider, url) => provider.chargeBack(url),
  'lose the rest': (provider, url) => provider.chargeBack(url, 1_400),
  refund: (provider, url) => provider.refundInDashboard(url, 600),
  agree: (provider, url) => provider.agree(url, 600),
} satisfies Record<string, (provider: Provider, url: string) => unknown>

/** What happens to a payment of 2,000, with what is then refunded and what is charged back. */
const stories: { story: (keyof typeof steps)[]; refund: number; chargeback: number }[] = [
  { story: ['open', 'win'], refund: 0, chargeback: 0 },
  { story: ['open', 'lose'], refund: 0, chargeback: 2_000 },
  { story: ['lose', 'win'], refund: 0, chargeback: 0 },
  { story: ['agree'], refund: 600, chargeback: 0 },
  { story: ['agree', 'lose the rest'], refund: 600, chargeback: 1_400 },
  { story: ['win', 'refund'], refund: 600, chargeback: 0 },
  { story: ['win', 'open', 'lose'], refund: 0, chargeback: 2_000 },
  { story: ['refund', 'open', 'lose the rest'], refund: 600, chargeback: 1_400 },
]

/** `read` asks about the payment, and `early read` does so while PayPal's list lacks the dispute. */
const ways = ['nothing', 'webhooks', 'late webhooks', 'lists', 'read', 'early read'] as const
type Way = (typeof ways)[number]

/** Returns each choice of a way for each step. */
function listSequences(length: number): Way[][] {
  return length === 0
    ? [[]]
    : listSequences(length - 1).flatMap((first) => ways.map((way) => [...first, way]))
}

/** A simulated cluster gets slower with each order. */
const ordersPerShop = 18

/** The test decides what the shop learns. */
async function startWithoutPolling(): Promise<GatewayShop> {
  const shop = await new GatewayShop().start()
  shop.node.parts.log.mayRunUrgentJobs = () => false
  return shop
}

/** Pays a new order, and returns its page and the ways to tell the shop about it. */
async function payAnother(shop: GatewayShop, gateway: GatewayId) {
  const { cluster, paypal } = shop
  const { parts, api } = cluster.primary!
  const provider = shop.providers[gateway]
  const client = new GatewayClient(parts, provider.port, api.currency)
  const reconciler = new Reconciler(parts, client)
  shop.id = await shop.place()
  const url = await shop.open(gateway)
  provider.pay(url)
  await shop.open(gateway)
  await cluster.run(reconciler.reconcile(shop.id))
  const payment = publishHistory(shop.order).at(-1)!.reference!
  for (const old of [shop.account.events, paypal.account.events, shop.mollie.account.webhooks]) old.length = 0
  paypal.account.disputes.length = 0
  for (const old of shop.mollie.account.payments) Object.assign(old, { refunds: [], chargebacks: [] })

  const learn = async (way: Way): Promise<void> => {
    paypal.account.disputeListDelayMs = way === 'lists' || way === 'read' ? 0 : Infinity
    if (way.endsWith('read')) await reconciler.handle({ kind: 'payment', payment })
    const webhooks = way.endsWith('webhooks') ? provider.listWebhooks() : []
    for (const webhook of way === 'webhooks' ? webhooks : webhooks.toReversed())
      await client.receive(webhook, (notice) => reconciler.handle(notice))
    if (way !== 'lists') return
    for (const list of ['listChanges', 'listNotices'] as const) {
      const { notices } = await client.gateway[list](0, null)
      const own = notices.filter((notice) => notice.kind !== 'session' && notice.payment === payment)
      await Promise.all(own.map((notice) => reconciler.handle(notice)))
    }
  }
  return { url, learn: (way: Way) => cluster.run(learn(way)) }
}

describe.for(gatewayIds)('with the gateway %s', (gateway) => {
  test.for(stories)(
    'the dispute steps $story give the same balance in whichever sequence webhooks, lists and reads report them',
    { timeout: 300_000 },
    async ({ story, refund, chargeback }) => {
      let shop!: GatewayShop
      const all = listSequences(story.length)
      // Without the full cases, six sequences have each way at the first step, and each at the last.
      const stride = cases(1, story.length === 1 ? 1 : ways.length ** (story.length - 1) + 1)
      for (const [count, sequence] of all.filter((_, index) => index % stride === 0).entries()) {
        if (count % ordersPerShop === 0) shop = await startWithoutPolling()
        const { url, learn } = await payAnother(shop, gateway)
        const expectBooks = () => {
          const { refunded, refunding, credited, balance } = getLedger(shop.order)
          expect({ sequence, refunded, refunding, credited, balance, holds: shop.order.holds }).toEqual({
            sequence,
            refunded: refund + chargeback,
            refunding: 0,
            credited: refund,
            balance: chargeback,
            holds: chargeback > 0 ? ['disputed'] : undefined,
          })
        }
        for (const [index, step] of story.entries()) {
          steps[step](shop.providers[gateway], url)
          await learn(sequence[index]!)
        }
        if (['nothing', 'early read'].includes(sequence.at(-1)!)) await learn('lists')
        expectBooks()
        await learn('late webhooks')
        expectBooks()
        // Every other entry would have sent the customer an email.
        const mailed = publishHistory(shop.order)
          .slice(3)
          .filter(({ isChargeback }) => !isChargeback)
        expect(mailed).toMatchObject(refund > 0 ? [{ status: 'refunded', amount: refund }] : [])
      }
    },
  )
})
