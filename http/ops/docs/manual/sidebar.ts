/** Renders the manual's sidebar from the indexes of its books, so that no second list of pages is kept. */

import { html, raw } from 'hono/html'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { toHref, type Manual } from './manual.ts'

/** The folders of `docs/` that make up each book. The first one has the book's index. */
const books = [['merchant'], ['operating', 'reference'], ['extending'], ['internals']]

function isIn(folders: readonly string[], path: string): boolean {
  return folders.some((folder) => path.startsWith(`docs/${folder}/`))
}

/** Returns the title of the book that has a page, such as "Running a shop". */
export function findBookTitle({ pages }: Manual, path: string): string | undefined {
  const folders = books.find((book) => isIn(book, path))
  return folders && pages.get(`docs/${folders[0]}/README.md`)?.title
}

/** Renders a link to each book, and the chapters of the book that has the page `current`. */
export function sidebarHtml({ pages }: Manual, current: string): Html {
  const link = (path: string): Html =>
    html`<a href="${toHref(path)}" ${path === current && raw('aria-current="page"')}
      >${pages.get(path)?.title}</a
    >`
  const chapters = (folders: readonly string[], index: string): (Html | '')[] => {
    const listed = new Set([index])
    return pages.get(index)!.sections.map(({ heading, links }) => {
      const paths = [...new Set(links).difference(listed)].filter(
        (path) => isIn(folders, path) && pages.has(path),
      )
      for (const path of paths) listed.add(path)
      if (paths.length === 0) return ''
      return html`<details class="manual-chapter" ${paths.includes(current) && 'open'}>
        <summary>${heading}</summary>
        ${paths.map(link)}
      </details>`
    })
  }
  const entries = books.map((folders) => ({ folders, index: `docs/${folders[0]}/README.md` }))
  return html`${[...entries, { folders: [], index: 'CHANGELOG.md' }]
    .filter(({ index }) => pages.has(index))
    .map(
      ({ folders, index }) =>
        html`<div class="menu-entry">
          ${link(index)}${isIn(folders, current) && chapters(folders, index)}
        </div>`,
    )}`
}
