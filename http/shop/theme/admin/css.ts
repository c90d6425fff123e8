/** The form for `theme.css` and the font files. */

import { html } from 'hono/html'
import { hidden } from '#http/core/ui/components.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { checkbox, field, section } from '#http/core/ui/forms/fields.ts'
import { Input } from '#http/core/ui/forms/input.ts'
import { requireSmall } from '#http/core/ui/forms/submission.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { readDraft } from '#http/shop/theme/draft.ts'
import { listCssProblems } from '#http/shop/theme/problems.ts'
import { brandFormSizeBytesMax } from '#node/shop/theme/schema/brand.ts'
import { type Theme, themeLimits } from '#node/shop/theme/schema/theme.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { draftFields, editorForm, warningList } from './frame.ts'

const path = '/admin/theme/css'
const cssFields = ['css', 'fonts'] as const
const sizeKbMax = themeLimits.fontsSizeBytes / 1024

/** Returns the input that adds one font file, and removes others. A file replaces the one of its name. */
function fontsInput(stored: Theme['fonts']) {
  return new Input<Theme['fonts']>({
    errorPath: /Font$/,
    format: () => ({}),
    upload: async (file) => {
      requireSmall(file, themeLimits.fontsSizeBytes)
      const bytes = Buffer.from(await file.bytes())
      if (bytes.toString('latin1', 0, 4) !== 'wOF2')
        throw invalidRequest(t('Choose a font in the format WOFF2.'))
      const stem = file.name.replace(/\.woff2$/i, '').replaceAll(/[^\w-]+/g, '-')
      return { fontName: `${stem.slice(0, 60) || 'font'}.woff2`, fontData: bytes.toString('base64') }
    },
    parse: ({ fontName: name, fontData: base64, ...typed }) => {
      const kept = stored.filter((font) => font.name !== name && !typed[`remove.${font.name}`])
      return name && base64 ? [...kept, { name, base64 }] : kept
    },
    render: (form, name) => {
      const hint = t(
        'WOFF2 files, up to {size} kB together. Choose them under Style, or use url(fonts/NAME.woff2).',
        {
          size: sizeKbMax,
        },
      )
      const attributes = html`accept=".woff2"`
      // Carry the uploaded font along in hidden inputs, so that staff needn't choose it again after an error
      // in the stylesheet.
      const { fontName, fontData } = form.errors?.[name] === undefined ? form.typed : {}
      return [
        stored.map((font) => checkbox(form, `remove.${font.name}`, t('Remove {name}', { name: font.name }))),
        hidden({ fontName, fontData }),
        field(form, {
          name,
          label: t('Add font'),
          hint,
          type: 'file',
          isOptional: true,
          marker: '',
          attributes,
        }),
      ]
    },
  })
}

/** The admin page that edits `theme.css` and the fonts. */
export const cssPages = editPages({
  route: {
    path,
    read: 'settings:read',
    write: 'settings:write',
    limits: { uploadSizeBytesMax: brandFormSizeBytesMax },
  },
  noun: msg('custom styles'),
  ...draftFields(cssFields, path),
  inputs: (input, { stored }) => ({
    css: input
      .text('theme.css', {
        rows: 22,
        marker: '',
        isVerbatim: true,
        lengthMax: themeLimits.cssLength,
        hint: t(
          'It applies to the storefront and the checkout. This page’s Help lists the properties and classes that never change.',
        ),
        attributes: html`spellcheck="false"`,
      })
      .default(''),
    fonts: fontsInput(stored.value.fonts),
  }),
  layout: ({ css, fonts }, visit) => ({
    ...editorForm(visit, path, warningList(listCssProblems(readDraft(visit.shop).theme))),
    fields: [section(t('Custom CSS'), css), section(t('Fonts'), fonts)],
  }),
})
