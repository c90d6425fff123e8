/** Serves the installed manual, so that a browser can open the pages that remedies name. */

import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { html, raw } from 'hono/html'
import MarkdownIt from 'markdown-it'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { notFound } from '#util/errors.ts'
import { docsDirectory } from '#util/pages.ts'

/** A page's path within the manual. It has no dot before its extension, so it can't leave the directory. */
const pagePattern = /^([\w-]{1,40}\/){0,2}[\w-]{1,60}\.md$/
const markdown = new MarkdownIt()

/**
 * Renders a page of the manual, such as `operating/hosts.md`.
 * @throws `not-found`
 */
export async function manualView(page: string): Promise<View> {
  const path = resolve(docsDirectory, page)
  if (!pagePattern.test(page) || !existsSync(path)) throw notFound('the manual on this host has no such page')
  const text = await readFile(path, 'utf8')
  return {
    title: /^# (.+)/.exec(text)?.[1] ?? page,
    body: html`<article>${raw(markdown.render(text))}</article>`,
  }
}
