/**
 * The storefront side of the mailing list: the sign-up forms, the confirmation email, and the pages that
 * confirm and unsubscribe.
 */

import { html } from 'hono/html'
import { z } from 'zod'
import type { AppContext, SharedContext } from '#http/core/context.ts'
import { keepResult, readLink, readResult, toLinkHref } from '#http/core/routes/link-tokens.ts'
import { readForm, visitors, type PageResult, type Visit } from '#http/core/routes/page.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import {
  paragraph,
  hidden,
  narrowView,
  strongText,
  textLink,
  submitButton,
} from '#http/core/ui/components.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import { checkbox, type Content } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { shopperForm, shopperFormHtml } from '#http/core/ui/forms/shopper-form.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { storefrontNavigation } from '#http/core/ui/layouts/slots.ts'
import { button, opening, paragraph as mailParagraph, type MailRule } from '#http/core/ui/mail/content.ts'
import { ownEmail } from '#http/shop/accounts/storefront/components.ts'
import { checkoutContactFields, checkoutOrders } from '#http/shop/checkout/slots.ts'
import { legalPageLink } from '#http/shop/content/storefront.ts'
import type { ShopEvent } from '#node/api.ts'
import { isSoukError } from '#util/errors.ts'
import { getWording, isListOffered, requestSubscription } from './actions.ts'
import { subscribersModule } from './node/module.ts'
import { isOpen, type Subscriber } from './node/subscriber.ts'
import { linkPaths, toLinkPath } from './schemas.ts'
import { subscribersOf } from './service.ts'

const path = '/subscribe'

function consentHtml(shop: SharedContext): Html {
  return html`<p><small>${getWording(shop)} ${legalPageLink(shop, 'privacy')}</small></p>`
}

function footerForm(shop: SharedContext): Html {
  const { i18n } = shop
  return html`<form class="subscribe" method="post" action="${path}" novalidate>
    <label for="subscribe-email">${i18n.t('subscribe.title')}</label>
    <div class="subscribe-entry">
      <input
        id="subscribe-email"
        type="email"
        name="email"
        autocomplete="email"
        maxlength="254"
        placeholder="${i18n.t('entry.email')}"
      />
      ${submitButton(i18n.t('subscribe.do'))}
    </div>
    ${consentHtml(shop)}
  </form>`
}

/** Adds the sign-up form to the storefront's footer, and the sign-up checkbox to the checkout. */
export const subscriberFills = [
  storefrontNavigation.fill({
    read: (shop) => (isListOffered(shop) ? { footerBlock: footerForm(shop) } : {}),
  }),
  checkoutContactFields.fill({
    render: (shop, form) => (isListOffered(shop) ? checkbox(form, 'subscribe', getWording(shop)) : ''),
  }),
  checkoutOrders.fill({
    report(request, { typed, contact: { email } }) {
      if (!typed['subscribe'] || email === undefined) return
      requestSubscription(request, email, 'checkout').catch((error: unknown) => {
        const reason = isSoukError(error) ? error.code : String(error)
        request.shop.logger.warn({ reason }, 'failed to record a request to subscribe at the checkout')
      })
    },
  }),
]

function withShopLink({ i18n }: AppContext, text: Content): Html {
  return html`${paragraph(text)} ${paragraph(textLink('/', i18n.t('cart.look')))}`
}

function sentView(shop: AppContext, email: string): View {
  const text = shop.i18n.write('subscribe.sentText', { email: strongText(formatEmail(email)) })
  return narrowView(shop.i18n.t('subscribe.sent'), withShopLink(shop, text))
}

const requestForm = shopperForm({
  inputs: (input, i18n, _visit: Visit) => ({ email: input.email(i18n.t('entry.email'), ownEmail(i18n)) }),
  async run({ email }, visit) {
    await requestSubscription(visit, email, 'footer')
    return keepResult(visit, sentView(visit.shop, email), email)
  },
  errors: { 'too-many-requests': 'find.often' },
  view: ({ email }, { shop, message }) =>
    narrowView(
      shop.i18n.t('subscribe.title'),
      html`${message} ${shopperFormHtml(path, shop.i18n.t('subscribe.do'), email, consentHtml(shop))}`,
    ),
})

type Result = 'closed' | 'confirmed' | 'expired' | 'left' | 'unknown'

function resultView(shop: AppContext, result: Result, status = 200): View {
  const { i18n } = shop
  const body = withShopLink(shop, i18n.t(`subscribe.${result}`))
  return { ...narrowView(i18n.t('subscribe.title'), body), status }
}

