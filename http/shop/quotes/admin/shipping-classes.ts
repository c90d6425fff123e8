/** The form of a shipping class, and what the shipping pages say about classes. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { readForm } from '#http/core/routes/page.ts'
import {
  type Cells,
  introText,
  itemList,
  paragraph,
  table,
  textLink,
  warningNotice,
} from '#http/core/ui/components.ts'
import { slugify } from '#http/core/ui/format.ts'
import { Editor } from '#http/core/ui/forms/editor.ts'
import { anchoredSection, section, type Content } from '#http/core/ui/forms/fields.ts'
import { formatMoney } from '#http/core/ui/forms/numbers.ts'
import { msg, t, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { quoteHooks } from '#http/shop/quotes/hooks.ts'
import {
  shippingClassesMax,
  shippingClassNameLengthMax,
  type Route,
  type ShippingClass,
  type ShippingClasses,
} from '#node/shop/quotes/shipping-classes.ts'
import type { ShippingRate } from '#node/shop/quotes/shipping.ts'
import { conflict, notFound, SoukError, requireFound } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { listLegs, listLostMethods, routesInput } from './class-routes.ts'
import { sampleInput, withLiveSample } from './class-sample.ts'
import { countryPickerScript } from './country-picker.ts'
import { describeCountries } from './places.ts'

const addPath = '/admin/shipping-classes/new'
const toEditPath = (id: string): string => `/admin/shipping-classes/edit/${id}`
const toSamplePath = (id: string | undefined): string => `${id ? toEditPath(id) : addPath}/sample`
/** How many of a class's products its form names. */
const productsNamedMax = 5
/** The value of the sample cart, in whole units of the shop's currency. */
const sampleValue = 50

/** Returns the revision of the form. It shows the rates too, so a change of those is a conflict as well. */
function getRevision({ node }: AppContext): number {
  return Math.max(node.shippingClasses.read().revision, node.quotes.settings().revision)
}

function toLoaded(shop: AppContext, stored?: ShippingClass) {
  const { id, name = '', routes = [] } = stored ?? {}
  const sample = { value: sampleValue * 10 ** shop.node.currency.get().digits, weightGrams: 1_000 }
  const value = {
    id,
    name,
    routes: { routes, reserved: shop.node.shippingClasses.all.reservedMethods },
    sample,
  }
  return { value, revision: getRevision(shop) }
}

function load({ shop, context }: AdminVisit) {
  const stored = shop.node.shippingClasses.all.classes.find(({ id }) => id === context.req.param('id'))
  return stored === undefined ? null : toLoaded(shop, stored)
}

/** Returns an unused id that resembles a name. */
function createId({ i18n }: AppContext, name: string, classes: readonly ShippingClass[]): string {
  const slug =
    slugify(name, i18n.locale)
      .match(/[a-z0-9]+/g)
      ?.join('-')
      .slice(0, 50) ?? 'class'
  let id = slug
  for (let count = 2; classes.some((other) => other.id === id); count += 1) id = `${slug}-${count}`
  return id
}

/**
 * Replaces the classes, if nothing has changed since the form's `revision`.
 * @throws like `ShippingClassService.write`
 */
async function store(shop: AppContext, value: ShippingClasses, revision: number): Promise<void> {
  const { shippingClasses } = shop.node
  if (revision !== getRevision(shop))
    throw new SoukError('precondition-failed', t('this class was already changed or deleted'))
  await shippingClasses.write(value, shippingClasses.read().revision)
}

const hasRoute = (classes: readonly ShippingClass[], name: string): boolean =>
  classes.some(({ routes }) => routes.some(({ method }) => method === name))

function productsHtml({ node }: AppContext, id: string | undefined): Html {
  const products = id === undefined ? [] : node.shippingClasses.listProducts(id, productsNamedMax + 1)
  const links = products
    .slice(0, productsNamedMax)
    .map(({ handle, title }) => textLink(`/admin/products/${encodeURIComponent(handle)}`, title))
  const how = tLink(
    'Choose the class in a product’s form, or set it for many products in <a>the product list</a>.',
    '/admin/products',
  )
  return section(t('Products'), [
    links.length === 0
      ? paragraph(t('No product has this class yet.'))
      : itemList(products.length > links.length ? [...links, '…'] : links),
    paragraph(how),
  ])
}

