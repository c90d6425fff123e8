import type { Context } from 'hono'
import { html, raw } from 'hono/html'
import { SoukError, isSoukError } from '../../../../node/util/errors.ts'
import { hasPermission } from '../../../core/auth/roles.ts'
import type { AppContext } from '../../../core/context.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { readMultipart, seeOther } from '../../../core/routes/page.ts'
import { problemKinds } from '../../../core/routes/problems.ts'
import { notice } from '../../../core/ui/admin-components.ts'
import { alert, hidden } from '../../../core/ui/components.ts'
import type { FormValues } from '../../../core/ui/forms/fields.ts'
import { getBuiltInMessages, type MessageKey } from '../../../core/ui/i18n/messages.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { settingsHead } from '../../../core/ui/layouts/settings-head.ts'
import {
  brandSetting,
  brandFormSizeBytesMax,
  resolveBrand,
  logoExtensions,
  logoSizeBytesMax,
  logoTypes,
  themeSetting,
  checkBrand,
  type Brand,
  type ResolvedBrand,
} from '../../../core/ui/theme/brand.ts'
import { isCatalogText, pickRestricted, writeBrand } from '../permissions.ts'

const languages = ['en', 'en-GB', 'de', 'de-AT', 'de-CH', 'fr', 'it', 'es', 'nl', 'pl', 'sv', 'da'] as const
type TextGroup = MessageKey extends `${infer Prefix}.${string}` ? Prefix : never
/** The form heading for each group of editable storefront texts. A group is the prefix of its texts' keys. */
const textGroupTitles: { readonly [group in TextGroup]: string } = {
  frame: 'Header and footer',
  problem: 'Error pages',
  cart: 'Cart',
  totals: 'Totals',
  checkout: 'Checkout',
  shipping: 'Shipping methods',
  discount: 'Discount codes',
  address: 'Addresses',
  order: 'Order page',
  pay: 'Payment',
  orders: 'Order list',
  find: 'Order lookup',
  withdraw: 'Withdrawal function',
  legal: 'Titles of new legal pages',
  entry: 'Login and registration',
  forgot: 'Password reset',
  account: 'Account',
  catalog: 'Products and search',
  suggestions: 'Search suggestions',
  product: 'Product page',
  mail: 'Emails',
  sheet: 'Packing slips and invoices',
  shipment: 'Shipping',
}

/** Returns the brand without the merchant's overrides: the theme on top of the defaults. */
function inheritedBrand({ node }: AppContext): ResolvedBrand {
  return resolveBrand(node.settings.read(themeSetting).value, {})
}

function linksText(footer: Brand['footer']): string {
  return footer?.links.map(({ label, href }) => `${label} ${href}`).join('\n') ?? ''
}

function brandToFormValues(shop: AppContext, revision: number, own: Brand): FormValues {
  const { name, locale, accent, paper, description = '', footer } = resolveBrand(inheritedBrand(shop), own)
  const texts = Object.entries(own.texts ?? {}).map(([key, text]) => [`texts.${key}`, text])
  const fields = { name, locale, accent, paper, description, footer: footer?.text ?? '' }
  return { revision: String(revision), ...fields, links: linksText(footer), ...Object.fromEntries(texts) }
}

function textFields(typed: FormValues, builtIn: FormValues, isLimited: boolean): (Html | '')[] {
  const editable = Object.keys(builtIn).filter((name) => !isLimited || isCatalogText(name))
  return Object.entries(textGroupTitles).map(([group, title]) => {
    const names = editable.filter((name) => name.startsWith(`${group}.`))
    if (names.length === 0) return ''
    const isChanged = names.some((name) => (typed[`texts.${name}`] ?? '') !== '')
    return html`<details ${isChanged ? raw('open') : ''}>
      <summary>${title}</summary>
      ${names.map(
        (name) =>
          html`<label
            >${builtIn[name]}
            <input name="texts.${name}" value="${typed[`texts.${name}`] ?? ''}" maxlength="2000" />
          </label>`,
      )}
    </details>`
  })
}

/** The logos of a brand: the label of each, and the name of the checkbox that removes it. */
const logoInputs = {
  logo: { label: 'Logo', removal: 'noLogo' },
  darkLogo: { label: 'Logo for dark mode', removal: 'noDarkLogo' },
} as const
type LogoName = keyof typeof logoInputs

