/**
 * Renders emails with tables and inline styles, because many mail clients drop other layouts and
 * stylesheets.
 */

import { escapeHtml } from '#http/core/ui/format.ts'
import { computePalettes } from '#http/core/ui/theme/colors.ts'
import { getColorScheme } from '#http/core/ui/theme/styles.ts'
import type { Theme } from '#node/shop/theme/schema/theme.ts'
import type { Block, Content, Frame, Link, Row } from './content.ts'

/** An attached logo, with its size in CSS pixels. */
export type Logo = { readonly cid: string; readonly width: number; readonly height: number }

type Palette = ReturnType<typeof computePalettes>['light']

/** The palettes of each theme, so that its colors are not adjusted for contrast again for every email. */
const palettes = new WeakMap<Theme, ReturnType<typeof computePalettes>>()

const font = "font-family:-apple-system,'Segoe UI',Roboto,Helvetica,Arial,sans-serif"
const bareTable = 'role="presentation" cellpadding="0" cellspacing="0" border="0"'
const widthMax = 600
/** The width and height of an item's photo, in CSS pixels. */
export const photoSize = 56

function escapeLines(text: string): string {
  return escapeHtml(text.trim()).replaceAll(/\r\n?|\n/g, '<br>\n')
}

/**
 * Returns the attributes for text in a palette color. The inline style sets the light-mode color, and the
 * class lets `darkStyles` override it.
 */
function textStyle(palette: Palette, color: 'ink' | 'muted' | 'accent', more: string): string {
  return `class="${color}" style="color:${palette[color]};${more}"`
}

function darkStyles(dark: Record<string, string>): string {
  const rules = [
    ...['ink', 'muted', 'accent', 'on-fill'].map((name) => `.${name}{color:${dark[name]}!important}`),
    ...['paper', 'card', 'tint', 'fill'].map((name) => `.${name}{background-color:${dark[name]}!important}`),
    `.line{border-color:${dark['line']}!important}`,
  ]
  return `@media (prefers-color-scheme:dark){\n${rules.join('\n')}\n}`
}

function box(attributes: string, content: string): string {
  const row = `<tr><td ${attributes}>\n${content}\n</td></tr>`
  return `<table ${bareTable} width="100%" style="table-layout:fixed">${row}</table>`
}

function renderLink(palette: Palette, { label, url }: Link): string {
  const style = textStyle(palette, 'accent', 'text-decoration:underline')
  return `<a href="${escapeHtml(url)}" ${style}>${escapeHtml(label)}</a>`
}

/**
 * Renders a button. The background color is on a table cell, because Outlook ignores the padding of a link.
 */
function renderButton(palette: Palette, { label, url }: Link): string {
  const cell = `background-color:${palette['fill']};border-radius:8px;mso-padding-alt:12px 24px`
  const link =
    `color:${palette['on-fill']};display:block;` + `padding:12px 24px;font-weight:bold;text-decoration:none`
  const anchor = `<a href="${escapeHtml(url)}" class="on-fill" style="${link}">${escapeHtml(label)}</a>`
  const button = `<table ${bareTable}><tr><td class="fill" style="${cell}">${anchor}</td></tr></table>`
  return box('style="padding:20px 0 4px"', button)
}

function renderRow(
  palette: Palette,
  isItem: boolean,
  { label, value, detail, photoCid, isTotal = false }: Row,
  hasPhotos: boolean,
): string {
  const border = isItem ? `;border-bottom:1px solid ${palette['line']}` : ''
  const weight = isTotal ? ';font-size:18px;font-weight:bold' : ''
  const cell = `class="line" valign="top" style="padding:${isItem || isTotal ? 10 : 2}px 0${border}${weight}`
  const second =
    detail === undefined
      ? ''
      : `<br><span ${textStyle(palette, 'muted', 'font-size:14px')}>${escapeHtml(detail)}</span>`
  const size = `width="${photoSize}" height="${photoSize}"`
  const image = `<img src="cid:${photoCid}" alt="" ${size} style="display:block">`
  const photo = hasPhotos
    ? `<td width="${photoSize}" ${cell};padding-right:12px">${photoCid ? image : ''}</td>\n`
    : ''
  return `<tr>${photo}<td ${cell};word-break:break-word">${escapeLines(label)}${second}</td>
<td align="right" ${cell};padding-left:16px;white-space:nowrap">${escapeHtml(value)}</td></tr>`
}

function renderFact(palette: Palette, { label, value }: Row): string {
  const name = `<span ${textStyle(palette, 'muted', 'font-size:14px')}>${escapeHtml(label)}</span>`
  return `<p style="margin:12px 0 0">${name}<br>${escapeLines(value)}</p>`
}

