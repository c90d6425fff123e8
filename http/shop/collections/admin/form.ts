/** The form of a collection: everything but its chosen products. */

import { html } from 'hono/html'
import {
  collectionHandleSchema,
  collectionSchema,
  filterValuesMax,
  lengthsMax,
  type Collection,
  getRevision,
  requireRevision,
} from '../../../../node/shop/collections/collection.ts'
import type { FacetCount } from '../../../../node/shop/search/product-query.ts'
import { isSoukError } from '../../../../node/util/errors.ts'
import { invalidField } from '../../../../node/util/field-errors.ts'
import type { AppContext } from '../../../core/context.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { check, checkQuery } from '../../../core/routes/input.ts'
import { seeOther } from '../../../core/routes/page.ts'
import { breadcrumb, renderWithError } from '../../../core/ui/admin-components.ts'
import { alert, hidden } from '../../../core/ui/components.ts'
import { slugify } from '../../../core/ui/format.ts'
import {
  field,
  type FormValues,
  checkbox,
  fieldGroup,
  radios,
  section,
  type Choice,
} from '../../../core/ui/forms/fields.ts'
import { doneNotice } from '../../../core/ui/forms/form-page.ts'
import {
  createForm,
  numberField,
  selectField,
  submit,
  toAmountInput,
  type FormReader,
  type SettingsForm,
} from '../../../core/ui/forms/settings-form.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { plainTextToHtml } from '../../../core/ui/markdown.ts'
import { productsQuery } from '../../catalog/schemas.ts'
import { imageFormLimits } from '../../images/uploads.ts'
import {
  addPath,
  collectionHead,
  editHref,
  listPath,
  richTextField,
  staleAlert,
  toView,
} from './components.ts'
import { coverFields, readCover, readCoverForm, toCoverValues } from './cover.ts'

type Filter = NonNullable<Collection['filter']>
const conditions = { categories: 'Category', tags: 'Tag', vendors: 'Vendor' } as const
type Condition = keyof typeof conditions

const sorts: readonly Choice[] = [
  ['manual', 'Manual'],
  ['title', 'Name'],
  ['newest', 'Newest first'],
  ['price', 'Price, low to high'],
  ['-price', 'Price, high to low'],
]

/** Returns what this form edits, so that a change of the chosen products is no conflict. */
function toDetails(collection: Collection): Collection {
  return { ...collection, products: [] }
}

function toFilterValues(shop: AppContext, filter: Filter): FormValues {
  const names = (Object.keys(conditions) as Condition[]).flatMap((name) =>
    filter[name].map((value, index) => [`${name}.${index}`, value] as const),
  )
  const [minPrice, maxPrice] = [toAmountInput(shop, filter.minPrice), toAmountInput(shop, filter.maxPrice)]
  return { type: 'filter', ...Object.fromEntries(names), minPrice, maxPrice }
}

function toFormValues(shop: AppContext, collection: Collection): FormValues {
  const { title, description, image, filter, sort, published, inMenu } = collection
  return {
    revision: String(getRevision(toDetails(collection))),
    title,
    description,
    sort,
    ...toCoverValues(image),
    ...(filter === null ? { type: 'manual' } : toFilterValues(shop, filter)),
    ...(published ? { published: 'on' } : {}),
    ...(inMenu ? { inMenu: 'on' } : {}),
  }
}

function readValues(typed: FormValues, name: Condition): string[] {
  const values = Array.from(
    { length: filterValuesMax },
    (_, index) => typed[`${name}.${index}`]?.trim() ?? '',
  )
  return [...new Set(values.filter((value) => value !== ''))]
}

/** Renders an input for each value of a condition, and at least one empty input. */
function conditionFields(form: SettingsForm, name: Condition, known: readonly FacetCount[]): Html {
  const values = readValues(form.typed, name)
  const length = Math.min(filterValuesMax, values.length + 2 - (values.length % 2))
  const input = (index: number): Html =>
    html`<input
      name="${name}.${index}"
      value="${values[index] ?? ''}"
      list="${name}"
      maxlength="${lengthsMax.name}"
      autocomplete="off"
      placeholder="${index === 0 ? 'Any' : 'or'}"
      aria-label="${conditions[name]} ${index + 1}"
    />`
  const inputs = html`<div class="values">
    <div>${Array.from({ length }, (_, index) => input(index))}</div>
    <datalist id="${name}">${known.map((value) => html`<option value="${value.name}"></option>`)}</datalist>
  </div>`
  return fieldGroup(form, name, conditions[name], inputs)
}

