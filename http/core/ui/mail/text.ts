import type { Block, Content, Frame, Link, Row } from './content.ts'

/** The URL has a line of its own, so that mail clients link all of it and nothing else. */
function renderLink({ label, url }: Link): string {
  return `${label}:\n${url}`
}

function renderRow({ label, value, detail }: Row): string {
  const separator = value.includes('\n') ? '\n' : ' '
  return `${label}${detail === undefined ? '' : ` (${detail})`}:${separator}${value}`
}

function renderBlock(block: Block): string {
  if ('png' in block) return ''
  if ('blocks' in block) return block.blocks.map(renderBlock).filter(Boolean).join('\n\n')
  if ('rows' in block) return block.rows.map(renderRow).join('\n')
  if ('url' in block) return renderLink(block)
  return block.kind === 'heading' ? `${block.text}\n${'-'.repeat(block.text.length)}` : block.text
}

/** Renders the plain text of an e-mail. */
export function renderText({ title, intro, blocks, appendix = [] }: Content, frame: Frame): string {
  const footer = [frame.footer, ...frame.links.map(renderLink)]
  const parts = [title, intro, ...blocks.map(renderBlock), '---', ...footer, ...appendix.map(renderBlock)]
  return `${parts.join('\n\n')}\n`
}
