import type { AppRequest, SharedContext } from '#http/core/context.ts'
import { computeClientId } from '#http/core/server/client-ip.ts'
import { mailRunSetting, mailSetting } from '#node/shop/mail/mail.ts'
import { SoukError } from '#util/errors.ts'
import { subscribersModule } from './node/module.ts'
import { wordingLengthMax, type Subscriber } from './node/subscriber.ts'
import { mailingListSetting } from './schemas.ts'

/** Returns whether the list is on and the shop sends e-mail. It reads only settings, so pages stay shared. */
export function isListOffered({ node: { settings } }: SharedContext): boolean {
  return (
    settings.read(mailingListSetting).value.enabled &&
    settings.read(mailRunSetting).value !== null &&
    settings.read(mailSetting).value.senderAddress !== null
  )
}

/** Returns the text to which a subscriber agrees. The merchant can change it like any other. */
export function getWording({ i18n, branding }: SharedContext): string {
  return i18n.t('subscribe.consent', { shop: branding.brand.name }).slice(0, wordingLengthMax).toWellFormed()
}

/**
 * Sends an address the link that subscribes it. The result does not tell whether it is on the list.
 * @throws `not-found` while the list is not offered, `too-many-requests`, `no-primary`, `outcome-unknown`
 */
export async function requestSubscription(
  { shop, context }: AppRequest,
  email: string,
  source: Subscriber['source'],
) {
  if (!isListOffered(shop)) throw new SoukError('not-found', 'the shop has no mailing list')
  const address = shop.clientIps.of(context)
  shop.attempts.count('subscriptionsPerHour', address)
  const client = computeClientId(shop.signer, address)
  const { subscribers } = shop.node.servicesOf(subscribersModule)
  const consent = { source, wording: getWording(shop), client }
  // The checkout does not wait for the result, so its shopper can't try again.
  await (source === 'checkout'
    ? subscribers.requestWithRetries(email, consent)
    : subscribers.request(email, consent))
}