function filterFields({ node: { catalog, search } }: AppContext, form: SettingsForm): Html {
  const { category, tag, vendor } = search.facets({ sort: 'title', limit: 1 })
  const price = (name: string, label: string): Html =>
    numberField(form, { name, label: `${label} (${catalog.currency().code})`, isOptional: true })
  return html`<div class="rules">
    <p class="intro">
      A product must meet every condition that you fill in, with any one of its values. Spelling and case
      matter. Saving adds more fields.
    </p>
    ${conditionFields(form, 'categories', category)} ${conditionFields(form, 'tags', tag)}
    ${conditionFields(form, 'vendors', vendor)}
    <div class="pair">${price('minPrice', 'Minimum price')} ${price('maxPrice', 'Maximum price')}</div>
  </div>`
}

function productFields(shop: AppContext, form: SettingsForm, isNew: boolean): Html {
  const { type } = form.typed
  const sort = selectField(
    form,
    { name: 'sort', label: 'Sort order' },
    type === 'manual' ? sorts : sorts.slice(1),
  )
  if (!isNew) return html`${hidden({ type })} ${type === 'manual' ? '' : filterFields(shop, form)} ${sort}`
  return html`${radios(form, 'type', 'Type', [
    ['manual', 'Chosen products', 'You add products in the next step, and set their order.'],
    ['filter', 'Saved filter', 'Products that match join automatically, now and later.'],
  ])}
  ${filterFields(shop, form)}`
}

/** Renders the form. `collection` is null for a new one. */
function formView(shop: AppContext, collection: Collection | null, form: SettingsForm): View {
  const hint =
    'The end of its URL, /collections/handle. By default it comes from the title. It cannot be changed later.'
  const handle = field(form, {
    name: 'handle',
    label: 'URL handle',
    lengthMax: lengthsMax.handle,
    isOptional: true,
    hint,
  })
  const texts = html`${field(form, { name: 'title', label: 'Title', lengthMax: lengthsMax.title })}
  ${collection === null ? handle : ''} ${richTextField(form, 'description', 'Description')}`
  const visibility = html`${checkbox(form, 'published', 'Published', 'Shoppers can open the collection.')}
  ${checkbox(form, 'inMenu', 'Show in the header menu')}`
  const head =
    collection === null
      ? html`${breadcrumb(listPath, 'Collections')}
          <h1>Add collection</h1>`
      : collectionHead(collection, 'Details')
  const body = html`${head} ${form.message}
    <form
      class="settings-form"
      method="post"
      action="${collection === null ? addPath : editHref(collection)}"
      enctype="multipart/form-data"
    >
      ${hidden({ revision: form.typed['revision'] })} ${section('Collection', texts)}
      ${section('Products', productFields(shop, form, collection === null))}
      ${section('Image', coverFields(form), 'Without an image, lists of collections show that of the first product.')}
      ${section('Visibility', visibility)}
      <div class="toolbar"><button>Save</button> <a href="${listPath}">Cancel</a></div>
    </form>`
  return toView(collection?.title ?? 'Add collection', body)
}

function readFields(reader: FormReader, handle: string): object {
  const { typed } = reader
  const readFilter = (): Filter => ({
    categories: readValues(typed, 'categories'),
    tags: readValues(typed, 'tags'),
    vendors: readValues(typed, 'vendors'),
    minPrice: reader.amount('minPrice'),
    maxPrice: reader.amount('maxPrice'),
  })
  const filter = typed['type'] === 'filter' ? readFilter() : null
  return {
    handle,
    title: reader.text('title', 'Enter a title.'),
    description: plainTextToHtml(typed['description'] ?? ''),
    image: readCover(reader),
    filter,
    sort: reader.text('sort') ?? (filter === null ? 'manual' : 'title'),
    published: reader.isChecked('published'),
    inMenu: reader.isChecked('inMenu'),
  }
}

function toInput(path: string): string | undefined {
  if (path.startsWith('image.')) return path === 'image.alt' ? 'imageAlt' : 'image'
  return /^(?:filter\.)?(\w+)/.exec(path)?.[1]
}

