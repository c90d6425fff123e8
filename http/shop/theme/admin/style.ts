/** The form for fonts, colors, corners and photos, and the presets that fill it. */

import { html } from 'hono/html'
import { adminPage } from '#http/core/routes/admin-page.ts'
import { readForm } from '#http/core/routes/page.ts'
import { smallText } from '#http/core/ui/components.ts'
import { Editor } from '#http/core/ui/forms/editor.ts'
import { type Choice, pair, section } from '#http/core/ui/forms/fields.ts'
import type { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { msg, t, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { computePalette } from '#http/core/ui/theme/colors.ts'
import { builtInFonts } from '#http/core/ui/theme/fonts.ts'
import { editDraft, readDraft } from '#http/shop/theme/draft.ts'
import { listColorProblems } from '#http/shop/theme/problems.ts'
import { presets } from '#node/shop/theme/schema/presets.ts'
import type { Theme } from '#node/shop/theme/schema/theme.ts'
import { invalidField } from '#util/field-errors.ts'
import { draftFields, editorForm, warningList } from './frame.ts'

const path = '/admin/theme'
type Preset = keyof typeof presets
const styleFields = [
  ...(Object.keys(presets.modern) as (keyof typeof presets.modern)[]),
  'darkMode',
  'lowStockNote',
] as const

const presetTexts: { readonly [name in Preset]: [title: string, hint: string] } = {
  modern: [msg('Modern'), msg('Light and friendly')],
  editorial: [msg('Editorial'), msg('Serif, with tall photos')],
  bold: [msg('preset|Bold'), msg('Dark and loud')],
}

function presetButton(name: Preset, theme: Theme): Html {
  const preset = presets[name]
  const { paper, ink, fill, line } = computePalette(preset)
  const radius = { square: 0, rounded: 3, pill: 7 }[preset.corners]
  const isCurrent = Object.entries(preset).every(([field, value]) => theme[field as keyof Theme] === value)
  const photo = (x: number): Html =>
    html`<rect x="${x}" y="52" width="32" height="32" rx="${radius}" fill="${line}" />`
  const [title, hint] = presetTexts[name]
  return html`<button class="secondary" name="preset" value="${name}" aria-pressed="${String(isCurrent)}">
    <svg viewBox="0 0 120 80" aria-hidden="true">
      <rect width="120" height="80" fill="${paper}" />
      <text
        x="8"
        y="36"
        font-size="28"
        fill="${ink}"
        font-weight="${builtInFonts.get(preset.headingFont)?.headingWeight}"
        font-family="${name === 'editorial' ? 'serif' : 'Figtree'}"
      >
        ${preset.headingCase === 'uppercase' ? 'AA' : 'Aa'}
      </text>
      <rect x="72" y="20" width="40" height="14" rx="${radius}" fill="${fill}" />
      ${[8, 44, 80].map(photo)}
    </svg>
    ${t(title)} ${smallText(t(hint), 'subline')}
  </button>`
}

function presetForm(theme: Theme): Html {
  const buttons = (Object.keys(presets) as Preset[]).map((name) => presetButton(name, theme))
  return section(
    t('Presets'),
    html`<form class="presets" method="post" action="${path}/preset">${buttons}</form>`,
    t('A preset replaces the settings below in your draft. Your sections and menus stay.'),
  )
}

function listFonts({ fonts }: Theme, current: string, isForHeadings: boolean): Choice[] {
  const labels = new Map([
    ['sans-serif', t('The device’s sans serif')],
    ['serif', t('The device’s serif')],
  ])
  const builtIn = [...builtInFonts]
    .filter(([name, font]) => isForHeadings || !font.isForHeadings || name === current)
    .map(([name]) => name)
  return [...builtIn, ...fonts.map((font) => font.name)].map((name) => [name, labels.get(name) ?? name])
}

function inkInput(input: InputTypes, theme: Theme) {
  const isAutomatic = input.checkbox(t('Black or white text, whichever suits the background'), {
    name: 'isInkAutomatic',
  })
  return input.group({ isAutomatic, ink: input.text(t('Text'), { type: 'color' }) }).convert<string | null>(
    (given) => (given.isAutomatic ? null : given.ink),
    (ink) => ({ isAutomatic: ink === null, ink: ink ?? computePalette(theme).ink }),
  )
}

function styleInputs(input: InputTypes, theme: Theme) {
  return {
    headingFont: input.select(t('Headings'), listFonts(theme, theme.headingFont, true)),
    bodyFont: input.select(t('Body text'), listFonts(theme, theme.bodyFont, false)),
    headingCase: input.checkbox(t('Headings in capitals')).convert<Theme['headingCase']>(
      (isChecked) => (isChecked ? 'uppercase' : 'normal'),
      (value) => value === 'uppercase',
    ),
    accent: input.text(t('Buttons and links'), { type: 'color' }),
    paper: input.text(t('Background'), { type: 'color' }),
    ink: inkInput(input, theme),
    darkMode: input.checkbox(t('Dark mode'), {
      hint: t('A light shop turns dark on devices that are set to dark.'),
    }),
    corners: input.select(t('Corners'), [
      ['square', t('corners|Square')],
      ['rounded', t('Rounded')],
      ['pill', t('Very round')],
    ]),
    logoPosition: input.select(t('Logo position'), [
      ['start', t('Left')],
      ['center', t('Center')],
    ]),
    photoRatio: input.select(t('Photo ratio'), [
      ['portrait', t('Portrait (4:5)')],
      ['square', t('Square (1:1)')],
      ['landscape', t('Landscape (4:3)')],
    ]),
    photoFit: input.select(t('Photos of another ratio'), [
      ['cover', t('Crop them')],
      ['contain', t('Show them whole')],
    ]),
    lowStockNote: input.checkbox(t('Tell shoppers when stock is low')),
  }
}

const editor = new Editor({
  route: { path },
  noun: msg('style settings'),
  ...draftFields(styleFields, path),
  inputs: (input, { shop }) => styleInputs(input, readDraft(shop).theme),
  layout: (fields, visit) => {
    const { theme } = readDraft(visit.shop)
    const upload = smallText(tLink('To use your own font, <a>upload it</a>.', '/admin/theme/css'))
    return {
      ...editorForm(visit, path, [warningList(listColorProblems(theme)), presetForm(theme)]),
      fields: [
        section(t('Colors'), [pair(fields.accent, fields.paper), fields.ink, fields.darkMode]),
        section(t('Fonts'), [pair(fields.headingFont, fields.bodyFont), fields.headingCase, upload]),
        section(t('Layout'), pair(fields.corners, fields.logoPosition, fields.photoRatio, fields.photoFit)),
        section(t('Product page'), fields.lowStockNote),
      ],
    }
  },
})

/** The admin page that edits the theme's style. */
export const stylePages = [
  ...editor.routes({ read: 'catalog:read', write: 'catalog:write' }),
  adminPage('catalog:write').post(`${path}/preset`, (visit) =>
    editor.act(visit, async () => {
      const { preset = '' } = await readForm(visit.context)
      if (!Object.hasOwn(presets, preset)) throw invalidField('preset', t('Choose an option.'))
      await editDraft(visit.shop, visit.staff, () => presets[preset as Preset])
      return `${path}?done=saved`
    }),
  ),
]