const editor = new Editor({
  route: {
    path: toEditPath(':id'),
    addPath,
    listPath: '/admin/shipping',
    donePath: '/admin/shipping?done=classes',
  },
  noun: msg('shipping class'),
  load,
  initial: ({ shop }) => toLoaded(shop),
  inputs: (input, { shop, stored }) => {
    const legs = listLegs(shop, stored?.value.routes.routes ?? [])
    const routes = routesInput(input, shop, legs)
    const action = toSamplePath(stored?.value.id)
    return {
      name: input.text(t('Name'), {
        lengthMax: shippingClassNameLengthMax,
        missing: t('Enter a name.'),
        hint: t('Shoppers see it beside the surcharge, such as Bulky or Dangerous goods.'),
      }),
      routes,
      sample: sampleInput(input, shop, { legs, routes, action }),
    }
  },
  async save({ name, routes: { routes, reserved } }, { shop, stored, revision }) {
    const { classes: before, reservedMethods } = shop.node.shippingClasses.all
    const others = before.filter(({ id }) => id !== stored?.value.id)
    if (others.length >= shippingClassesMax)
      throw conflict(t('A shop can have at most {count} shipping classes.', { count: shippingClassesMax }))
    if (others.some((other) => other.name.toLowerCase() === name.toLowerCase()))
      throw invalidField('name', 'another shipping class has this name')
    const saved = { id: stored?.value.id ?? createId(shop, name, before), name, routes }
    const classes =
      stored === null ? [...before, saved] : before.map((one) => (one.id === saved.id ? saved : one))
    const shown = new Set(listLegs(shop, stored?.value.routes.routes ?? []).map(({ method }) => method))
    const unshown = reservedMethods.filter((method) => !shown.has(method))
    await store(shop, { classes, reservedMethods: [...unshown, ...reserved] }, revision)
  },
  async remove({ shop, context }, revision) {
    const { classes: before, reservedMethods } = shop.node.shippingClasses.all
    const classes = before.filter(({ id }) => id !== context.req.param('id'))
    if (classes.length === before.length)
      throw notFound(t('there is no such {noun}', { noun: t('shipping class') }))
    await store(
      shop,
      { classes, reservedMethods: reservedMethods.filter((name) => hasRoute(classes, name)) },
      revision,
    )
  },
  layout: (fields, { shop, stored, isRejected }) => ({
    title: stored ? t('Edit shipping class') : t('Add shipping class'),
    listLabel: t('Shipping'),
    deleteWarning: msg(
      'No product may have the class. A method that only this class uses is then offered for all carts.',
    ),
    fields: [
      // Enter must save the form, and not calculate the sample.
      html`<button class="visually-hidden" tabindex="-1" aria-hidden="true">${t('Save')}</button>`,
      section(t('Shipping class'), fields.name),
      withLiveSample(toSamplePath(stored?.value.id), [
        section(
          t('Where it may travel'),
          fields.routes,
          shop.node.quotes.checkoutSettings.pricesIncludeTax
            ? t(
                'Only what you check is offered. A surcharge includes tax, is added once to an order, and stays if shipping is free.',
              )
            : t(
                'Only what you check is offered. A surcharge excludes tax, is added once to an order, and stays if shipping is free.',
              ),
        ),
        anchoredSection('sample', t('What a cart would pay for shipping'), fields.sample),
      ]),
      isRejected ? '' : productsHtml(shop, stored?.value.id),
    ],
    scripts: quoteHooks.list(shop).length > 0 ? [countryPickerScript] : [],
  }),
})

const writer = adminPage('settings:write')

/** The admin pages that add, edit and delete a shipping class. */
export const shippingClassPages = [
  ...editor.routes({ read: 'settings:read', write: 'settings:write' }),
  writer.post(`${toEditPath(':id')}/delete`, editor.remove),
  ...[addPath, toEditPath(':id')].map((path) =>
    writer.post(`${path}/sample`, async (visit) => {
      const stored =
        path === addPath
          ? null
          : requireFound(load(visit), t('there is no such {noun}', { noun: t('shipping class') }))
      return await editor.render({ ...visit, stored }, { typed: await readForm(visit.context), message: '' })
    }),
  ),
]

/** Returns, for each class with a route whose method no longer exists, the path of its form and a warning. */
export function listLostRoutes(shop: AppContext): { href: string; text: string }[] {
  return shop.node.shippingClasses.all.classes.flatMap((one) => {
    const methods = listLostMethods(shop, { classes: [one] }).join(', ')
    const text = t('The shipping class {name} has a route with a method that no longer exists: {methods}', {
      name: one.name,
      methods,
    })
    return methods === '' ? [] : { href: toEditPath(one.id), text }
  })
}

function describeRoute(shop: AppContext, { method, countries, surcharge }: Route): string {
  const where = describeCountries(countries, shop.node.quotes.checkoutSettings.country)
  return `${method} (${where})${surcharge === 0 ? '' : `: +${formatMoney(shop, surcharge)}`}`
}

/** Renders the classes for the list of shipping rates. A shop needs a rate before it can add a class. */
export function classesHtml(shop: AppContext): Content {
  const { classes, reservedMethods } = shop.node.shippingClasses.all
  const hasRates = shop.node.quotes.checkoutSettings.shippingRates.length > 0
  if (!hasRates && classes.length === 0) return ''
  const rows = classes.map(({ id, name, routes }): Cells => [
    textLink(toEditPath(id), name),
    routes.length === 0
      ? t('No delivery')
      : itemList(
          routes.map((route) => describeRoute(shop, route)),
          'plain-list',
        ),
  ])
  const canAdd = hasRates && classes.length < shippingClassesMax
  return html`<section class="box" id="classes">
    <header class="page-head">
      <h2>${t('Shipping classes')}</h2>
      ${canAdd && html`<a class="needs-write" href="${addPath}">${t('Add shipping class')}</a>`}
    </header>
    ${listLostRoutes(shop).map(({ href, text }) => warningNotice(textLink(href, text)))}
    ${
      rows.length === 0
        ? introText(
            t('For bulky or dangerous goods: limit their methods and countries, and add a surcharge.'),
          )
        : table('list classes', [t('Shipping class'), t('Where it may travel')], rows)
    }
    ${reservedMethods.length > 0 && introText(t('Only for carts with a class: {methods}', { methods: reservedMethods.join(', ') }))}
  </section>`
}

/** Renders what the form of a rate must say about classes: a new method or country has no routes. */
export function classesNotice({ node }: AppContext, rate: ShippingRate | undefined): Html | '' {
  const { classes } = node.shippingClasses.all
  if (classes.length === 0 || rate?.pickup !== undefined) return ''
  const text =
    rate && hasRoute(classes, rate.name)
      ? msg(
          'Items with a <a>shipping class</a> can’t use a new country until you add it to their class. If you rename the method, its classes lose it, and it is no longer reserved.',
        )
      : msg(
          'Items with a <a>shipping class</a> can’t use a new method or country until you add it to their class.',
        )
  return paragraph(tLink(text, '/admin/shipping#classes'), 'notice')
}
