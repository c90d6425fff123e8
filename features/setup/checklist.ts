/**
 * The checklist of steps that make a new shop ready to sell. Whether a step is done is not stored, but
 * computed from the shop's current data. Which steps were skipped is stored in a setting.
 */

import { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { getAdminLanguage, msg, t } from '#http/core/ui/i18n/admin.ts'
import { legalPageLabels } from '#http/shop/content/legal.ts'
import { describeTaxGaps } from '#http/shop/quotes/tax-gaps.ts'
import type { Setting } from '#node/shop/settings/setting.ts'
import { defaultBrand } from '#node/shop/theme/schema/brand.ts'
import { invalidField } from '#util/field-errors.ts'
import { checkRecoveryFile } from './recovery.ts'
import {
  countSample,
  countSampleItems,
  hasOwnProduct,
  offersSamplePayment,
  partsExceptRates,
  type SampleCounts,
  sampleParts,
} from './sample.ts'

/** The steps of the checklist that the merchant has skipped. */
export const skippedSetting: Setting<string[]> = {
  name: 'skipped-steps',
  schema: z.array(z.string()),
  initial: [],
}

const formatList = (items: readonly string[]): string => new Intl.ListFormat(getAdminLanguage()).format(items)

function checkSample(_shop: AppContext, sample: SampleCounts): string | null {
  const names: { readonly [part in (typeof partsExceptRates)[number]]: string } = {
    currencies: t('the further currency'),
    products: t('{count, plural, one {# product} other {# products}}', { count: sample.products }),
    discounts: t('{count, plural, one {# discount} other {# discounts}}', {
      count: sample.discounts,
    }),
    collections: t('{count, plural, one {# collection} other {# collections}}', {
      count: sample.collections,
    }),
    home: t('the welcome'),
    seller: t('the seller'),
    payments: t('the payment instructions'),
    languages: t('the second language'),
  }
  const left = partsExceptRates.filter((part) => sample[part] > 0).map((part) => names[part])
  return left.length === 0
    ? null
    : t('Removes {parts} of the sample shop. Anything you added or edited stays.', {
        parts: formatList(left),
      })
}

function describeSampleRates(count: number): string {
  return t(
    '{count, plural, one {Shoppers are charged # sample rate. Edit, keep or delete it.} other {Shoppers are charged # sample rates. Edit, keep or delete them.}}',
    { count },
  )
}

type StepDefinition = {
  /** The English title, marked with `msg` for translation. */
  readonly title: string
  readonly path: string
  /** Returns what is missing, or null if the step is done. */
  readonly check: (shop: AppContext, sample: SampleCounts) => string | null
}

const definitions = {
  sample: {
    title: msg('Remove the sample content'),
    path: '/admin/products',
    check: checkSample,
  },
  storefront: {
    title: msg('Name your shop'),
    path: '/admin/shop',
    check({ branding }) {
      const { name } = defaultBrand
      if (branding.brand.name !== name) return null
      return t('Your pages and emails still say “{name}”. Enter your shop’s name, and choose its language.', {
        name,
      })
    },
  },
  products: {
    title: msg('Add your products'),
    path: '/admin/new',
    check(shop) {
      if (hasOwnProduct(shop)) return null
      return t('Add one and publish it, or import a file from Shopify or WooCommerce.')
    },
  },
  seller: {
    title: msg('Enter your business details'),
    path: '/admin/checkout',
    check(shop) {
      const { seller, country } = shop.node.quotes.checkoutSettings
      if (countSampleItems(shop, 'seller') > 0)
        return t(
          'Invoices still show the sample’s name, address or note. Replace them, and check your country and time zone.',
        )
      if (seller === null || seller.address.trim() === '')
        return t('Enter your name and address for invoices, and check your country and time zone.')
      return country === null ? t('Choose your shop’s country.') : null
    },
  },
  shipping: {
    title: msg('Set shipping rates'),
    path: '/admin/shipping',
    check({ node }, sample) {
      if (sample.shippingRates > 0) return describeSampleRates(sample.shippingRates)
      if (node.quotes.checkoutSettings.shippingRates.length > 0) return null
      return t('Without a rate, shipping is free to every country. Skip this if you ship nothing.')
    },
  },
  tax: {
    title: msg('Set tax rates'),
    path: '/admin/tax',
    check(shop, sample) {
      if (sample.taxRates > 0) return describeSampleRates(sample.taxRates)
      return describeTaxGaps(shop)
    },
  },
  payment: {
    title: msg('Choose how you get paid'),
    path: '/admin/payments',
    check(shop) {
      if (offersSamplePayment(shop)) return t('Shoppers still get the sample’s payment instructions.')
      const [testing] = shop.node.gateways.listInTestMode()
      if (testing !== undefined)
        return t(
          '{provider} is in test mode: test payments mark orders as paid, but no money moves. They count in your books, so refund them, and then switch to your live key.',
          { provider: testing.name },
        )
      if (shop.node.payments.listMethods().length > 0) return null
      return t('Offer bank transfer, payment on delivery, PayPal, or cards through Stripe.')
    },
  },
  email: {
    title: msg('Set up email'),
    path: '/admin/mail',
    check({ node }) {
      if (!node.mail.isOn())
        return t('Customers get no order confirmations or password resets until you connect an SMTP server.')
      return node.mail.isConfigured() ? null : t('Enter the address that your emails are sent from.')
    },
  },
  legal: {
    title: msg('Add your legal pages'),
    path: '/admin/legal',
    check({ node }) {
      const labels = node.content.listMissingLegalPages().map((kind) => t(legalPageLabels[kind]))
      // Lowercase the page names for use within a sentence, except in German, where nouns are always capitalized.
      const missing = getAdminLanguage() === 'de' ? labels : labels.map((label) => label.toLowerCase())
      return missing.length === 0 ? null : t('Missing: {pages}.', { pages: formatList(missing) })
    },
  },
  alerts: {
    title: msg('Send a test alert'),
    path: '/admin/alerts',
    check({ node }) {
      const { testedAt, recipients } = node.alerts.status()
      if (node.isCopy()) return null
      if (testedAt !== null && recipients.length > 0 && node.mail.isConfigured()) return null
      return t('Make sure that you hear of it when a server or a backup fails.')
    },
  },
  backups: {
    title: msg('Set up backups'),
    path: '/cluster',
    check({ node }) {
      const { backup, isCopy } = node.cluster.view()
      if (isCopy) return null
      if (backup === null)
        return t(
          'Without a backup, losing your servers loses your shop. Ask whoever runs them to set up a bucket with --backup-to. Skip this if you save backup files yourself.',
        )
      return backup.copiedAt === null ? t('The first backup has not reached the bucket yet.') : null
    },
  },
  recovery: {
    title: msg('Store the recovery file'),
    path: '/admin/setup',
    check: checkRecoveryFile,
  },
} satisfies Readonly<Record<string, StepDefinition>>

/** A step of the checklist. */
export type StepId = keyof typeof definitions

/** The steps, in the order in which they are shown. */
export const stepIds = Object.keys(definitions) as StepId[]

/** A step with its state. `todo` says what is missing, and is null if nothing is. */
export type Step = Checklist['steps'][number]

/** The steps with their states, and what is left of the sample shop. */
export const checklistResponse = responseObject('Checklist', {
  ready: z.boolean().describe('True if no step is open'),
  steps: z.array(
    z.object({
      id: z.enum(stepIds),
      title: z.string(),
      path: z.string().describe('The admin page for this step'),
      status: z.enum(['open', 'done', 'skipped']),
      todo: z.string().nullable().describe('What is missing'),
    }),
  ),
  sample: z.record(z.enum(sampleParts), z.int()).describe('The unedited items of the sample shop'),
})
export type Checklist = z.output<typeof checklistResponse>

/**
 * Returns whether a step can be skipped. These three steps can't:
 *
 * - `tax`: even a merchant who charges no tax must give the reason, for invoices.
 * - `alerts`: without alerts, automatic failover hides a failed node until a second one fails.
 * - `recovery`: no backup can be restored without the recovery file.
 */
export function isSkippable(id: StepId): boolean {
  return id !== 'tax' && id !== 'alerts' && id !== 'recovery'
}

/** Returns the checklist. It needs no primary. */
export async function readChecklist(shop: AppContext): Promise<Checklist> {
  await shop.node.search.preparingLists()
  const sample = await countSample(shop)
  const skipped = shop.node.settings.read(skippedSetting).value
  const hasRecoveryFile = shop.readRecoveryCode() !== null && !shop.node.isCopy()
  const ids = stepIds.filter((id) => id !== 'recovery' || hasRecoveryFile)
  const steps = ids.map((id): Step => {
    const { title, path, check }: StepDefinition = definitions[id]
    const todo = check(shop, sample)
    const status = todo === null ? 'done' : skipped.includes(id) ? 'skipped' : 'open'
    return { id, title: t(title), path, todo, status }
  })
  return { ready: steps.every(({ status }) => status !== 'open'), steps, sample }
}

/**
 * Marks a step as skipped, or reopens it.
 * @throws `invalid-request` if the step can't be skipped, or the errors of writing a setting
 */
export async function setSkipped({ node }: AppContext, id: StepId, isSkipped: boolean): Promise<void> {
  if (isSkipped && !isSkippable(id))
    throw invalidField(
      'step',
      id === 'tax'
        ? t('tax can’t be skipped; add a rate of 0% with the reason for no tax')
        : t('this step can’t be skipped'),
    )
  await node.settings.update(skippedSetting, (ids) => [
    ...ids.filter((other) => other !== id),
    ...(isSkipped ? [id] : []),
  ])
}
