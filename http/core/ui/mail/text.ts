import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Block, Content, Frame, Link, Row } from './content.ts'

function renderBelow(i18n: I18n, label: string, value: string): string {
  return `${i18n.labeled(label, '').trimEnd()}\n${value}`
}

/**
 * Renders a link with the URL on a line of its own, so that mail clients link all of the URL and nothing
 * else.
 */
function renderLink(i18n: I18n, { label, url }: Link): string {
  return renderBelow(i18n, label, url)
}

/** Renders a row. Further lines of its label, such as an item's engraving, are indented below the value. */
function renderRow(i18n: I18n, { label, value, detail }: Row): string {
  const [title = '', ...more] = label.split('\n')
  const name = detail === undefined ? title : `${title} (${detail})`
  if (value.includes('\n')) return renderBelow(i18n, [name, ...more].join('\n'), value)
  const isQuantity = value.startsWith('×')
  return [isQuantity ? `${name} ${value}` : i18n.labeled(name, value), ...more].join('\n  ')
}

function renderBlock(i18n: I18n, block: Block): string {
  if ('png' in block) return ''
  if ('blocks' in block)
    return block.blocks
      .map((one) => renderBlock(i18n, one))
      .filter(Boolean)
      .join('\n\n')
  if ('rows' in block) return block.rows.map((row) => renderRow(i18n, row)).join('\n')
  if ('url' in block) return renderLink(i18n, block)
  return block.kind === 'heading' ? `${block.text}\n${'-'.repeat(block.text.length)}` : block.text
}

/** Renders the plain text of an email. */
export function renderText(
  i18n: I18n,
  { title, intro, blocks, appendix = [] }: Content,
  frame: Frame,
): string {
  const render = (block: Block): string => renderBlock(i18n, block)
  const footer = [frame.footer, ...frame.links.map((link) => renderLink(i18n, link))]
  const parts = [title, intro, ...blocks.map(render), '---', ...footer, ...appendix.map(render)]
  return `${parts.join('\n\n')}\n`
}