function renderBlock(palette: Palette, block: Block): string {
  switch (block.kind) {
    case 'heading':
      return `<h2 style="margin:28px 0 0;font-size:18px;line-height:24px">${escapeHtml(block.text)}</h2>`
    case 'paragraph':
      return `<p style="margin:12px 0 0">${escapeLines(block.text)}</p>`
    case 'small': {
      const style = textStyle(palette, 'muted', 'margin:20px 0 0;font-size:14px;line-height:20px')
      return `<p ${style}>${escapeLines(block.text)}</p>`
    }
    case 'link':
      return `<p style="margin:12px 0 0">${renderLink(palette, block)}</p>`
    case 'button':
      return renderButton(palette, block)
    case 'image':
      return (
        `<img src="cid:${block.name}@shop" alt="${escapeHtml(block.alt)}" ` +
        `width="${block.size}" height="${block.size}" style="display:block;margin-top:12px">`
      )
    case 'facts':
      return block.rows.map((row) => renderFact(palette, row)).join('\n')
    case 'items':
    case 'amounts': {
      const hasPhotos = block.rows.some(({ photoCid }) => photoCid !== undefined)
      const rows = block.rows.map((row) => renderRow(palette, block.kind === 'items', row, hasPhotos))
      return box('style="padding-top:8px"', `<table ${bareTable} width="100%">${rows.join('\n')}</table>`)
    }
    case 'panel': {
      // Give the panel a border, because in dark mode its background barely differs from the card's.
      const border = `border:1px solid ${palette['line']};border-radius:8px`
      const style = `background-color:${palette['tint']};${border};padding:4px 16px 16px`
      return box(
        'style="padding-top:20px"',
        box(`class="tint line" style="${style}"`, renderAll(palette, block.blocks)),
      )
    }
  }
}

function renderAll(palette: Palette, blocks: readonly Block[]): string {
  return blocks.map((block) => renderBlock(palette, block)).join('\n')
}

function renderHeader(palette: Palette, name: string, logo: Logo | null): string {
  const image = ({ cid, width, height }: Logo): string =>
    `<img src="cid:${cid}" alt="${escapeHtml(name)}" width="${width}" height="${height}" ` +
    'style="display:block;border-radius:8px">'
  const style = textStyle(
    palette,
    'accent',
    'padding:0 0 16px;font-size:24px;line-height:32px;font-weight:bold',
  )
  return box(style, logo === null ? escapeHtml(name) : image(logo))
}

function renderFooter(palette: Palette, { footer, links }: Frame, appendix: readonly Block[]): string {
  const linkList = links.map((link) => renderLink(palette, link)).join(' &middot;\n')
  const parts = [escapeLines(footer), linkList].map((part) => `<p style="margin:12px 0 0">${part}</p>`)
  const style = textStyle(palette, 'muted', 'padding:8px 4px 0;font-size:14px;line-height:22px')
  return box(style, [...parts, renderAll(palette, appendix)].join('\n'))
}

/**
 * Renders the HTML document of an email in the theme's colors, with its dark mode if it has one. It loads
 * nothing remote.
 */
export function renderHtml(
  content: Content,
  frame: Frame,
  { theme, language }: { readonly theme: Theme; readonly language: string },
  logo: Logo | null,
): string {
  const { subject, title, intro, blocks, appendix = [] } = content
  const { light: palette, dark } = palettes.getOrInsertComputed(theme, computePalettes)
  const scheme = getColorScheme(theme)
  const border = `border:1px solid ${palette['line']};border-radius:12px`
  const card = box(
    `class="card line" style="background-color:${palette['card']};${border};padding:28px"`,
    `<h1 style="margin:0;font-size:24px;line-height:32px">${escapeHtml(title)}</h1>
${renderAll(palette, [{ kind: 'paragraph', text: intro }, ...blocks])}`,
  )
  const column = [renderHeader(palette, frame.name, logo), card, renderFooter(palette, frame, appendix)]
  const base = `${font};font-size:16px;line-height:24px;text-align:left;word-wrap:break-word`
  const page = `<!--[if mso]><table ${bareTable} width="${widthMax}"><tr><td><![endif]-->
<div ${textStyle(palette, 'ink', `max-width:${widthMax}px;${base}`)}>
${column.join('\n')}
</div>
<!--[if mso]></td></tr></table><![endif]-->`
  const paper = `class="paper" style="background-color:${palette['paper']}`
  return `<!doctype html>
<html lang="${escapeHtml(language)}">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width,initial-scale=1">
<meta name="color-scheme" content="${scheme ?? 'light dark'}">
<title>${escapeHtml(subject)}</title>
<style>
@media (max-width:480px){.card{padding:20px 16px!important}}
${scheme === null ? darkStyles(dark) : ''}
</style>
</head>
<body ${paper};margin:0">
<div style="display:none">${escapeHtml(intro)}</div>
${box(`align="center" ${paper};padding:24px 12px 32px"`, page)}
</body>
</html>
`
}
