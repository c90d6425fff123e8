/** The inputs of each type of section. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { select } from '#http/core/ui/components.ts'
import { inputTag, type Choice, fieldError, fieldGroup, type FormState } from '#http/core/ui/forms/fields.ts'
import { Input, type Inputs, Invalid } from '#http/core/ui/forms/input.ts'
import type { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { findProduct } from '#http/shop/catalog/admin/products-input.ts'
import { coverInput } from '#http/shop/collections/admin/cover.ts'
import { lengthsMax } from '#node/shop/theme/schema/content-fields.ts'
import { type Section, sectionItemsMax } from '#node/shop/theme/schema/sections.ts'
import { hrefInput, rowButtons, rowList } from './links.ts'

/** The name of each type of section. */
export const sectionNames: { readonly [type in Section['type']]: string } = {
  banner: msg('Banner'),
  'image-with-text': msg('Image with text'),
  text: msg('Text'),
  collection: msg('Collection'),
  products: msg('Products'),
  'collection-list': msg('Collection list'),
}

type List = {
  readonly legend: string
  readonly control: (name: string, value: string) => Html
  /** Returns the handle that a row names. */
  readonly parse: (text: string) => string | Invalid
}

/** Returns the input of a list of handles, with a row for each. */
function listInput({ legend, control, parse }: List): Input<string[]> {
  const listNames = (name: string): string[] =>
    Array.from({ length: sectionItemsMax }, (_, index) => `${name}.${index}`)
  const render = (form: FormState, name: string): Html => {
    const names = listNames(name)
    const rows = names
      .slice(0, Math.max(4, names.findLastIndex((one) => form.typed[one]) + 2))
      .map(
        (one) =>
          html`<li>
            ${control(one, form.typed[one] ?? '')} ${rowButtons()}
            ${fieldError(`${one}-error`, form.errors?.[one])}
          </li>`,
      )
    return fieldGroup(form, name, legend, rowList(rows, sectionItemsMax, t('Add row')))
  }
  return new Input<string[]>({
    format: (handles, name) =>
      Object.fromEntries(handles.map((handle, index) => [`${name}.${index}`, handle])),
    parse: (typed, name) => {
      const rows = listNames(name).flatMap((one) =>
        typed[one]?.trim() ? { one, value: parse(typed[one].trim()) } : [],
      )
      const errors = rows.flatMap(({ one, value }, index) => {
        if (value instanceof Invalid) return [[one, value.errors['']!] as const]
        return rows.findIndex((row) => row.value === value) < index
          ? [[one, t('This is already in the list.')] as const]
          : []
      })
      return errors.length > 0
        ? new Invalid(Object.fromEntries(errors))
        : rows.map(({ value }) => value as string)
    },
    render,
  })
}

/**
 * Returns the collections as choices. It includes the handles in `kept` that no longer exist, so that saving
 * the form doesn't drop them.
 */
function listCollections({ node }: AppContext, kept: readonly string[]): Choice[] {
  return [
    ...node.collections.all.map(({ handle, title, published }): Choice => [
      handle,
      published ? title : t('{title} (unpublished)', { title }),
    ]),
    ...kept
      .filter((handle) => node.collections.find(handle) === null)
      .map((handle): Choice => [handle, handle]),
  ]
}

function wordInputs(input: InputTypes, shop: AppContext, text: string) {
  const missing = t('Enter a label for the link.')
  const label = input.text(t('Button label'), { name: 'buttonLabel', lengthMax: lengthsMax.label, missing })
  const href = hrefInput(input, shop, t('Button link'), 'buttonHref').default('/products')
  return {
    text: input.richText(t('Text'), text, { lengthMax: lengthsMax.html }),
    button: input.group({ label, href }).optional(),
  }
}

function ownInputs(input: InputTypes, shop: AppContext, section: Section): Inputs {
  const sides = (label: string, other: Choice) => input.select(label, [['start', t('Left')], other])
  if (section.type === 'collection') {
    const choices = listCollections(shop, section.collection === null ? [] : [section.collection])
    return {
      collection: input
        .select(t('Collection'), [['', t('Newest products')], ...choices], { marker: '' })
        .optional(),
      limit: input.integer(t('Number of products'), 1, sectionItemsMax),
    }
  }
  if (section.type === 'collection-list') {
    const choices: Choice[] = [['', t('None')], ...listCollections(shop, section.collections)]
    const collections = listInput({
      legend: t('Collections. Without a choice, it shows the first {count}.', { count: sectionItemsMax }),
      control: (name, value) => select(name, t('Collection'), choices, value),
      parse: (text) =>
        choices.find(([handle]) => handle === text)?.[0] ?? new Invalid(t('Choose an option.')),
    })
    return { collections }
  }
  if (section.type === 'products') {
    const label = t('Product title or link')
    const products = listInput({
      legend: t('Products'),
      control: (name, value) =>
        inputTag({
          name,
          value,
          'aria-label': label,
          placeholder: label,
          list: 'found-products',
          maxlength: 200,
          autocomplete: 'off',
        }),
      parse: (text) => findProduct(shop, text, section.products),
    })
    return { products }
  }
  const words = wordInputs(input, shop, section.text)
  const align = sides(t('Alignment'), ['center', t('Center')])
  if (section.type === 'text') return { ...words, align }
  const image = coverInput(input, shop)
  if (section.type === 'banner') return { ...words, image, align }
  return { ...words, image, imagePosition: sides(t('Image position'), ['end', t('Right')]) }
}

/** Returns the inputs that edit a section. */
export function sectionInputs(input: InputTypes, shop: AppContext, section: Section): Inputs {
  return {
    heading: input.text(t('Heading'), { lengthMax: lengthsMax.title }).default(''),
    ...ownInputs(input, shop, section),
  }
}
