/** The form of the home page. */

import { html } from 'hono/html'
import {
  bodySchemas,
  featuredCollectionsMax,
  lengthsMax,
  type HomePage,
  getRevision,
} from '../../../../node/shop/collections/collection.ts'
import type { AppContext } from '../../../core/context.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { check } from '../../../core/routes/input.ts'
import { seeOther } from '../../../core/routes/page.ts'
import { hidden } from '../../../core/ui/components.ts'
import { collectionPath } from '../../../core/ui/format.ts'
import { field, type FormValues, section, type Choice } from '../../../core/ui/forms/fields.ts'
import { doneNotice } from '../../../core/ui/forms/form-page.ts'
import { createForm, selectField, submit, type SettingsForm } from '../../../core/ui/forms/settings-form.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { settingsHead } from '../../../core/ui/layouts/settings-head.ts'
import { plainTextToHtml } from '../../../core/ui/markdown.ts'
import { imageFormLimits } from '../../images/uploads.ts'
import { addPath, richTextField, staleAlert, toView } from './components.ts'
import { coverFields, readCover, readCoverForm, toCoverValues } from './cover.ts'

const path = '/admin/home'
const slots = Array.from({ length: featuredCollectionsMax }, (_, index) => `collection${index + 1}`)
const inputs: FormValues = {
  heading: 'heading',
  text: 'text',
  'image.src': 'image',
  'image.alt': 'imageAlt',
  'button.label': 'buttonLabel',
  'button.href': 'buttonHref',
}

function toFormValues(home: HomePage): FormValues {
  const { heading, text, image, button, collections } = home
  return {
    revision: String(getRevision(home)),
    heading,
    text,
    buttonLabel: button?.label ?? '',
    buttonHref: button?.href ?? '',
    ...toCoverValues(image),
    ...Object.fromEntries(collections.map((handle, index) => [slots[index], handle])),
  }
}

function welcomeFields({ node, branding }: AppContext, form: SettingsForm): Html {
  const isOptional = true
  const links = ['/products', ...node.collections.published.map(collectionPath)]
  return html`${field(form, { name: 'heading', label: 'Heading', lengthMax: lengthsMax.title, isOptional, hint: `By default: ${branding.brand.name}` })}
    ${richTextField(form, 'text', 'Text')}
    <div class="pair">
      ${field(form, { name: 'buttonLabel', label: 'Button label', lengthMax: lengthsMax.label, isOptional })}
      ${field(form, { name: 'buttonHref', label: 'Button link', lengthMax: lengthsMax.href, isOptional, hint: 'By default, all products.', attributes: html`list="links"` })}
    </div>
    <datalist id="links">${links.map((link) => html`<option value="${link}"></option>`)}</datalist>
    ${coverFields(form)}`
}

function collectionFields({ node }: AppContext, form: SettingsForm): Html {
  const { all } = node.collections
  if (all.length === 0) return html`<p>No collections yet. <a href="${addPath}">Add a collection</a>.</p>`
  const choices = all.map(({ handle, title, published }): Choice => [
    handle,
    published ? title : `${title} (unpublished)`,
  ])
  const select = (name: string, index: number): Html =>
    selectField(form, { name, label: `Collection ${index + 1}`, isOptional: true }, [
      ['', 'None'],
      ...choices,
    ])
  const shown = slots.filter((name, index) => index < all.length || (form.typed[name] ?? '') !== '')
  return html`<div class="pair">${shown.map(select)}</div>`
}

function formView(shop: AppContext, form: SettingsForm): View {
  const intro =
    'Each is shown with its first products. If you choose none, the home page shows your newest products.'
  const body = html`${settingsHead(shop, path)} ${form.message}
    <form class="settings-form" method="post" action="${path}" enctype="multipart/form-data">
      ${hidden({ revision: form.typed['revision'] })} ${section('Welcome', welcomeFields(shop, form))}
      ${section('Featured collections', collectionFields(shop, form), intro)}
      <div class="toolbar"><button>Save</button> <a href="/">View shop</a></div>
    </form>`
  return toView('Home page', body)
}

async function save(visit: AdminVisit): Promise<View | Response> {
  const { shop } = visit
  const reader = await readCoverForm(visit)
  const href = reader.text('buttonHref')
  const label = reader.text('buttonLabel', href === null ? undefined : 'Enter a label for the link.')
  const filled = slots.filter((name) => reader.text(name) !== null)
  const fields = {
    heading: reader.text('heading') ?? '',
    text: plainTextToHtml(reader.typed['text'] ?? ''),
    image: readCover(reader),
    button: label === null ? null : { label, href: href ?? '/products' },
    collections: filled.map((name) => reader.text(name)),
  }
  return await submit(reader, {
    save: async () => {
      await shop.node.collections.putHome(
        check(bodySchemas.home, fields, 'form'),
        Number(reader.typed['revision']),
      )
      return seeOther(shop, `${path}?done=saved`)
    },
    toInput: (at) => (at.startsWith('collections.') ? filled[Number(at.split('.')[1])] : inputs[at]),
    view: (form) => formView(shop, form),
    staleView: ({ typed }) => {
      const revision = String(getRevision(shop.node.collections.home))
      return formView(shop, createForm({ ...typed, revision }, staleAlert('the home page', path)))
    },
  })
}

/** The admin page that edits the home page. */
export const homePagePages = [
  adminPage('catalog:read').get(path, (visit) =>
    formView(
      visit.shop,
      createForm(toFormValues(visit.shop.node.collections.home), doneNotice(visit, 'Home page')),
    ),
  ),
  adminPage('catalog:write').post(path, imageFormLimits, save),
]
