/** The bulk actions that staff can choose, each with its inputs and the change that they describe. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { warningNotice } from '#http/core/ui/components.ts'
import {
  field,
  pair,
  type Choice,
  type Content,
  type Field,
  type FormValues,
} from '#http/core/ui/forms/fields.ts'
import { formatDecimal, getAmountFormat, readTypedAmount } from '#http/core/ui/forms/numbers.ts'
import { msg, t, tLink } from '#http/core/ui/i18n/admin.ts'
import { formatPrice } from '#http/core/ui/i18n/price.ts'
import { readDay } from '#http/core/values/dates.ts'
import { isRefusal } from '#http/core/values/numbers.ts'
import { readPercent } from '#http/core/values/rates.ts'
import { readSaleEnd, readSaleStart } from '#http/shop/catalog/admin/sale-end.ts'
import { listShippingClassChoices } from '#http/shop/catalog/admin/shipping-classes.ts'
import { splitLines } from '#node/shop/catalog/attributes.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { getEndingStep, type BulkChange } from './actions.ts'

/** The names of the inputs of all actions. */
export const inputNames = ['value', 'ending', 'firstDay', 'lastDay', 'attribute', 'values'] as const
/** What staff have typed, without the white space around it. */
export type Typed = Readonly<Record<(typeof inputNames)[number], string>>

/** An action in the bar below the product list. */
export type Action = {
  /** Marked with `msg`. */
  readonly label: string
  /** Returns false if the shop has nothing to choose from. */
  readonly isOffered?: (shop: AppContext) => boolean
  /** Renders the action's inputs. An action without inputs goes straight to its preview. */
  readonly inputs?: (shop: AppContext, typed: FormValues) => Content
  /** @throws `invalid-request` */
  readonly parse: (shop: AppContext, typed: Typed) => BulkChange
}

/** Renders the input `value`, which has the focus. */
function valueField(typed: FormValues, spec: Omit<Field, 'name'>): Content {
  return field({ typed }, { name: 'value', attributes: html`autofocus`, ...spec })
}

/** Returns the most used categories, vendors or tags. */
function listUsed({ node }: AppContext, facet: 'category' | 'vendor' | 'tag'): string[] {
  return node.search.facets({ sort: 'title', limit: 1 })[facet].map(({ name }) => name)
}

function tagAction(kind: 'tags-add' | 'tags-remove', label: string): Action {
  return {
    label,
    inputs: (shop, typed) =>
      valueField(typed, { label: t('Tags, separated by commas'), suggestions: listUsed(shop, 'tag') }),
    parse(_, { value }) {
      const tags = value.split(',').flatMap((tag) => tag.trim() || [])
      if (tags.length === 0) throw invalidRequest(t('enter at least one tag'))
      return { kind, tags }
    },
  }
}

function nameField(
  shop: AppContext,
  typed: FormValues,
  facet: 'category' | 'vendor',
  label: string,
): Content {
  const hint = t('Leave it empty to remove it.')
  return valueField(typed, {
    label,
    hint,
    lengthMax: 255,
    isOptional: true,
    suggestions: listUsed(shop, facet),
  })
}

function collectionAction(kind: 'collection-add' | 'collection-remove', label: string): Action {
  return {
    label,
    inputs({ node }, typed) {
      const chosen = node.collections.all.filter(({ filter }) => filter === null)
      const choices = chosen.map(({ handle, title }): Choice => [handle, title])
      const hint = t('A collection with a saved filter is not listed, because its filter decides.')
      if (choices.length > 0) return valueField(typed, { label: t('Collection'), choices, hint })
      return warningNotice(
        tLink('You have no collection of chosen products. <a>Create one</a> first.', '/admin/collections'),
      )
    },
    parse(_, { value }) {
      if (value === '') throw invalidRequest(t('choose a collection'))
      return { kind, collection: value }
    },
  }
}

