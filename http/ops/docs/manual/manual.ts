/** Reads the installed manual: Markdown files that link to each other, as they do in the repository. */

import { glob, readFile } from 'node:fs/promises'
import { posix, resolve } from 'node:path'
import { manualPath } from '#http/core/ui/manual-links.ts'
import { docsDirectory, manualFiles } from '#util/pages.ts'
import { parsePage, type ManualPage } from './markdown.ts'

/** The installed manual. Each path is relative to the root of the repository, such as `docs/README.md`. */
export type Manual = {
  readonly pages: ReadonlyMap<string, ManualPage>
  /** The path of each page and picture, by its URL below `manualPath`. No other file is served. */
  readonly paths: ReadonlyMap<string, string>
}

/** Returns where a file of the manual is on this host. */
export function toFileName(path: string): string {
  return resolve(docsDirectory, '..', path)
}

/** Returns a file's URL below `manualPath`. Files outside `docs/`, such as the changelog, are in `project/`. */
function toName(path: string): string {
  return path.startsWith('docs/') ? path.slice('docs/'.length) : `project/${path}`
}

/** Returns the URL of a page or a picture, or of a page's section. */
export function toHref(path: string, anchor = ''): string {
  return `${manualPath}/${toName(path)}${anchor && `#${anchor}`}`
}

async function readManual(): Promise<Manual> {
  const paths = (await Array.fromAsync(glob(manualFiles, { cwd: toFileName('') }))).sort()
  const pages = new Map<string, ManualPage>()
  // Read one file at a time, so that shoppers' requests run between the pages.
  for (const path of paths.filter((path) => path.endsWith('.md'))) {
    const resolveLink = (link: string) => {
      const [file = '', anchor] = link.split('#')
      const target = file === '' ? path : posix.join(posix.dirname(path), file)
      return { path: target, href: paths.includes(target) ? toHref(target, anchor) : null }
    }
    pages.set(path, parsePage(await readFile(toFileName(path), 'utf8'), resolveLink))
  }
  return { pages, paths: new Map(paths.map((path) => [toName(path), path])) }
}

let loading: Promise<Manual> | undefined

/** Returns the manual. The first call reads it, and the process then keeps it. A failure is not kept. */
export function loadManual(): Promise<Manual> {
  loading ??= readManual().catch((error: unknown) => {
    loading = undefined
    throw error
  })
  return loading
}
