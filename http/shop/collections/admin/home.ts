/** The form of the home page. */

import { html } from 'hono/html'
import {
  bodySchemas,
  featuredCollectionsMax,
  lengthsMax,
} from '../../../../node/shop/collections/collection.ts'
import type { AppContext } from '../../../core/context.ts'
import { check } from '../../../core/routes/input.ts'
import { editPages } from '../../../core/ui/forms/editor.ts'
import { section, type Choice, asPair, pair } from '../../../core/ui/forms/fields.ts'
import { Invalid } from '../../../core/ui/forms/input.ts'
import { InputTypes } from '../../../core/ui/forms/inputs.ts'
import { linkTo, msg, t, tHtml } from '../../../core/ui/i18n/admin.ts'
import { imageFormLimits } from '../../images/uploads.ts'
import { collectionPath, withRevision } from '../actions.ts'
import { addPath, adminCollectionStyles } from './components.ts'
import { coverInput } from './cover.ts'

function buttonInput(input: InputTypes, { node }: AppContext) {
  const suggestions = ['/products', ...node.collections.published.map(collectionPath)]
  const [missing, hint] = [t('Enter a label for the link.'), t('By default, all products.')]
  const label = input.text(t('Button label'), { name: 'buttonLabel', lengthMax: lengthsMax.label, missing })
  const href = input.text(t('Button link'), {
    name: 'buttonHref',
    lengthMax: lengthsMax.href,
    hint,
    suggestions,
  })
  return input.group({ label, href: href.default('/products') }, asPair).optional()
}

/** Returns a select for each featured collection. Empty selects are skipped. */
function featuredInput(input: InputTypes, { node }: AppContext) {
  const { all } = node.collections
  const choices = all.map(({ handle, title, published }): Choice => [
    handle,
    published ? title : t('{title} (unpublished)', { title }),
  ])
  const slots = Array.from({ length: featuredCollectionsMax }, (_, index) => `collection${index + 1}`)
  const selects = slots.map((slot, index) => {
    const select = input
      .select(t('Collection {number}', { number: index + 1 }), [['', t('None')], ...choices])
      .refine<string>((handle, typed) =>
        slots.find((one) => typed[one] === handle) === slot
          ? handle
          : new Invalid(t('Choose each collection once.')),
      )
    return [slot, select.optional()] as const
  })
  const none = html`<p>${tHtml('No collections yet. <a>Add a collection</a>.', { a: linkTo(addPath) })}</p>`
  return input
    .group(Object.fromEntries(selects), (fields, { typed }) => {
      const shown = slots.filter((slot, index) => index < all.length || typed[slot])
      return shown.length === 0 ? none : pair(shown.map((slot) => fields[slot]!))
    })
    .convert(
      (chosen) => Object.values(chosen).filter((handle) => handle !== null),
      (handles) => Object.fromEntries(slots.map((slot, index) => [slot, handles[index]])),
    )
}

/** The admin page that edits the home page. */
export const homePagePages = editPages({
  route: { path: '/admin/home', read: 'catalog:read', write: 'catalog:write', limits: imageFormLimits },
  noun: msg('home page'),
  load: ({ shop }) => withRevision(shop.node.collections.home),
  inputs: (input, { shop, stored }) => ({
    heading: input
      .text(t('Heading'), {
        lengthMax: lengthsMax.title,
        hint: t('By default: {name}', { name: shop.branding.brand.name }),
      })
      .default(''),
    text: input.richText(t('Text'), stored.value.text, { lengthMax: lengthsMax.html }),
    button: buttonInput(input, shop),
    image: coverInput(input, shop),
    collections: featuredInput(input, shop),
  }),
  save: (home, { shop, revision }) =>
    shop.node.collections.putHome(check(bodySchemas.home, home, 'form'), revision),
  layout: ({ heading, text, button, image, collections }) => ({
    fields: html`${section(t('Welcome'), [heading, text, button, image])}
    ${section(t('Featured collections'), collections, t('Each is shown with its first products. If you choose none, the home page shows your newest products.'))}`,
    buttons: html`<button>${t('Save')}</button> <a href="/">${t('View shop')}</a>`,
    styles: [adminCollectionStyles],
  }),
})