const hasLeft = ({ status, request }: Subscriber): boolean => status === 'unsubscribed' && request === null

/** Shows or submits the sign-up form, while the shop offers it. */
const whileOffered = (handler: (visit: Visit) => PageResult) => (visit: Visit) =>
  isListOffered(visit.shop) ? handler(visit) : resultView(visit.shop, 'closed', 404)

/**
 * Renders the page that a confirmation or unsubscribe link opens. Nothing changes until the visitor presses
 * its button, because email security scanners open links automatically.
 */
async function linkView(visit: Visit, kind: keyof typeof linkPaths): Promise<View> {
  const { shop } = visit
  const token = readLink(visit)?.token ?? ''
  const found = await subscribersOf(shop).findByToken(token, kind)
  if (found === null) return resultView(shop, kind === 'confirm' ? 'expired' : 'unknown', 410)
  if (kind === 'confirm' && found.request === null) return resultView(shop, 'confirmed')
  if (kind === 'unsubscribe' && hasLeft(found)) return resultView(shop, 'left')
  const content = html`${paragraph(strongText(formatEmail(found.email)))}
  ${kind === 'confirm' && paragraph(found.request?.wording)} ${hidden({ token })}`
  const form = buttonForm(linkPaths[kind], shop.i18n.t(`subscribe.${kind}`), '', content)
  return narrowView(shop.i18n.t('subscribe.title'), form)
}

const linkOptions = { cost: costs.remote, hasLinkToken: true }

/**
 * The pages that subscribe and unsubscribe. Confirmation and unsubscribe links still work while the mailing
 * list is turned off.
 */
export const subscriberPages = [
  visitors.get(path, costs.local, (visit) => {
    const email = readResult(visit, z.string())
    return email ? sentView(visit.shop, email) : whileOffered(requestForm.show)(visit)
  }),
  visitors.post(path, costs.remote, whileOffered(requestForm.submit)),
  visitors.get(linkPaths.confirm, linkOptions, (visit) => linkView(visit, 'confirm')),
  visitors.post(linkPaths.confirm, costs.accountChange, async ({ shop, context }) => {
    const { token = '' } = await readForm(context)
    if (!(await subscribersOf(shop).confirm(token))) return resultView(shop, 'expired', 410)
    return { ...resultView(shop, 'confirmed'), reloadHref: toLinkHref(linkPaths.confirm, token) }
  }),
  visitors.get(linkPaths.unsubscribe, linkOptions, (visit) => linkView(visit, 'unsubscribe')),
  // This route handles the unsubscribe page's form, and also one-click unsubscribing (RFC 8058), where the
  // mail provider posts to the link with the token in its query. A provider does that for many users from one
  // IP address. So the route counts toward the rate limit like an ordinary request, and not like an account
  // change.
  visitors.post(linkPaths.unsubscribe, costs.remote, async ({ shop, context }) => {
    const token = context.req.query('token') ?? (await readForm(context))['token'] ?? ''
    const found = await subscribersOf(shop).findByToken(token, 'unsubscribe')
    if (found === null) return resultView(shop, 'unknown', 410)
    if (!hasLeft(found)) await subscribersOf(shop).unsubscribe(found.id)
    return { ...resultView(shop, 'left'), reloadHref: toLinkHref(linkPaths.unsubscribe, token) }
  }),
]

/**
 * The email with the confirmation link. It contains no text that the requester typed, so it can't be abused
 * to send messages to others.
 */
export const confirmationMail: MailRule<ShopEvent<typeof subscribersModule>> = {
  on: 'subscriber.requested',
  to: 'customer',
  findLocale: (_shop, { subscriber }) => subscriber?.request?.locale,
  draft({ i18n, branding, node, shopUrl }, { subscriber }) {
    if (!subscriber) return null
    const head = { customer: subscriber.email, ...opening(i18n, 'subscribe', { shop: branding.brand.name }) }
    if (!isOpen(subscriber.request, node.clusterTime.calendarMs()))
      return { ...head, blocks: [], isObsolete: true }
    return {
      ...head,
      blocks: [
        button(i18n.t('subscribe.confirm'), shopUrl + i18n.toPath(toLinkPath(subscriber, 'confirm'))),
        ...mailParagraph(i18n.t('mail.subscribe.ignore')),
      ],
    }
  },
}