async function create(visit: AdminVisit): Promise<View | Response> {
  const { shop } = visit
  const reader = await readCoverForm(visit)
  const handle = reader.text('handle') ?? slugify(reader.text('title') ?? '')
  const fields = readFields(reader, handle)
  if (reader.text('title') !== null && !collectionHandleSchema.safeParse(handle).success)
    reader.fail('handle', 'Enter a handle of letters, digits and hyphens.')
  return await submit(reader, {
    save: async () => {
      const next = check(collectionSchema, fields, 'form')
      await shop.node.collections.put(handle, (current) => {
        // An identical collection is that of an earlier submission, whose response was lost.
        if (current === null || getRevision(toDetails(current)) === getRevision(next)) return current ?? next
        throw invalidField('handle', `another collection has the handle “${handle}”`)
      })
      return seeOther(shop, `${editHref(next)}/products?done=saved`)
    },
    toInput,
    view: (form) => formView(shop, null, form),
  })
}

async function edit(visit: AdminVisit): Promise<View | Response> {
  const { shop, context } = visit
  const reader = await readCoverForm(visit)
  const handle = context.req.param('handle') ?? ''
  const show = (form: SettingsForm): View => {
    const current = shop.node.collections.find(handle)
    if (current !== null) return formView(shop, current, form)
    const message = alert('Not saved. Someone else deleted this collection. Save again to create it anew.')
    return formView(shop, null, createForm({ ...form.typed, handle }, message))
  }
  const fields = readFields(reader, handle)
  return await submit(reader, {
    save: async () => {
      const next = check(collectionSchema, fields, 'form')
      await shop.node.collections.put(handle, (current) => {
        requireRevision(current && toDetails(current), next, Number(reader.typed['revision']))
        return { ...next, products: next.filter === null ? (current?.products ?? []) : [] }
      })
      return seeOther(shop, `${editHref(next)}?done=saved`)
    },
    toInput,
    view: show,
    staleView: ({ typed }) => {
      const current = shop.node.collections.find(handle)
      const revision = current === null ? '' : String(getRevision(toDetails(current)))
      return show(createForm({ ...typed, revision }, staleAlert('this collection', editHref({ handle }))))
    },
  })
}

async function remove({ shop, context }: AdminVisit): Promise<View | Response> {
  const handle = context.req.param('handle') ?? ''
  try {
    await shop.node.collections.delete(handle)
  } catch (error) {
    if (!isSoukError(error) || error.code !== 'not-found') {
      const collection = shop.node.collections.require(handle)
      return renderWithError(error, (reason) =>
        formView(shop, collection, createForm(toFormValues(shop, collection), alert(reason))),
      )
    }
  }
  return seeOther(shop, `${listPath}?done=deleted`)
}

/** Renders the empty form. Filters of the product list in its query become those of the collection. */
function addView({ shop, context }: AdminVisit): View {
  const {
    category,
    tag,
    vendor,
    minPrice = null,
    maxPrice = null,
  } = checkQuery(context.req.query(), productsQuery)
  const list = (value: string | undefined): string[] => (value === undefined ? [] : [value])
  const filter = { categories: list(category), tags: list(tag), vendors: list(vendor), minPrice, maxPrice }
  const isFiltered = (category ?? tag ?? vendor ?? minPrice ?? maxPrice) !== null
  const values = isFiltered ? toFilterValues(shop, filter) : { type: 'manual' }
  return formView(shop, null, createForm({ ...values, published: 'on', inMenu: 'on' }))
}

/** The admin pages that add, edit and delete a collection. */
export const collectionFormPages = [
  adminPage('catalog:write').get(addPath, addView),
  adminPage('catalog:write').post(addPath, imageFormLimits, create),
  adminPage('catalog:read').get(`${listPath}/:handle`, (visit) => {
    const { shop, context } = visit
    const collection = shop.node.collections.require(context.req.param('handle'))
    return formView(
      shop,
      collection,
      createForm(toFormValues(shop, collection), doneNotice(visit, 'Collection')),
    )
  }),
  adminPage('catalog:write').post(`${listPath}/:handle`, imageFormLimits, edit),
  adminPage('catalog:write').post(`${listPath}/:handle/delete`, remove),
]
