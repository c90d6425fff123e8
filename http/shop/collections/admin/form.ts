/** The form of a collection: everything but its chosen products. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { check, checkQuery, pathParameter } from '#http/core/routes/input.ts'
import { getQueryValues } from '#http/core/routes/query.ts'
import { introText } from '#http/core/ui/components.ts'
import { slugify } from '#http/core/ui/format.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import {
  inputTag,
  type Choice,
  datalist,
  fieldGroup,
  type FormValues,
  pair,
  section,
} from '#http/core/ui/forms/fields.ts'
import { Input, type InputFields, Invalid } from '#http/core/ui/forms/input.ts'
import { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { msg, t, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { productsQuery } from '#http/shop/catalog/schemas.ts'
import { imageFormLimits } from '#http/shop/images/uploads.ts'
import {
  collectionHandleSchema,
  collectionRecords,
  collectionSchema,
  filterValuesMax,
  type Collection,
} from '#node/shop/collections/collection.ts'
import { getRevision, isStoredSince, requireRevision } from '#node/shop/records/revisions.ts'
import type { FacetCount } from '#node/shop/search/product-query.ts'
import { lengthsMax } from '#node/shop/theme/schema/content-fields.ts'
import { invalidField } from '#util/field-errors.ts'
import { addPath, collectionHead, editHref, listPath } from './components.ts'
import { coverInput } from './cover.ts'
import { isInHeaderMenu } from './list.ts'

function listSorts(): Choice<Collection['sort']>[] {
  return [
    ['manual', t('Manual')],
    ['title', t('Name')],
    ['newest', t('Newest first')],
    ['price', t('Price, low to high')],
    ['-price', t('Price, high to low')],
  ]
}

/**
 * Returns a collection without its chosen products, which this form doesn't edit. The form's revision is
 * computed from the result, so a concurrent change of those products is not a conflict.
 */
function toDetails(collection: Collection): Collection {
  return { ...collection, products: [] }
}

/**
 * Returns whether the collection with the handle of `added` comes from an earlier submission of the same
 * form, as after a double click: it is identical, and was stored after the form was shown.
 */
function isRetry({ node }: AppContext, added: Collection, newSince: number): boolean {
  const { value, revision } = node.records.find(collectionRecords, added.handle)!
  return isStoredSince(revision, newSince) && getRevision(toDetails(value)) === getRevision(added)
}

function readValues(typed: FormValues, name: string): string[] {
  const values = Array.from({ length: filterValuesMax }, (_, at) => typed[`${name}.${at}`]?.trim())
  return [...new Set(values.filter((text): text is string => Boolean(text)))]
}

/**
 * Returns the form input for one condition of a collection's filter, such as its categories. It has a text
 * box for each value, and at least one empty box for another value.
 */
function conditionInput(label: string, known: readonly FacetCount[]): Input<string[]> {
  const suggestions = known.map((count) => count.name)
  return new Input<string[]>({
    format: (values, name) => Object.fromEntries(values.map((value, index) => [`${name}.${index}`, value])),
    parse: readValues,
    render: (form, name) => {
      const values = readValues(form.typed, name)
      const length = Math.min(filterValuesMax, values.length + 2 - (values.length % 2))
      const controls = Array.from({ length: length }, (_, index) =>
        inputTag({
          name: `${name}.${index}`,
          value: values[index] ?? '',
          list: name,
          maxlength: lengthsMax.name,
          autocomplete: 'off',
          placeholder: index === 0 ? t('Any') : t('or'),
          'aria-label': `${label} ${index + 1}`,
        }),
      )
      const content = html`<div class="values">${pair(controls)} ${datalist(name, suggestions)}</div>`
      return fieldGroup(form, name, label, content)
    },
  })
}

function filterInput(input: InputTypes, { node }: AppContext) {
  const { category, tag, vendor } = node.search.facets({ sort: 'title', limit: 1 })
  const parts = {
    categories: conditionInput(t('Category'), category),
    tags: conditionInput(t('Tag'), tag),
    vendors: conditionInput(t('Vendor'), vendor),
    minPrice: input.money(t('Minimum price'), { marker: t('(optional)') }).optional(),
    maxPrice: input.money(t('Maximum price'), { marker: t('(optional)') }).optional(),
  }
  const intro = t(
    'A product must meet every condition that you fill in, with any one of its values. Case does not matter. Saving adds more fields.',
  )
  const layout = ({ categories, tags, vendors, minPrice, maxPrice }: InputFields<typeof parts>) =>
    html`<div class="rules">
      ${introText(intro)} ${categories} ${tags} ${vendors} ${pair(minPrice, maxPrice)}
    </div>`
  return input.group(parts, layout).onlyIf(({ type }) => type === 'filter')
}

function handleInput(input: InputTypes, current: string | undefined, locale: string): Input<string> {
  const hint =
    current === undefined
      ? t('The end of its URL, /collections/handle. By default it comes from the title.')
      : t('If you change it, the old URL redirects to the new one.')
  const text = input.text(t('URL handle'), { lengthMax: lengthsMax.handle, hint }).default('')
  return text.refine<string>((typed, { title = '' }) => {
    const handle = typed || (current ?? slugify(title, locale))
    if (title.trim() === '' || collectionHandleSchema.safeParse(handle).success) return handle
    return new Invalid(t('Enter a handle of letters, digits and hyphens.'))
  })
}

