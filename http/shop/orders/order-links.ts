import { z } from 'zod'
import { signToken, verifyToken, type TokenSigner } from '#http/core/auth/tokens.ts'
import { defineService } from '#http/core/context.ts'
import { sessionLifetimeMs } from '#http/core/limits.ts'
import { untranslated } from '#http/core/ui/i18n/translator.ts'
import { findErasure } from '#node/shop/orders/erased-customer.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { dayMs } from '#util/durations.ts'
import { orderIdSchema } from '#util/id-schemas.ts'

/** How long a payment link is valid. */
export const paymentLinkLifetimeMs = sessionLifetimeMs
/**
 * How long the link in an email opens its order: 90 days, which covers delivery and returns. After a rotation
 * of the cluster secret, the old signing key must be retained this long, or existing links stop working
 * (docs/operating/secrets.md).
 */
export const orderLinkLifetimeMs = 90 * dayMs

/**
 * What a signed link to an order gives access to. Both scopes show one order and let the holder pay.
 *
 * Only the `order` scope shows the recipient and the invoices. The `payment` scope shows only the fields of
 * `toPublicOrder`, because its token is also given to the payment provider, and to anybody who knows the
 * order's number and email address.
 */
export type LinkScope = 'order' | 'payment'

/**
 * The URLs to which a payment provider redirects the shopper: `paidUrl` after paying, and `unpaidUrl` after
 * leaving without paying. They contain a signed token, so they also work in a browser without the shopper's
 * session.
 */
export type ReturnUrls = { readonly paidUrl: string; readonly unpaidUrl: string }

const lifetimesMs = { order: orderLinkLifetimeMs, payment: paymentLinkLifetimeMs }

/**
 * The claims in an order link's token: the order id (`o`), the expiry time in milliseconds (`e`),
 * `emailChangeIndex` (`c`), and `sharesAddress` (`a`).
 */
const claimsSchema = z.object({
  o: orderIdSchema,
  e: z.int(),
  c: z.int().optional(),
  a: z.literal(true).optional(),
})

/**
 * The order that a token opens. `emailChangeIndex` identifies the latest correction of the order's email
 * address, so that another correction invalidates the token.
 */
type LinkTarget = Pick<OrderRecord, 'id' | 'emailChangeIndex'> & {
  /**
   * Whether the holder of a `payment` token may have the shipping address sent to the payment provider. That
   * is a privilege, because the provider's page may show the address.
   */
  readonly sharesAddress?: true | undefined
}
/**
 * An order that was opened through a signed link. `linkSharesAddress` is that link's `sharesAddress`. The
 * payment links on the order's pages inherit it, so that they grant no more than the link that the visitor
 * came with.
 */
export type LinkedOrder = OrderRecord & { readonly linkSharesAddress?: true | undefined }
/** What a valid token grants. Check it against the order with `isCurrentLink`. */
type LinkClaims = LinkTarget & { readonly scope: LinkScope }

/** Maps `localhost` and `127.0.0.1` to each other. Browsers treat them as two hosts with separate cookies. */
const otherLoopbackHost = new Map([
  ['localhost', '127.0.0.1'],
  ['127.0.0.1', 'localhost'],
])

/**
 * Returns whether signed links to an order still work. They stop working once its customer's personal data is
 * erased, or is due to be.
 */
export function isLinkable(order: OrderRecord): boolean {
  return findErasure(order) === null
}

/**
 * Returns whether a token was issued since the last correction of the order's email address. Earlier tokens
 * were sent to the wrong address, and must not work.
 */
export function isCurrentLink(claims: LinkClaims, order: OrderRecord): boolean {
  return claims.emailChangeIndex === order.emailChangeIndex
}

/** Replaces the tokens in the order links of a text, so that they open nothing. */
export function redactOrderLinks(text: string): string {
  return text.replaceAll(/(?<=token=)[op]\d+\.[\w.-]+/g, 'hidden')
}

/**
 * Issues and verifies the signed links that open one order without a session. A link is a bearer credential.
 */
export class OrderLinks {
  readonly #signer: TokenSigner
  /** The base of every link. */
  readonly shopUrl: string
  readonly #now: () => number

  /** `shopUrl` must come from configuration: taking it from a request would allow Host header injection. */
  constructor(signer: TokenSigner, shopUrl: string, now: () => number) {
    this.#signer = signer
    this.shopUrl = shopUrl
    this.#now = now
  }

  /** Returns a token for an order. The same `issuedAtMs` gives the same token on every node. */
  sign(
    scope: LinkScope,
    { id, emailChangeIndex, sharesAddress }: LinkTarget,
    issuedAtMs = this.#now(),
  ): string {
    return signToken(this.#signer, scope, {
      o: id,
      e: Math.floor(issuedAtMs) + lifetimesMs[scope],
      c: emailChangeIndex,
      a: sharesAddress,
    })
  }

  /**
   * Returns the link for the customer's email. It shows the whole order, read-only, and lets its holder pay.
   */
  url(order: LinkTarget, issuedAtMs?: number, { toPath } = untranslated): string {
    return this.shopUrl + toPath(`/orders/${order.id}?token=${this.sign('order', order, issuedAtMs)}`)
  }

  /**
   * Returns the URLs to which a provider sends the shopper back. Their token is in `link_token`, because
   * PayPal sets `token` itself.
   */
  returnUrls(order: LinkTarget, issuedAtMs?: number, { toPath } = untranslated): ReturnUrls {
    const page = this.shopUrl + toPath(`/orders/${order.id}?new=true`)
    const token = this.sign('payment', order, issuedAtMs)
    return { paidUrl: `${page}&paying=1&link_token=${token}`, unpaidUrl: `${page}&link_token=${token}` }
  }

  /** Returns the claims of a token, or null if it is forged or expired. */
  verify(token: string): LinkClaims | null {
    for (const scope of ['order', 'payment'] as const) {
      const { success, data } = claimsSchema.safeParse(verifyToken(this.#signer, scope, token))
      if (success && data.e > this.#now())
        return { scope, id: data.o, emailChangeIndex: data.c, sharesAddress: data.a }
    }
    return null
  }

  /**
   * Returns the `requested` URL with `localhost` and `127.0.0.1` swapped. This helps a shopper who returns
   * from a payment provider to a shop on the local machine: the session cookie may belong to the other of the
   * two host names.
   *
   * Returns null unless `requested` is such a return URL on the shop's configured host. The swapped URL has
   * another host, so redirects cannot loop.
   *
   * `token` is the order link's token, which is normally moved from the URL into a cookie. It is put back
   * into the URL, because the other host doesn't have that cookie.
   */
  findOtherReturnUrl(requested: string, token = ''): string | null {
    const { hostname, pathname, search, searchParams } = new URL(requested)
    const url = new URL(`${this.shopUrl}${pathname}${search}`)
    const other = otherLoopbackHost.get(hostname)
    if (other === undefined || hostname !== url.hostname || !searchParams.has('new')) return null
    url.hostname = other
    if (token !== '') {
      url.searchParams.delete('link')
      url.searchParams.set('token', token)
    }
    return url.href
  }
}

/** Returns this node's `OrderLinks` service, which signs and verifies links to orders. */
export const getOrderLinks = defineService(
  ({ signer, shopUrl, node }) => new OrderLinks(signer, shopUrl, () => node.clusterTime.calendarMs()),
)
