import { isDeepStrictEqual } from 'node:util'
import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { defineAsset } from '#http/core/ui/assets/sources.ts'
import { hidden, notice, paragraph, textLink, warningNotice, submitButton } from '#http/core/ui/components.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { field, checkbox, section } from '#http/core/ui/forms/fields.ts'
import { Input } from '#http/core/ui/forms/input.ts'
import { InputTypes, type InputOptions } from '#http/core/ui/forms/inputs.ts'
import { requireSmall } from '#http/core/ui/forms/submission.ts'
import { linkTo, msg, t, tHtml, nameLanguage, tLink } from '#http/core/ui/i18n/admin.ts'
import { findLanguage, readLanguage } from '#http/core/ui/i18n/languages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { checkBrand } from '#http/core/ui/theme/checks.ts'
import { isLimited, pickRestricted, writeBrand } from '#http/shop/content/permissions.ts'
import {
  brandFormSizeBytesMax,
  defaultBrand,
  logoExtensions,
  logoFiles,
  type LogoField,
  logoTypes,
  type Brand,
} from '#node/shop/theme/schema/brand.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { findTypeMismatch } from '#util/image-types.ts'
import { localeInput } from './locale-input.ts'

/** The script that turns a chosen SVG logo into a PNG. */
export const logoScript = defineAsset('logo.js', import.meta.resolve('./logo.js'))

/**
 * Renders a warning if the storefront's language has no built-in translation, or if no native speaker has
 * reviewed the translation.
 */
function languageNotice({ branding }: AppContext): Html | '' {
  const { locale } = branding.brand
  const tag = findLanguage(locale)
  const language = nameLanguage(tag ?? locale)
  if (tag !== null && readLanguage(tag).isReviewed) return ''
  const values = { language, a: linkTo('/admin/texts') }
  const text =
    tag === null
      ? tHtml(
          'Souk does not speak {language}. Shoppers see English unless you <a>translate the texts</a>.',
          values,
        )
      : tHtml(
          'No native speaker has reviewed the {language} texts yet. <a>Read them</a>, above all the legal ones.',
          values,
        )
  return warningNotice(text)
}

/** The limits of the PNG that an SVG logo becomes. Its size in pixels gives 300 dpi on an invoice. */
const drawnLogoLimits = { width: 720, height: 240, sizeBytesMax: logoFiles.logo.sizeBytesMax }

const logoTexts = {
  logo: {
    label: msg('Logo'),
    hint: msg('SVG, PNG, WebP or JPEG up to {size} kB. An SVG becomes a PNG.'),
    preview: msg('Your logo in light mode'),
    remove: msg('Remove logo'),
    removal: 'noLogo',
  },
  darkLogo: {
    label: msg('Logo for dark mode'),
    hint: msg(
      'Used on a dark background, and in dark mode. Without it, your logo keeps its light background in dark mode.',
    ),
    preview: msg('Your logo in dark mode'),
    remove: msg('Remove logo for dark mode'),
    removal: 'noDarkLogo',
  },
  favicon: {
    label: msg('Favicon'),
    hint: msg('A square image for browser tabs, up to {size} kB. Without it, tabs show your shop’s initial.'),
    preview: msg('Your favicon'),
    remove: msg('Remove favicon'),
    removal: 'noFavicon',
  },
}

/**
 * Returns the upload input for a logo or favicon, with a preview on the header's light or dark background.
 */
function logoInput({ node, branding, assets }: AppContext, name: LogoField) {
  const texts = logoTexts[name]
  const { removal } = texts
  const { sizeBytesMax } = logoFiles[name]
  const label = t(texts.label)
  const hint =
    name === 'logo' && branding.brand.logo?.type === 'image/svg+xml'
      ? t('This logo is still an SVG, so invoices and emails lack it. Upload it again here.')
      : t(texts.hint, { size: sizeBytesMax / 1024 })
  const stored = node.themes.readBrand().value[name]
  const mode = name === 'darkLogo' ? 'dark' : 'light'
  const url =
    { logo: null, darkLogo: assets.darkLogoUrl(), favicon: assets.faviconUrl() }[name] ?? assets.logoUrl()
  const drawing = name !== 'favicon' && html`data-draw="${JSON.stringify({ ...drawnLogoLimits, mode })}"`
  const attributes = html`accept="${logoTypes.join()}" ${drawing}`
  return new Input<Brand['logo']>({
    format: () => ({}),
    upload: async (file) => {
      requireSmall(file, sizeBytesMax)
      if (!Object.hasOwn(logoExtensions, file.type))
        throw invalidRequest(t('choose an SVG, PNG, WebP or JPEG file'))
      const bytes = await file.bytes()
      const mismatch = findTypeMismatch(bytes, file)
      if (mismatch !== null) throw invalidRequest(mismatch)
      return {
        [`${name}Type`]: file.type,
        [`${name}Data`]: bytes.toBase64(),
      }
    },
    parse: (typed) => {
      const type = logoTypes.find((one) => one === typed[`${name}Type`])
      const base64 = typed[`${name}Data`]
      if (type && base64) return { type, base64 }
      return typed[removal] ? undefined : stored
    },
    render: (form) => {
      const preview =
        branding.brand[name === 'favicon' ? name : 'logo'] &&
        html`<p class="logo-preview ${mode}"><img src="${url}" alt="${t(texts.preview)}" /></p>`
      // Carry the uploaded file along in hidden inputs, so that staff needn't choose it again after an error
      // in another field.
      const names = form.errors?.[name] === undefined ? [`${name}Type`, `${name}Data`] : []
      const pendingFile = hidden(Object.fromEntries(names.map((one) => [one, form.typed[one]])))
      return html`<div>
        ${pendingFile}
        ${pendingFile.length > 0 && notice(t('The file that you chose is kept until you save.'))}
        ${field(form, { name, label, hint, type: 'file', isOptional: true, marker: '', attributes })}
        ${preview} ${stored && checkbox(form, removal, t(texts.remove))}
      </div>`
    },
  })
}

