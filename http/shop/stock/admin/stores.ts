/** The settings page on which staff add, rename and delete stores. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { readForm } from '#http/core/routes/page.ts'
import { headedView } from '#http/core/ui/admin-lists.ts'
import {
  hidden,
  introText,
  notice,
  paragraph,
  postForm,
  secondaryButton,
  submitButton,
  toolbar,
  valueButton,
  warningNotice,
} from '#http/core/ui/components.ts'
import { slugify } from '#http/core/ui/format.ts'
import {
  field,
  flagBox,
  inputTag,
  section,
  type Content,
  type FormValues,
} from '#http/core/ui/forms/fields.ts'
import { readTrimmed } from '#http/core/ui/forms/form-input.ts'
import { runAction } from '#http/core/ui/forms/submission.ts'
import { t, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { storeNameLengthMax, storesMax, type Store } from '#node/shop/stock/stores.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { readStore } from './stocks.ts'
import { taskHref } from './stocktaking/tasks.ts'

/** The path of the page. */
export const storesPath = '/admin/stores'

function storeForm({ id, name }: Store): Html {
  const label = t('Name of {name}', { name })
  const input = inputTag({
    name: 'name',
    value: name,
    required: true,
    maxlength: storeNameLengthMax,
    'aria-label': label,
  })
  const buttons = [
    secondaryButton(t('Rename')),
    valueButton('delete', 'true', t('Delete'), 'secondary outline'),
  ]
  return postForm(storesPath, [hidden({ id }), input, buttons], 'store needs-write')
}

function addSection(isFirst: boolean, typed: FormValues): Html {
  const hint = t('Shoppers see it on the pages of products.')
  const first = [
    warningNotice(
      t(
        'A new store has no units. Your main stock may still include the units that are in this store, for example if an import has added up all locations. Move those to the store, or they are sold twice.',
      ),
    ),
    flagBox('moves', t('Next, move the store’s units out of the main stock'), true),
  ]
  const name = field({ typed }, { name: 'name', label: t('Name'), lengthMax: storeNameLengthMax, hint })
  const form = postForm(
    storesPath,
    [name, isFirst ? first : '', toolbar(submitButton(t('Add store')))],
    'new-store needs-write',
  )
  return section(isFirst ? t('Add your first store') : t('Add a store'), form)
}

function storesView({ shop, context }: AdminVisit, message: Content = '', typed: FormValues = {}): View {
  const stores = shop.node.stock.listStores()
  const pickups = tLink(
    'To offer a pickup from a store, choose the store in a <a>shipping rate</a>.',
    '/admin/shipping',
  )
  return headedView(t('Stores'), [
    context.req.query('done') === 'saved' && notice(t('Saved.')),
    message,
    introText(
      t(
        'A store has a stock of its own, from which customers pick up their orders. Parcels always come from the main stock.',
      ),
    ),
    stores.length > 0 && html`<section class="box">${stores.map(storeForm)} ${paragraph(pickups)}</section>`,
    stores.length < storesMax && addSection(stores.length === 0, typed),
  ])
}

/** Returns an id for a new store that no other has. It stays when the store is renamed. */
function createId({ i18n }: AppContext, name: string, stores: readonly Store[]): string {
  const words = slugify(name, i18n.locale)
    .slice(0, storeNameLengthMax - 3)
    .match(/[a-z\d]+/g)
  const stem = words?.join('-') ?? 'store'
  let id = stem
  for (let number = 2; stores.some((store) => store.id === id); number += 1) id = `${stem}-${number}`
  return id
}

/** Returns the list after the change that a form asks for. Sending the form again changes nothing more. */
function changeStores(shop: AppContext, stores: readonly Store[], form: FormValues): readonly Store[] {
  if (form['delete']) return stores.filter(({ id }) => id !== form['id'])
  const name = readTrimmed(form, 'name')
  if (name === '' || name.length > storeNameLengthMax)
    throw invalidRequest(t('Enter a name of at most {count} characters.', { count: storeNameLengthMax }))
  const id = readStore(shop, form['id'])
  if (id !== undefined) return stores.map((store) => (store.id === id ? { id, name } : store))
  if (stores.some((store) => store.name === name)) return stores
  if (stores.length >= storesMax)
    throw invalidRequest(t('A shop can have at most {count} stores.', { count: storesMax }))
  return [...stores, { id: createId(shop, name, stores), name }]
}

async function save(visit: AdminVisit): Promise<View | Response> {
  const { shop, context } = visit
  const { settings, stock } = shop.node
  const form = await readForm(context)
  const write = async (): Promise<string> => {
    await settings.readModifyWrite(
      () => stock.readStores(),
      ({ value, revision }) => stock.setStores(changeStores(shop, value, form), revision),
    )
    const added = stock.listStores().find(({ name }) => name === readTrimmed(form, 'name'))
    return form['moves'] && added ? taskHref('move', added.id) : `${storesPath}?done=saved`
  }
  return await runAction(visit, write, (_visit, message) =>
    storesView(visit, message, form['id'] ? {} : form),
  )
}

/** The page of the stores, and the route of its forms. */
export const storePages = [
  adminPage('settings:read').get(storesPath, (visit) => storesView(visit)),
  adminPage('settings:write').post(storesPath, save),
]
