import type { Context } from 'hono'
import { html, raw } from 'hono/html'
import { SoukError, isSoukError } from '../../node/util/errors.ts'
import type { AdminVisit } from './login.ts'
import { adminPage } from './login.ts'
import { problemKinds } from '../common/problems.ts'
import type { Html, View } from '../ui/layout.ts'
import type { Page } from '../ui/pages.ts'
import { readMultipart, seeOther } from '../ui/pages.ts'
import { alert, hidden } from '../ui/components.ts'
import type { AppContext } from '../context.ts'
import { getBuiltInMessages } from '../i18n/messages.ts'
import type { MessageKey } from '../i18n/messages.ts'
import {
  brandSetting,
  brandFormSizeBytesMax,
  resolveBrand,
  logoSizeBytesMax,
  logoTypes,
  themeSetting,
  checkBrand,
} from '../brand/brand.ts'
import type { Brand, ResolvedBrand } from '../brand/brand.ts'

type BrandFormValues = { readonly [name: string]: string }

const languages = ['en', 'en-GB', 'de', 'de-AT', 'de-CH', 'fr', 'it', 'es', 'nl', 'pl', 'sv', 'da'] as const
type TextGroup = MessageKey extends `${infer Beginning}.${string}` ? Beginning : never
/** The heading of each group of texts, by key prefix. */
const textGroupTitles: { readonly [subject in TextGroup]: string } = {
  frame: 'Around each page',
  problem: 'When something goes wrong',
  cart: 'Cart',
  checkout: 'Checkout',
  address: 'Addresses',
  order: 'Page of an order',
  pay: 'Payment',
  orders: 'List of orders',
  find: 'Finding an order again',
  entry: 'Logging on and registering',
  forgot: 'Forgotten passwords',
  account: 'Account',
  catalog: 'Products and search',
  suggestions: 'Suggestions while one types',
  product: 'Page of a product',
  sheet: 'Packing slips and invoices',
  shipment: 'Shipping',
}

/** Returns the brand without the merchant's overrides: the theme on top of the defaults. */
function inheritedBrand({ node }: AppContext): ResolvedBrand {
  return resolveBrand(node.settings.read(themeSetting).value, {})
}

function linksText({ links }: NonNullable<Brand['footer']>): string {
  return links.map(({ label, href }) => `${label} ${href}`).join('\n')
}

function brandToFormValues(shop: AppContext, revision: number, own: Brand): BrandFormValues {
  const {
    name,
    locale,
    accent,
    paper,
    description = '',
    footer = { links: [] },
  } = resolveBrand(inheritedBrand(shop), own)
  const texts = Object.entries(own.texts ?? {}).map(([text, value]) => [`texts.${text}`, value])
  const fields = {
    name,
    locale,
    accent,
    paper,
    description,
    footer: footer.text ?? '',
    links: linksText(footer),
  }
  return { revision: String(revision), ...fields, ...Object.fromEntries(texts) }
}

function textFields(typed: BrandFormValues, standard: { readonly [name: string]: string }): Html[] {
  return Object.entries(textGroupTitles).map(([subject, title]) => {
    const names = Object.keys(standard).filter((name) => name.startsWith(`${subject}.`))
    const isChanged = names.some((name) => (typed[`texts.${name}`] ?? '') !== '')
    return html`<details ${isChanged ? raw('open') : ''}>
      <summary>${title}</summary>
      ${names.map(
        (name) =>
          html`<label
            >${standard[name]}
            <input name="texts.${name}" value="${typed[`texts.${name}`] ?? ''}" maxlength="2000" />
          </label>`,
      )}
    </details>`
  })
}

function logoField(shop: AppContext): Html {
  const hasLogo = shop.branding.brand.logo !== undefined
  return html`<label
      >Logo <input type="file" name="logo" accept="${logoTypes.join(',')}" />
      <small
        >SVG, PNG, WebP or JPEG up to ${logoSizeBytesMax / 1024} kB. It stands in the place of the
        name.</small
      >
    </label>
    ${
      hasLogo
        ? html`<p class="logo-now"><img src="${shop.assets.logoUrl()}" alt="The logo now" height="40" /></p>
            <label><input type="checkbox" name="noLogo" value="true" /> Remove the logo</label>`
        : ''
    }`
}

function brandView(shop: AppContext, typed: BrandFormValues, message: Html | string | null = null): View {
  const field = (name: string, label: string, more: string, help = ''): Html =>
    html`<label
      >${label} <input name="${name}" value="${typed[name] ?? ''}" ${raw(more)} />
      ${help === '' ? '' : html`<small>${help}</small>`}
    </label>`
  const area = (name: string, label: string, help: string): Html =>
    html`<label
      >${label}
      <textarea name="${name}" rows="3">${`\n${typed[name] ?? ''}`}</textarea>
      <small>${help}</small>
    </label>`
  const body = html`<h1>Your shop</h1>
    ${message}
    <p>
      Elsewhere: <a href="/admin/pages">your own pages</a>, such as an imprint, and
      <a href="/admin/synonyms">synonyms for searches</a>.
    </p>
    <form class="brand-form" method="post" action="/admin/shop" enctype="multipart/form-data">
      ${hidden({ revision: typed['revision'] ?? '0' })}
      <fieldset>
        <legend><h2>Name and language</h2></legend>
        ${field('name', 'Name', 'required maxlength="60"')}
        ${field('description', 'In one or two sentences', 'maxlength="300"', 'Search engines show this under the name.')}
        ${field('locale', 'Language', 'required maxlength="35" list="languages"', 'Also says how money and dates are written: de-AT, en-GB.')}
        <datalist id="languages">
          ${languages.map((language) => html`<option value="${language}"></option>`)}
        </datalist>
      </fieldset>
      <fieldset>
        <legend><h2>Logo and colours</h2></legend>
        ${logoField(shop)}
        <div class="grid">
          ${field('accent', 'Buttons and links', 'type="color"')}
          ${field('paper', 'Background', 'type="color"')}
        </div>
        <small>Where a text could not be read on your colours, the shop uses the nearest shade.</small>
      </fieldset>
      <fieldset>
        <legend><h2>Footer</h2></legend>
        ${area('footer', 'Text', 'Your name and address. They also appear on invoices and packing slips.')}
        ${area('links', 'Links', 'One a line: Write to us mailto:shop@example.org. Your own pages are in the footer anyway.')}
      </fieldset>
      <fieldset>
        <legend><h2>Texts</h2></legend>
        <p>
          Say it in your own words. An empty field keeps the text above it. The shop fills in the names in
          {braces}.
        </p>
        ${textFields(typed, getBuiltInMessages(inheritedBrand(shop).locale))}
      </fieldset>
      <div class="toolbar"><button>Save</button> <a href="/">View the shop</a></div>
    </form>`
  return { title: 'Your shop', body }
}

