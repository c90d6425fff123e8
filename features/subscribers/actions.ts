import type { AppRequest, SharedContext } from '#http/core/context.ts'
import { getLocaleToStore } from '#http/core/languages.ts'
import { computeClientId } from '#http/core/server/client-ip.ts'
import { mailRunSetting, mailSetting } from '#node/shop/mail/mail.ts'
import { notFound } from '#util/errors.ts'
import { truncate } from '#util/unicode.ts'
import { wordingLengthMax, type Subscriber } from './node/subscriber.ts'
import { mailingListSetting } from './schemas.ts'
import { subscribersOf } from './service.ts'

/**
 * Returns whether shoppers can subscribe: the mailing list is enabled, and email is set up. It reads only
 * settings, so the pages that call it remain the same for all visitors and can be cached.
 */
export function isListOffered({ node: { settings } }: SharedContext): boolean {
  return (
    settings.read(mailingListSetting).value.enabled &&
    settings.read(mailRunSetting).value !== null &&
    settings.read(mailSetting).value.senderAddress !== null
  )
}

/**
 * Returns the consent text that a subscriber agrees to. The merchant can edit it like any other storefront
 * text.
 */
export function getWording({ i18n, branding }: SharedContext): string {
  return truncate(i18n.t('subscribe.consent', { shop: branding.brand.name }), wordingLengthMax)
}

/**
 * Emails a confirmation link to an address that wants to subscribe. The result does not reveal whether the
 * address is already subscribed.
 * @throws `not-found` while the list is not offered, `too-many-requests`, `no-primary`, `outcome-unknown`
 */
export async function requestSubscription(
  { shop, context }: AppRequest,
  email: string,
  source: Subscriber['source'],
) {
  if (!isListOffered(shop)) throw notFound('the shop has no mailing list')
  const address = shop.clientIps.of(context)
  shop.attempts.count('subscriptionsPerHour', address)
  const client = computeClientId(shop.signer, address)
  const subscribers = subscribersOf(shop)
  const consent = { source, wording: getWording(shop), client, locale: getLocaleToStore(shop) }
  // Retry automatically for a request from the checkout. The checkout does not wait for the result, so the
  // shopper never sees a failure and can't try again.
  await (source === 'checkout'
    ? subscribers.requestWithRetries(email, consent)
    : subscribers.request(email, consent))
}