function amountAction(kind: 'price-add' | 'price-set', label: string): Action {
  const isSigned = kind === 'price-add'
  return {
    label,
    inputs: (shop, typed) =>
      valueField(typed, {
        label: t('Amount in {currency}', { currency: getAmountFormat(shop).code }),
        lengthMax: 20,
        // A phone's keypad for decimals has no minus sign.
        ...(isSigned
          ? { hint: t('Begin with a minus sign to lower the prices.') }
          : { inputMode: 'decimal' }),
      }),
    parse(shop, { value }) {
      const amount = readTypedAmount(value, getAmountFormat(shop), { isSigned })
      if (typeof amount === 'string') throw invalidRequest(value === '' ? t('enter an amount') : amount)
      return { kind, amount }
    },
  }
}

const percentAction: Action = {
  label: msg('Adjust prices by percent'),
  inputs: (_, typed) =>
    valueField(typed, {
      label: t('Change in percent'),
      lengthMax: 20,
      hint: t('Begin with a minus sign to lower the prices.'),
    }),
  parse({ i18n }, { value }) {
    const read = readPercent({ text: value }, true)
    if (!isRefusal(read)) return { kind: 'price-percent', percent: Number(read.percent) }
    const example = formatDecimal('7.5', i18n.locale)
    throw invalidRequest(t('enter a percentage such as -10 or {example}', { example }))
  },
}

/** Returns the usual price endings in minor units, with their labels. */
function listEndings(shop: AppContext): Choice[] {
  const { digits, locale } = getAmountFormat(shop)
  const step = getEndingStep(digits)
  const endings = [99, 95, 90, 0].map((hundredths): Choice => {
    const ending = (hundredths * step) / 100
    const digitsShown = formatDecimal(formatPrice(step + ending, digits).slice(1), locale)
    return [String(ending), t('Round down to end in {ending}', { ending: digitsShown })]
  })
  return [['', t('No rounding')], ...endings]
}

const saleAction: Action = {
  label: msg('Start a sale by percent'),
  inputs(shop, typed) {
    const form = { typed, optional: t('(optional)') }
    return pair(
      valueField(typed, { label: t('Discount in percent'), lengthMax: 20, inputMode: 'decimal' }),
      field(
        { typed },
        { name: 'ending', label: t('Rounding'), choices: listEndings(shop), isOptional: true },
      ),
      field(form, { name: 'firstDay', type: 'date', label: t('First day'), isOptional: true }),
      field(form, { name: 'lastDay', type: 'date', label: t('Last day'), isOptional: true }),
    )
  },
  parse(shop, { value, firstDay, lastDay, ending }) {
    const read = readPercent({ text: value }, true)
    // Both 20 and -20 mean 20% off, but +20 asks for higher prices.
    const isDiscount = !isRefusal(read) && read.sign !== '+' && !/\.\d{3}/.test(read.percent)
    const percent = isDiscount ? Math.abs(Number(read.percent)) : 0
    if (percent === 0 || percent > 100) throw invalidRequest(t('enter a discount in percent, such as 20'))
    const start = firstDay === '' ? null : readSaleStart(shop, firstDay)
    if (start !== null && 'error' in start) throw invalidRequest(start.error)
    const end = readSaleEnd(shop, lastDay)
    if ('error' in end) throw invalidRequest(end.error)
    const rounding = ending !== '' && { priceEnding: Number(ending) }
    return { kind: 'sale-start', percent, ...start, ...(end.endsAt !== null && end), ...rounding }
  },
}

const attributeAction: Action = {
  label: msg('Set or remove an attribute'),
  inputs: (_, typed) => [
    field({ typed }, { name: 'attribute', label: t('Name'), attributes: html`autofocus` }),
    field(
      { typed },
      {
        name: 'values',
        label: t('Values, one per line'),
        hint: t('Leave it empty to remove it.'),
        rows: 3,
        isOptional: true,
      },
    ),
  ],
  parse(_, { attribute, values }) {
    if (attribute === '') throw invalidRequest(t('enter the name of the attribute'))
    return { kind: 'attribute', name: attribute, values: splitLines(values) }
  },
}