/** Renders a logo's input, and how the header looks in that mode. Only a logo that was uploaded here can be removed. */
function logoField({ node, branding, assets }: AppContext, name: LogoName, hint: string): Html {
  const { label, removal } = logoInputs[name]
  const mode = name === 'logo' ? 'light' : 'dark'
  const url = (mode === 'dark' ? assets.darkLogoUrl() : null) ?? assets.logoUrl()
  const preview = html`<p class="logo-preview ${mode}">
    <img src="${url}" alt="Your logo in ${mode} mode" />
  </p>`
  const remove = html`<label>
    <input type="checkbox" name="${removal}" value="true" /> Remove ${label.toLowerCase()}
  </label>`
  return html`<div>
    <label
      >${label} <input type="file" name="${name}" accept="${logoTypes.join(',')}" />
      <small>${hint}</small>
    </label>
    ${branding.brand.logo === undefined ? '' : preview}
    ${node.settings.read(brandSetting).value[name] === undefined ? '' : remove}
  </div>`
}

function logoFields(shop: AppContext): Html {
  return html`<div class="grid">
    ${logoField(shop, 'logo', `SVG, PNG, WebP or JPEG up to ${logoSizeBytesMax / 1024} kB. Shown instead of the shop name.`)}
    ${logoField(shop, 'darkLogo', 'Optional. Without it, your logo keeps its light background.')}
  </div>`
}

function brandView({ shop, staff }: AdminVisit, typed: FormValues, message: Html | string | null): View {
  const isLimited = hasPermission(staff, 'catalog:write') && !hasPermission(staff, 'settings:write')
  const restricted = (inputs: Html): Html | '' => (isLimited ? '' : inputs)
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
  const body = html`${settingsHead(shop, '/admin/shop')} ${message}
    ${isLimited ? html`<p>Only an operator can change the name, language, logo, footer and other texts, because orders, emails and invoices show them.</p>` : ''}
    <form class="brand-form" method="post" action="/admin/shop" enctype="multipart/form-data">
      ${hidden({ revision: typed['revision'] ?? '0' })}
      <fieldset>
        <legend><h2>General</h2></legend>
        ${restricted(field('name', 'Name', 'required maxlength="60"'))}
        ${field('description', 'Description', 'maxlength="300"', 'One or two sentences, shown in search engine results.')}
        ${restricted(field('locale', 'Language', 'required maxlength="35" list="languages"', 'Also sets the format of prices and dates, for example en-US or de-AT.'))}
        <datalist id="languages">
          ${languages.map((language) => html`<option value="${language}"></option>`)}
        </datalist>
      </fieldset>
      <fieldset>
        <legend><h2>Logo and colors</h2></legend>
        ${restricted(logoFields(shop))}
        <div class="grid">
          ${field('accent', 'Buttons and links', 'type="color"')}
          ${field('paper', 'Background', 'type="color"')}
        </div>
        <small>Colors are adjusted where needed to keep text readable.</small>
      </fieldset>
      ${restricted(
        html`<fieldset>
          <legend><h2>Footer</h2></legend>
          ${area('footer', 'Text', 'Your business name and address. Also shown on packing slips.')}
          ${area('links', 'Links', 'One per line, label first: Contact us mailto:shop@example.org. Pages are linked automatically.')}
        </fieldset>`,
      )}
      <fieldset>
        <legend><h2>Storefront text</h2></legend>
        <p>
          Override any text, or leave a field empty to keep the default. Placeholders in {braces} are filled
          in automatically.
        </p>
        ${textFields(typed, getBuiltInMessages(inheritedBrand(shop).locale), isLimited)}
      </fieldset>
      <div class="toolbar"><button>Save</button> <a href="/">View shop</a></div>
    </form>`
  return { title: 'Settings', body }
}

async function readBrandForm(context: Context): Promise<{ typed: FormValues; form: FormData }> {
  const form = await readMultipart(context)
  const texts = [...form].filter((entry): entry is [string, string] => typeof entry[1] === 'string')
  const typed = Object.fromEntries(texts.map(([name, text]) => [name, text.replaceAll('\r\n', '\n').trim()]))
  return { typed, form }
}