async function readBrandForm(context: Context): Promise<{ typed: BrandFormValues; logo: File | null }> {
  const form = await readMultipart(context, brandFormSizeBytesMax)
  const logo = form.get('logo')
  const texts = [...form].filter((entry): entry is [string, string] => typeof entry[1] === 'string')
  const typed = Object.fromEntries(texts.map(([name, text]) => [name, text.replaceAll('\r\n', '\n').trim()]))
  return { typed, logo: logo instanceof File && logo.size > 0 ? logo : null }
}

async function resolveLogo(
  typed: BrandFormValues,
  file: File | null,
  before: Brand['logo'],
): Promise<object | undefined> {
  if (file === null) return typed['noLogo'] === 'true' ? undefined : before
  if (file.size > logoSizeBytesMax)
    throw new SoukError('too-large', `the logo has more than ${logoSizeBytesMax / 1024} kB`)
  return { type: file.type, base64: Buffer.from(await file.arrayBuffer()).toString('base64') }
}

/** Parses one link per line. The last word is the URL: `Write to us mailto:a@b.org`. */
function parseLinks(text: string): object[] {
  const lines = text.split('\n').filter((line) => line.trim() !== '')
  return lines.map((line) => {
    const [, label = '', href = line.trim()] = /^(.*)\s(\S+)$/.exec(line.trim()) ?? []
    return { label: label.trim(), href }
  })
}

/** Keeps only values that differ from the inherited brand, so later theme changes still apply to the others. */
async function formToBrand(shop: AppContext, typed: BrandFormValues, file: File | null): Promise<Brand> {
  const base = inheritedBrand(shop)
  const fields = (['name', 'description', 'locale', 'accent', 'paper'] as const).flatMap((name) => {
    const value = typed[name] ?? ''
    return value === '' || value === base[name] ? [] : [[name, value] as const]
  })
  const texts = Object.entries(typed).flatMap(([name, text]) =>
    name.startsWith('texts.') && text !== '' ? [[name.slice('texts.'.length), text] as const] : [],
  )
  const { footer: text = '', links = '' } = typed
  const isOwnFooter = text !== (base.footer?.text ?? '') || links !== linksText(base.footer ?? { links: [] })
  return checkBrand({
    ...Object.fromEntries(fields),
    logo: await resolveLogo(typed, file, shop.node.settings.read(brandSetting).value.logo),
    ...(isOwnFooter ? { footer: { text, links: parseLinks(links) } } : {}),
    ...(texts.length === 0 ? {} : { texts: Object.fromEntries(texts) }),
  })
}

/** Re-renders the form with its input. After a conflict it carries the current revision, so saving again overwrites. */
function saveErrorView(shop: AppContext, typed: BrandFormValues, error: SoukError): View {
  const { revision } = shop.node.settings.read(brandSetting)
  const isConflict = error.code === 'precondition-failed'
  const message = isConflict
    ? html`Somebody else has changed the shop meanwhile. Nothing was saved.
        <a href="/admin/shop" target="_blank">See what they saved</a>, or save again to replace it with yours.`
    : `Nothing was saved. ${error.message.replace(/^shop: /, '')}.`
  const next = isConflict ? { ...typed, revision: String(revision) } : typed
  return { ...brandView(shop, next, alert(message)), status: problemKinds[error.code].status }
}

async function save({ shop, context }: AdminVisit): Promise<View | Response> {
  const { typed, logo } = await readBrandForm(context)
  try {
    const brand = await formToBrand(shop, typed, logo)
    await shop.node.settings.write(brandSetting, brand, Number(typed['revision']))
    return seeOther(shop, '/admin/shop?saved=true')
  } catch (error) {
    if (!isSoukError(error) || error.code === 'internal') throw error
    return saveErrorView(shop, typed, error)
  }
}

/** The admin page that edits the branding. */
export const brandPages: readonly Page[] = [
  adminPage('catalog:read').get('/admin/shop', ({ shop, context }) => {
    const { value, revision } = shop.node.settings.read(brandSetting)
    const isSaved = context.req.query('saved') === 'true'
    const message = isSaved ? html`<p class="notice" role="status">Saved. Every page shows it now.</p>` : null
    return brandView(shop, brandToFormValues(shop, revision, value), message)
  }),
  adminPage('catalog:write').post('/admin/shop', save),
]