const releaseAction: Action = {
  label: msg('Set release date'),
  inputs: (_, typed) =>
    valueField(typed, {
      label: t('Release date'),
      type: 'date',
      isOptional: true,
      hint: t('Until that day, all variants are sold as pre-orders. Leave it empty to remove the date.'),
    }),
  parse(_, { value }) {
    const releaseDate = readDay(value)
    if (value !== '' && releaseDate === null) throw invalidRequest(t('Enter a date, such as 2027-01-31.'))
    return { kind: 'release-date', releaseDate }
  },
}

const shippingClassAction: Action = {
  label: msg('Set shipping class'),
  isOffered: (shop) => listShippingClassChoices(shop).length > 0,
  inputs(shop, typed) {
    const choices: Choice[] = [...listShippingClassChoices(shop), ['', t('shipping class|None')]]
    return valueField(typed, { label: t('Shipping class'), choices, isOptional: true })
  },
  parse: (_, { value }) => ({ kind: 'shipping-class', shippingClass: value || null }),
}

const taxClassAction: Action = {
  label: msg('Set tax class'),
  isOffered: ({ node }) => node.quotes.taxClasses().length > 0,
  inputs({ node }, typed) {
    const choices = ['', ...node.quotes.taxClasses()].map((name): Choice => [name, name || t('Standard')])
    return valueField(typed, { label: t('Tax class'), choices, isOptional: true })
  },
  parse: (_, { value }) => ({ kind: 'tax-class', taxClass: value || null }),
}

function fixedAction(label: string, change: BulkChange): Action {
  return { label, parse: () => change }
}

/** The menus of the bar, each with its `msg` label, and its actions by the value of the form's `action`. */
export const menus: readonly (readonly [label: string, actions: Readonly<Record<string, Action>>])[] = [
  [
    msg('Status'),
    {
      active: fixedAction(msg('Publish'), { kind: 'status', status: 'active' }),
      draft: fixedAction(msg('Set as draft'), { kind: 'status', status: 'draft' }),
      archived: fixedAction(msg('Archive'), { kind: 'status', status: 'archived' }),
      'release-date': releaseAction,
    },
  ],
  [
    msg('Organize'),
    {
      'tags-add': tagAction('tags-add', msg('Add tags')),
      'tags-remove': tagAction('tags-remove', msg('Remove tags')),
      category: {
        label: msg('Set category'),
        inputs: (shop, typed) => nameField(shop, typed, 'category', t('Category')),
        parse: (_, { value }) => ({ kind: 'category', category: value }),
      },
      vendor: {
        label: msg('Set vendor'),
        inputs: (shop, typed) => nameField(shop, typed, 'vendor', t('Vendor')),
        parse: (_, { value }) => ({ kind: 'vendor', vendor: value }),
      },
      'collection-add': collectionAction('collection-add', msg('Add to a collection')),
      'collection-remove': collectionAction('collection-remove', msg('Remove from a collection')),
      attribute: attributeAction,
    },
  ],
  [
    msg('Prices'),
    {
      'price-percent': percentAction,
      'price-add': amountAction('price-add', msg('Adjust prices by amount')),
      'price-set': amountAction('price-set', msg('Set prices')),
      'sale-start': saleAction,
      'sale-end': fixedAction(msg('End the sale'), { kind: 'sale-end' }),
      'sale-cancel': fixedAction(msg('Cancel the scheduled sale'), { kind: 'sale-cancel' }),
    },
  ],
  [
    msg('Shipping and tax'),
    {
      'shipping-class': shippingClassAction,
      'tax-class': taxClassAction,
      taxable: fixedAction(msg('Charge tax'), { kind: 'taxable', taxable: true }),
      untaxed: fixedAction(msg('Charge no tax'), { kind: 'taxable', taxable: false }),
    },
  ],
]

/** The actions of all menus, and `delete`, which has a button of its own. */
export const actions: ReadonlyMap<string, Action> = new Map([
  ...menus.flatMap(([, own]) => Object.entries(own)),
  ['delete', fixedAction(msg('Delete products'), { kind: 'delete' })],
])