/**
 * Returns the input of `inMenu`. That field lists a collection only in the menus that Souk fills by itself, so
 * its label names the menu that the merchant has not edited, and there is no input if both are edited.
 */
function menuInput(input: InputTypes, { branding: { theme } }: AppContext, current = true) {
  if (theme.menu === null) return input.checkbox(t('Show in the header menu'))
  return theme.footerColumns === null ? input.checkbox(t('Show in the footer')) : input.fixed(current)
}

/** Says whether a header menu that the merchant has edited links to the collection, and where to change that. */
function menuNote(
  shop: AppContext,
  collection: Pick<Collection, 'handle' | 'inMenu'> | undefined,
): Html | '' {
  if (shop.branding.theme.menu === null) return ''
  const text =
    collection && isInHeaderMenu(shop, collection)
      ? msg('Your header menu links to this collection. Change that under <a>Menus</a>.')
      : msg('Your header menu does not link to this collection. Add it under <a>Menus</a>.')
  return html`<p>${tLink(text, '/admin/menus')}</p>`
}

function listTypes(): Choice[] {
  return [
    ['manual', t('Chosen products'), t('You add products in the next step, and set their order.')],
    ['filter', t('Saved filter'), t('Products that match join automatically, now and later.')],
  ]
}

/**
 * The admin pages that add, edit and delete a collection. The form for a new collection is prefilled from the
 * URL's query, so that staff can save the product list's current filters as a collection.
 */
export const collectionFormPages = editPages({
  route: {
    path: `${listPath}/:handle`,
    addPath,
    listPath,
    read: 'catalog:read',
    write: 'catalog:write',
    limits: imageFormLimits,
  },
  noun: msg('collection'),
  load: ({ shop, context }) => {
    const found = shop.node.collections.find(context.req.param('handle'))
    const type = found?.filter ? 'filter' : 'manual'
    return found && { value: { ...found, type }, revision: getRevision(toDetails(found)) }
  },
  initial: ({ shop, context }) => {
    const { category, tag, vendor, minPrice, maxPrice } = checkQuery(getQueryValues(context), productsQuery)
    const conditions = { categories: [category ?? ''], tags: [tag ?? ''], vendors: [vendor ?? ''] }
    const type = (category ?? tag ?? vendor ?? minPrice ?? maxPrice) === undefined ? 'manual' : 'filter'
    const value = { type, filter: { ...conditions, minPrice, maxPrice }, published: true, inMenu: true }
    return { value, revision: shop.node.records.nextRevision() }
  },
  inputs: (input, { shop, stored }) => ({
    title: input.text(t('Title'), { lengthMax: lengthsMax.title, missing: t('Enter a title.') }),
    handle: handleInput(input, stored?.value.handle, shop.branding.brand.locale),
    description: input.richText(t('Description'), stored?.value.description, { lengthMax: lengthsMax.html }),
    type: stored ? input.hidden() : input.radios(t('Type'), listTypes()),
    filter: stored?.value.filter === null ? input.fixed(null) : filterInput(input, shop),
    sort: stored
      ? input.select(t('Sort order'), listSorts().slice(stored.value.filter ? 1 : 0))
      : input.fixed('manual'),
    image: coverInput(input, shop),
    published: input.checkbox(t('Published'), { hint: t('Shoppers can open the collection.') }),
    inMenu: menuInput(input, shop, stored?.value.inMenu),
  }),
  save: ({ type: _type, ...fields }, { shop, stored, revision }) => {
    const isNewFilter = stored === null && fields.filter !== null
    const next = check(collectionSchema, isNewFilter ? { ...fields, sort: 'title' } : fields, 'form')
    return shop.node.collections.put(stored?.value.handle ?? next.handle, (current) => {
      if (stored) requireRevision(current && toDetails(current), next, revision)
      else if (current && !isRetry(shop, next, revision))
        throw invalidField(
          'handle',
          t('another collection has the handle “{handle}”', { handle: next.handle }),
        )
      return { ...next, products: next.filter === null ? (current?.products ?? []) : [] }
    })
  },
  next: (saved, { stored }) => `${editHref(saved)}${stored ? '' : '/products'}?done=saved`,
  remove: ({ shop, context }) => shop.node.collections.delete(pathParameter(context, 'handle')),
  layout: async (fields, { shop, stored }) => ({
    ...(stored
      ? { title: stored.value.title, head: await collectionHead(shop, stored.value, 'Details') }
      : { listLabel: t('Collections') }),
    fields: [
      section(t('Collection'), [fields.title, fields.handle, fields.description]),
      section(t('Products'), [fields.type, fields.filter, fields.sort]),
      section(
        t('Image'),
        fields.image,
        t('Without an image, lists of collections show that of the first product.'),
      ),
      section(t('Visibility'), [fields.published, fields.inMenu, menuNote(shop, stored?.value)]),
    ],
  }),
})