async function resolveLogo(form: FormData, name: LogoName, before: Brand): Promise<object | undefined> {
  const { label, removal } = logoInputs[name]
  const file = form.get(name)
  if (!(file instanceof File) || file.size === 0)
    return form.get(removal) === 'true' ? undefined : before[name]
  if (file.size > logoSizeBytesMax)
    throw new SoukError(
      'too-large',
      `the ${label.toLowerCase()} is larger than ${logoSizeBytesMax / 1024} kB`,
    )
  if (!Object.hasOwn(logoExtensions, file.type))
    throw new SoukError(
      'invalid-request',
      `the ${label.toLowerCase()} must be an SVG, PNG, WebP or JPEG file`,
    )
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

/** Converts the form to brand overrides. Values equal to the theme's are omitted, so that they follow the theme. */
async function formToBrand(shop: AppContext, typed: FormValues, form: FormData): Promise<Brand> {
  const before = shop.node.settings.read(brandSetting).value
  const base = inheritedBrand(shop)
  const fields = (['name', 'description', 'locale', 'accent', 'paper'] as const).flatMap((name) => {
    const value = typed[name] ?? ''
    return value === '' || value === base[name] ? [] : [[name, value] as const]
  })
  const texts = Object.entries(typed).flatMap(([name, text]) =>
    name.startsWith('texts.') && text !== '' ? [[name.slice('texts.'.length), text] as const] : [],
  )
  const { footer: text = '', links = '' } = typed
  const isOwnFooter =
    'footer' in typed && (text !== (base.footer?.text ?? '') || links !== linksText(base.footer))
  return checkBrand({
    ...Object.fromEntries(fields),
    logo: await resolveLogo(form, 'logo', before),
    darkLogo: await resolveLogo(form, 'darkLogo', before),
    ...(isOwnFooter ? { footer: { text, links: parseLinks(links) } } : {}),
    ...(texts.length === 0 ? {} : { texts: Object.fromEntries(texts) }),
  })
}

/**
 * Re-renders the form with its input and the error. If someone else saved the brand meanwhile, the form gets the current
 * revision, so that saving again overwrites that person's edit.
 */
function saveErrorView(visit: AdminVisit, typed: FormValues, error: SoukError): View {
  const { revision } = visit.shop.node.settings.read(brandSetting)
  const isConflict = error.code === 'precondition-failed'
  const message = isConflict
    ? html`Not saved. Someone else changed these settings while you were editing.
        <a href="/admin/shop" target="_blank">View their changes</a>, or save again to overwrite them.`
    : `Not saved: ${error.message.replace(/^shop: /, '')}.`
  const next = isConflict ? { ...typed, revision: String(revision) } : typed
  return { ...brandView(visit, next, alert(message)), status: problemKinds[error.code].status }
}

async function save(visit: AdminVisit): Promise<View | Response> {
  const { shop, context, staff } = visit
  const { settings } = shop.node
  const { typed, form } = await readBrandForm(context)
  try {
    const edited = await formToBrand(shop, typed, form)
    // The form of the role `catalog` lacks the other inputs.
    const kept = pickRestricted(settings.read(brandSetting).value)
    const brand = hasPermission(staff, 'settings:write')
      ? edited
      : { ...kept, ...edited, texts: { ...kept.texts, ...edited.texts } }
    await writeBrand(settings, staff, brand, Number(typed['revision']))
    return seeOther(shop, '/admin/shop?saved=true')
  } catch (error) {
    if (!isSoukError(error) || error.code === 'internal') throw error
    return saveErrorView(visit, typed, error)
  }
}

/** The admin page that edits the branding. */
export const brandPages = [
  adminPage('catalog:read').get('/admin/shop', (visit) => {
    const { shop, context } = visit
    const { value, revision } = shop.node.settings.read(brandSetting)
    const message = context.req.query('saved') === 'true' ? notice('Settings saved.') : null
    return brandView(visit, brandToFormValues(shop, revision, value), message)
  }),
  adminPage('catalog:write').post('/admin/shop', { uploadSizeBytesMax: brandFormSizeBytesMax }, save),
]
