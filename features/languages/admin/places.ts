/** Names the places of texts, such as `products/mug/seoTitle`, as staff know them from the admin's forms. */

import { findKind, type Kind } from '#features/languages/progress.ts'
import type { Text } from '#features/languages/texts.ts'
import type { AppContext } from '#http/core/context.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Handle } from '#util/ids.ts'

/** The name of each kind of text. */
export const kindLabels: Record<Kind, string> = {
  products: msg('Products'),
  filters: msg('Options, categories and tags'),
  collections: msg('Collections'),
  pages: msg('Pages'),
  checkout: msg('Checkout'),
  theme: msg('Theme'),
  messages: msg('Storefront text'),
  other: msg('Other texts'),
}

const fieldLabels = new Map([
  ['title', msg('Title')],
  ['description', msg('Description')],
  ['seoTitle', msg('SEO title')],
  ['seoDescription', msg('SEO description')],
  ['text', msg('Text')],
  ['alt', msg('Alt text')],
])

/** The labels of the checkout's texts, each with a pattern of its places. */
const checkoutLabels = [
  [/^shipping\/classes\//, msg('Shipping class')],
  [/^shipping\/\d+\/name$/, msg('Shipping method')],
  [/^shipping\/\d+\/instructions$/, msg('Pickup')],
  [/^payments\/bankTransfer\//, msg('Bank transfer')],
  [/^payments\/onDelivery\//, msg('Payment on delivery')],
  [/^payments\/invoices\//, msg('Note on invoices')],
  [/^taxes\//, msg('Tax')],
] as const

/** Where a text is. Lists put texts with the same `owner`, such as a product's title, under that heading. */
export type PlaceName = { readonly owner: string; readonly label: string }

function nameField(path: string): string {
  const image = /^images\/(\d+)\/alt$/.exec(path)
  if (image) return t('Alt text for image {number}', { number: Number(image[1]) + 1 })
  if (path.startsWith('variants/')) return t('Variant')
  const label = fieldLabels.get(path)
  return label === undefined ? path : t(label)
}

function nameOtherPlace(place: string): string {
  const label = checkoutLabels.find(([pattern]) => pattern.test(place))?.[1]
  return label === undefined ? place.replace(/^messages\//, '') : t(label)
}

/** Returns the name of the option or attribute that has a value. Names and values can contain slashes. */
function findOptionName({ place, source }: Text): string {
  const segments = place.split('/')
  return segments[0] === 'vendors'
    ? segments.slice(2, -1).join('/')
    : place.slice(segments[0]!.length + 1, -source.length - 1)
}

/** Returns the name of a text's place. A place that has no field in a form, such as a message's, keeps its key. */
export function namePlace({ node }: AppContext, text: Text): PlaceName {
  const { place, context } = text
  const [group = '', id = '', ...path] = place.split('/')
  switch (group) {
    case 'products':
      return { owner: node.catalog.product(id as Handle)?.title ?? id, label: nameField(path.join('/')) }
    case 'collections':
      return {
        owner: `${t('Collections')}: ${node.collections.all.find(({ handle }) => handle === id)?.title ?? id}`,
        label: nameField(path.join('/')),
      }
    case 'pages':
      return { owner: `${t('Pages')}: ${id}`, label: nameField(path.join('/')) }
    case 'categories':
    case 'tags':
      return { owner: t('Category and tags'), label: group === 'tags' ? t('Tag') : t('Category') }
    case 'options':
      return { owner: t('Options'), label: context === 'option' ? t('Option name') : findOptionName(text) }
    case 'attributes':
    case 'vendors':
      return { owner: t('Attributes'), label: context === 'option' ? t('Name') : findOptionName(text) }
    default:
      return { owner: t(kindLabels[findKind(place)]), label: nameOtherPlace(place) }
  }
}
