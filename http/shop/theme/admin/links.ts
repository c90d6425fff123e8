/** The inputs for links: a single one, and a list with two levels. */

import { html } from 'hono/html'
import type { SharedContext } from '#http/core/context.ts'
import { collectionPath } from '#http/core/paths.ts'
import { fieldError, hasErrors, type FormState, type FormValues } from '#http/core/ui/forms/fields.ts'
import { Input, Invalid } from '#http/core/ui/forms/input.ts'
import type { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { contentPageHref } from '#http/shop/content/storefront.ts'
import { lengthsMax } from '#node/shop/theme/schema/content-fields.ts'
import { hrefSchema, type Link } from '#node/shop/theme/schema/sections.ts'
import { themeLimits } from '#node/shop/theme/schema/theme.ts'

const targetsId = 'link-targets'
/** How many empty rows a list of links offers for new entries. With JavaScript, staff can add more. */
const blankRows = 2

/** A page that a link can lead to. Its input shows `name` instead of `href`. */
type Target = { readonly href: string; readonly title: string; readonly name: string }

function listTargets({ node, i18n }: SharedContext): Target[] {
  const own = (href: string, title: string): Target => ({ href, title, name: title })
  const targets = [
    own('/', i18n.t('catalog.home')),
    own('/products', i18n.t('catalog.title')),
    own('/collections', i18n.t('catalog.collections')),
    ...node.collections.all.map(({ handle, title }) => ({
      href: collectionPath({ handle }),
      title,
      name: t('Collection: {title}', { title }),
    })),
    ...node.content.pagesWithDrafts.map((page) => ({
      href: contentPageHref(page),
      title: page.title,
      name: t('Page: {title}', { title: page.title }),
    })),
  ]
  // If several pages have the same name, append each page's path to its name.
  const byName = Map.groupBy(targets, ({ name }) => name)
  return targets.map((one) =>
    byName.get(one.name)!.length > 1 ? { ...one, name: `${one.name} (${one.href})` } : one,
  )
}

/**
 * Converts between a link's URL and the text in its input. A page of the shop is shown by name, such as
 * "Page: About". Any other URL is shown as it is.
 */
type LinkNames = { readonly toName: (href: string) => string; readonly toHref: (text: string) => string }

function createLinkNames(shop: SharedContext): LinkNames {
  const targets = listTargets(shop)
  return {
    toName: (href) => targets.find((target) => target.href === href)?.name ?? href,
    toHref: (text) => targets.find((target) => target.name === text)?.href ?? text,
  }
}

/** Renders the `<datalist>` of pages that the link inputs suggest. Include it once per form. */
export function linkTargets(shop: SharedContext): Html {
  const option = ({ href, title, name }: Target): Html =>
    html`<option value="${name}" data-href="${href}" data-title="${title}"></option>`
  return html`<datalist id="${targetsId}">${listTargets(shop).map(option)}</datalist>`
}

const describeBadHref = (): string =>
  t('Enter a path such as /collections/sale, or a URL that starts with https://.')

/** Returns the input of a link's target. */
export function hrefInput(
  input: InputTypes,
  shop: SharedContext,
  label: string,
  name: string,
): Input<string> {
  const { toName, toHref } = createLinkNames(shop)
  const options = { name, lengthMax: lengthsMax.href, placeholder: t('Choose a page, or enter a URL') }
  return input
    .text(label, { ...options, attributes: html`list="${targetsId}"` })
    .convert((text) => hrefSchema.safeParse(toHref(text)).data ?? new Invalid(describeBadHref()), toName)
}

/** Renders the buttons with which a script moves and removes a row. */
export function rowButtons(): Html {
  const button = (action: string, label: string, sign: string): Html =>
    html`<button type="button" class="link" data-row="${action}" aria-label="${label}" title="${label}">
      ${sign}
    </button>`
  const up = button('up', t('Move up'), '↑')
  const down = button('down', t('Move down'), '↓')
  const remove = button('remove', t('Remove'), '✕')
  return html`<span class="row-buttons"> ${up}${down}${remove} </span>`
}

/**
 * Renders rows that a script can add to, up to `lengthMax`. The names of their controls end in their index.
 */
export function rowList(rows: readonly Html[], lengthMax: number, addLabel: string): Html {
  return html`<ol class="rows plain-list" data-max="${lengthMax}">
      ${rows}
    </ol>
    <button type="button" class="secondary" data-row="add">${addLabel}</button>`
}

type Item = { label: string; href: string | null; links: Link[] }
type Tree = { readonly itemsMax: number; readonly sublabel: string; readonly hasTopLinks: boolean }

const countRows = (typed: FormValues, name: string): number =>
  Object.keys(typed).filter((key) => key.startsWith(`${name}.label.`)).length

function parseTree(
  typed: FormValues,
  name: string,
  { itemsMax, hasTopLinks }: Tree,
  { toHref }: LinkNames,
): Item[] | Invalid {
  const items: (Item & { index: number })[] = []
  const errors: { [name: string]: string } = {}
  const fail = (index: number, message: string): void => void (errors[`${name}.${index}`] ??= message)
  const count = countRows(typed, name)
  for (let index = 0; index < count; index += 1) {
    const [label = '', link = '', isSub] = ['label', 'href', 'sub'].map((key) =>
      typed[`${name}.${key}.${index}`]?.trim(),
    )
    const href = toHref(link)
    if (label === '' && href === '') continue
    if (label === '') fail(index, t('Enter a label for the link.'))
    if (label.length > lengthsMax.label)
      fail(index, t('Enter at most {max} characters.', { max: lengthsMax.label }))
    if ((href !== '' || isSub) && !hrefSchema.safeParse(href).success) fail(index, describeBadHref())
    const parent = isSub ? items.at(-1) : undefined
    if (isSub && parent === undefined) fail(index, t('The first row can’t belong to a row above it.'))
    if (!isSub && href !== '' && !hasTopLinks)
      fail(index, t('The title of a column has no link. Put the link in a row below it.'))
    const [length, max] = parent
      ? [parent.links.push({ label, href }), themeLimits.sublinks]
      : [items.push({ label, href: href || null, links: [], index }), itemsMax]
    if (length > max) fail(index, t('This level can have at most {max} rows.', { max }))
  }
  for (const { href, links, index } of items)
    if (href === null && links.length === 0) fail(index, t('Add a link, or rows that belong to this one.'))
  return hasErrors(errors)
    ? new Invalid(errors)
    : items.map(({ label, href, links }) => ({ label, href, links }))
}

function renderTree({ typed, errors = {} }: FormState, name: string, { itemsMax, sublabel }: Tree): Html {
  const rowsMax = itemsMax * (themeLimits.sublinks + 1)
  const row = (_: unknown, index: number): Html => {
    const error = errors[`${name}.${index}`]
    const errorId = `${name}-${index}-error`
    const control = (key: string, label: string, more: Html, placeholder = label): Html =>
      html`<input
        name="${name}.${key}.${index}"
        value="${typed[`${name}.${key}.${index}`]}"
        aria-label="${label}"
        placeholder="${placeholder}"
        autocomplete="off"
        ${more}
        ${error && html`aria-describedby="${errorId}"`}
      />`
    return html`<li>
      ${control('label', t('Label'), html`maxlength="${lengthsMax.label}"`)}
      ${control('href', t('Link'), html`list="${targetsId}"`, t('Choose a page, or enter a URL'))}
      <label
        ><input
          type="checkbox"
          value="on"
          name="${name}.sub.${index}"
          ${typed[`${name}.sub.${index}`] && 'checked'}
        />${sublabel}</label
      >
      ${rowButtons()} ${fieldError(errorId, error)}
    </li>`
  }
  const length = Math.min(countRows(typed, name) + blankRows, rowsMax)
  return rowList(Array.from({ length }, row), rowsMax, t('Add row'))
}

/**
 * Returns the form input for a menu with two levels, edited as a flat list of rows. A row whose checkbox is
 * checked is a child of the nearest unchecked row above it.
 */
export function treeInput(shop: SharedContext, tree: Tree): Input<Item[]> {
  const names = createLinkNames(shop)
  return new Input<Item[]>({
    parts: {},
    format: (items, name) => {
      const rows = items.flatMap(({ label, href, links }) => [
        { label, href: names.toName(href ?? ''), sub: '' },
        ...links.map((link) => ({ ...link, href: names.toName(link.href), sub: 'on' })),
      ])
      const entries = rows.flatMap((row, index) =>
        Object.entries(row).map(([key, text]) => [`${name}.${key}.${index}`, text]),
      )
      return Object.fromEntries(entries) as FormValues
    },
    parse: (typed, name) => parseTree(typed, name, tree, names),
    render: (form, name) => renderTree(form, name, tree),
  })
}