/** Parses one link per line. The last word is the URL: `Write to us mailto:a@b.org`. */
function parseLinks(text: string) {
  const lines = text.split('\n').filter((line) => line.trim() !== '')
  return lines.map((line) => {
    const [, label = '', href = line.trim()] = /^(.*)\s(\S+)$/.exec(line.trim()) ?? []
    return { label: label.trim(), href }
  })
}

const hints = {
  description: msg('One or two sentences, shown in search engine results.'),
  footer: msg('Your business name and address. Also shown on packing slips.'),
  links: msg(
    'One per line, label first: Contact us mailto:shop@example.org. Pages are linked automatically.',
  ),
}

function brandInputs(input: InputTypes, visit: AdminVisit) {
  const text = (label: string, options: InputOptions) =>
    input.text(label, { ...options, marker: '' }).default('')
  // Hide an input from a role that may not change it, but still parse it. If such a user submits a changed
  // value anyway, `writeBrand` rejects it with an error, which is better than ignoring it silently.
  const restrict = <Value>(one: Input<Value>) =>
    isLimited(visit.staff) ? one.with({ render: () => '' }) : one
  const footer = input.group({
    text: text(t('Text'), { name: 'footer', rows: 3, hint: t(hints.footer) }),
    links: text(t('Links'), { rows: 3, hint: t(hints.links) }).convert(parseLinks, (links) =>
      links.map(({ label, href }) => `${label} ${href}`).join('\n'),
    ),
  })
  return {
    name: restrict(text(t('Name'), { lengthMax: 60, attributes: html`required` })),
    description: text(t('Description'), { lengthMax: 300, hint: t(hints.description) }),
    locale: restrict(localeInput(input, visit.shop.branding.brand.locale)),
    logo: restrict(logoInput(visit.shop, 'logo')),
    darkLogo: restrict(logoInput(visit.shop, 'darkLogo')),
    favicon: restrict(logoInput(visit.shop, 'favicon')),
    footer: isLimited(visit.staff) ? restrict(footer.default(undefined)) : footer,
  }
}

/** Converts the form to a brand. Values that are empty, or equal to the defaults, are omitted. */
function toOverrides(values: object): Brand {
  const base: Readonly<Record<string, unknown>> = { ...defaultBrand, footer: { text: '', links: [] } }
  const own = Object.entries(values).filter(
    ([key, value]) => value !== '' && !isDeepStrictEqual(value, base[key]),
  )
  return checkBrand(Object.fromEntries(own))
}

/** The admin page that edits the branding. */
export const brandPages = editPages({
  route: {
    path: '/admin/shop',
    donePath: '/admin/shop?saved=true',
    read: 'catalog:read',
    write: 'catalog:write',
    limits: { uploadSizeBytesMax: brandFormSizeBytesMax },
  },
  noun: msg('settings'),
  load: ({ shop }) => {
    const { value, revision } = shop.node.themes.readBrand()
    return { value: { ...defaultBrand, ...value } as object, revision }
  },
  inputs: brandInputs,
  save: (values, submit) => {
    const { shop, staff, revision } = submit
    const stored = shop.node.themes.readBrand().value
    const { accent = '', paper = '', texts = {} } = stored
    const edited = toOverrides({ ...values, accent, paper, texts })
    const brand = isLimited(staff) ? { ...pickRestricted(stored), ...edited } : edited
    return writeBrand(submit, brand, revision)
  },
  layout: ({ name, description, locale, logo, darkLogo, favicon, footer }, visit) => {
    const limits = t(
      'Only an owner or a manager can change the name, language, logo, footer and other texts, because orders, emails and invoices show them.',
    )
    const textsHint = tLink(
      'To change the wording of buttons, messages and emails, go to <a>Storefront text</a>.',
      '/admin/texts',
    )
    return {
      formClass: 'brand-form',
      scripts: [logoScript],
      intro: isLimited(visit.staff) ? paragraph(limits) : '',
      fields: html`${section(t('General'), [name, description, locale, languageNotice(visit.shop)])}
        ${logo && section(t('Logo'), [html`<div class="grid">${logo} ${darkLogo}</div>`, favicon])}
        ${footer && section(t('Footer'), footer)}
        <p>
          ${textsHint} ${tLink('Colors, fonts and menus are part of the <a>theme</a>.', '/admin/theme')}
        </p>`,
      buttons: [submitButton(t('Save')), textLink(visit.shop.hosts.homeHref, t('View shop'))],
    }
  },
})
