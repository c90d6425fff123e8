import type { AppContext } from '#http/core/context.ts'
import { inLanguage } from '#http/core/languages.ts'
import { emailField } from '#http/core/routes/request-schemas.ts'
import type { Block, MailRule } from '#http/core/ui/mail/content.ts'
import { renderHtml, type Logo } from '#http/core/ui/mail/html.ts'
import { renderText } from '#http/core/ui/mail/text.ts'
import { computePalette, isDark } from '#http/core/ui/theme/colors.ts'
import { createFrame } from '#http/shop/content/mail.ts'
import { flattenLogo } from '#http/shop/images/resize.ts'
import type { ShopEvent } from '#node/api.ts'
import { mailSetting, type Attachment, type ComposeMail } from '#node/shop/mail/mail.ts'
import type { ResolvedBrand } from '#node/shop/theme/schema/brand.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import { toOneLine } from '#util/unicode.ts'
import { draftMail } from './merge.ts'
import { attachPhotos } from './photos.ts'

type AttachedLogo = Logo & { readonly attachment: Attachment }

/**
 * Returns the text if it is exactly one valid email address, and otherwise null. The check is needed because
 * the API accepts any text as an order's email.
 */
function toAddress(text: string | null | undefined): string | null {
  return emailField.safeParse(text).data ?? null
}

function attachImages(block: Block): Attachment[] {
  if (block.kind === 'panel') return block.blocks.flatMap(attachImages)
  if (block.kind !== 'image') return []
  const { name, png } = block
  return [{ cid: `${name}@shop`, filename: `${name}.png`, contentType: 'image/png', content: png }]
}

const logos = new WeakMap<ResolvedBrand, Promise<AttachedLogo | null>>()

/**
 * Returns the function that renders emails, in the language that their rule names. An email to the
 * customer has the merchant as its Reply-To, and the other way around.
 */
export function createMailComposer(own: AppContext, rules: readonly MailRule[]): ComposeMail {
  return async (event, audience, purpose) => {
    const isForCustomer = audience === 'customer'
    const order = isForCustomer ? (event as ShopEvent).order : undefined
    const rule = rules.find(({ on, to }) => on === event.type && to === audience)
    const shop = inLanguage(own, (await rule?.findLocale?.(own, event)) ?? order?.locale)
    const { brand } = shop.branding
    const draft = await draftMail(shop, rules, event, audience, purpose)
    if (!draft || (draft.isObsolete && purpose !== 'preview')) return null
    const customer = toAddress(draft.customer)
    const { merchantAddress: merchant } = shop.node.settings.read(mailSetting).value
    const [to, replyTo] = isForCustomer ? [customer, merchant] : [merchant, customer]
    if (to === null) return null
    const closing = isForCustomer ? [{ kind: 'small', text: shop.i18n.t('mail.questions') } as const] : []
    const photos = await attachPhotos(shop, draft.blocks)
    const content = { ...draft, blocks: [...photos.blocks, ...closing] }
    const frame = createFrame(shop, isForCustomer, order?.contact)
    const logo = await logos.getOrInsertComputed(brand, () => attachLogo(shop, brand))
    return {
      to,
      ...(replyTo !== null && { replyTo }),
      senderName: toOneLine(brand.name),
      subject: toOneLine(content.subject),
      text: renderText(shop.i18n, content, frame),
      html: renderHtml(
        content,
        frame,
        { theme: shop.branding.theme, language: shop.i18n.languages.mail },
        logo,
      ),
      attachments: [
        ...(logo === null ? [] : [logo.attachment]),
        ...content.blocks.flatMap(attachImages),
        ...photos.attachments,
      ],
      ...(draft.isObsolete && { isObsolete: true }),
      ...(draft.documents && { documents: draft.documents }),
    }
  }
}

/**
 * Converts the shop's logo to a PNG attachment for the email's header. Returns null if there is no usable
 * logo, and the header then shows the shop's name.
 */
async function attachLogo({ logger }: AppContext, brand: ResolvedBrand): Promise<AttachedLogo | null> {
  const { accent, paper } = brand
  const logo = (isDark(paper) ? brand.darkLogo : undefined) ?? brand.logo
  if (logo === undefined) return null
  try {
    const background = computePalette({ accent, paper }).paper
    const { width, height, bytes } = await flattenLogo(Buffer.from(logo.base64, 'base64'), background)
    const cid = 'logo@shop'
    const attachment = { cid, filename: 'logo.png', contentType: 'image/png', content: bytes }
    return { cid, width: Math.round(width / 2), height: Math.round(height / 2), attachment }
  } catch (error) {
    rethrowUnexpected(error)
    logger.warn({ reason: error.message }, 'failed to read the logo; emails show the shop’s name')
    return null
  }
}
