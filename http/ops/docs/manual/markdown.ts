/** Converts a page of the manual to HTML, and to the plain text that the search reads. */

import { posix } from 'node:path'
import MarkdownIt, { type Token } from 'markdown-it'

/** A heading, and what follows it up to the next heading. */
export type Section = {
  /** 1 for the page's title. */
  readonly level: number
  readonly heading: string
  readonly anchor: string
  readonly text: string
  /** The paths of the files that the section links to. */
  readonly links: readonly string[]
}

/** A page of the manual. */
export type ManualPage = {
  readonly title: string
  readonly html: string
  readonly sections: readonly Section[]
}

/** Returns the file that a relative link names, and its URL. The URL is null if the manual lacks the file. */
type LinkResolver = (link: string) => { readonly path: string; readonly href: string | null }

// The pages are Souk's own, so they may have HTML, such as the comment of a generated page.
const markdown = new MarkdownIt({ html: true })
const { rules } = markdown.renderer
const { escapeHtml } = markdown.utils
// Let wide tables and code scroll by themselves, also by keyboard.
rules['table_open'] = () => '<div class="overflow-auto" tabindex="0"><table>'
rules['table_close'] = () => '</table></div>'
rules['fence'] = (tokens, index) =>
  `<pre tabindex="0"><code>${escapeHtml(tokens[index]!.content)}</code></pre>`

function toText(tokens: readonly Token[]): string {
  return tokens.map(({ type, content }) => (type === 'softbreak' ? ' ' : content)).join('')
}

/** Returns the anchor that GitHub gives a heading, so that a link works in both places. */
function toAnchor(heading: string, taken: readonly string[]): string {
  const stem = heading
    .toLowerCase()
    .replace(/[^\p{L}\d\- _]/gu, '')
    .replaceAll(' ', '-')
  let anchor = stem
  for (let number = 1; taken.includes(anchor); number++) anchor = `${stem}-${number}`
  return anchor
}

function replaceWithHtml(token: Token, content: string): void {
  Object.assign(token, { type: 'html_inline', content })
}

/**
 * Gives the relative links and pictures among `tokens` their URLs, and returns the paths of their files. A link
 * to a file that is not part of the manual, such as source code, becomes text that names the file.
 */
function rewriteLinks(tokens: readonly Token[], resolveLink: LinkResolver): string[] {
  const paths: string[] = []
  for (const [index, token] of tokens.entries()) {
    const attribute = token.type === 'image' ? 'src' : 'href'
    const link = token.attrGet(attribute)
    if (typeof link !== 'string' || /^([a-z]+:|\/)/.test(link)) continue
    const { path, href } = resolveLink(link)
    paths.push(path)
    if (href !== null) token.attrSet(attribute, href)
    else if (token.type === 'link_open') {
      const end = tokens.findIndex(({ type }, at) => at > index && type === 'link_close')
      const label = toText(tokens.slice(index + 1, end))
      const file = `<code>${escapeHtml(path)}</code>`
      const isFileName = label === path || label === posix.basename(path)
      if (isFileName) for (const part of tokens.slice(index + 1, end)) replaceWithHtml(part, '')
      replaceWithHtml(token, '')
      replaceWithHtml(tokens[end]!, isFileName ? file : ` (${file})`)
    }
  }
  return paths
}

/** Parses a page, which begins with its title. */
export function parsePage(source: string, resolveLink: LinkResolver): ManualPage {
  const tokens = markdown.parse(source, {})
  const sections: (Omit<Section, 'text' | 'links'> & { texts: string[]; links: string[] })[] = []
  for (const [index, token] of tokens.entries()) {
    const before = tokens[index - 1]
    const text = token.type === 'fence' ? token.content : toText(token.children ?? [])
    if (before?.type === 'heading_open') {
      const anchor = toAnchor(
        text,
        sections.map((section) => section.anchor),
      )
      before.attrSet('id', anchor)
      sections.push({ level: Number(before.tag[1]), heading: text, anchor, texts: [], links: [] })
    } else if (text !== '') sections.at(-1)?.texts.push(text)
    // A header cell must have a text, so an empty one becomes an ordinary cell.
    if (before?.type === 'th_open' && text === '') before.tag = tokens[index + 1]!.tag = 'td'
    const links = rewriteLinks(token.children ?? [], resolveLink)
    sections.at(-1)?.links.push(...links)
  }
  return {
    title: sections[0]?.heading ?? '',
    html: markdown.renderer.render(tokens, markdown.options, {}),
    sections: sections.map(({ texts, ...section }) => ({ ...section, text: texts.join(' ') })),
  }
}
