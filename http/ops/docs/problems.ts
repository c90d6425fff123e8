/** The pages to which the `type` of a problem leads (RFC 9457). */

import { html } from 'hono/html'
import { problemKinds } from '#http/core/routes/problems.ts'
import { paragraph, table, textLink, titledView } from '#http/core/ui/components.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { notFound } from '#util/errors.ts'

/** Renders the list of the problem types. */
export function problemsView(): View {
  const rows = Object.entries(problemKinds).map(([name, { status, meaning }]) => [
    status,
    textLink(`/problems/${name}`, name),
    meaning,
  ])
  return titledView('Problems', table('striped', ['Status', 'Name', 'Meaning'], rows))
}

/**
 * Renders what a problem type means, and what to do about it.
 * @throws `not-found`
 */
export function problemView(name: string): View {
  if (!Object.hasOwn(problemKinds, name)) throw notFound('there is no such problem')
  const { title, status, meaning, remedy } = problemKinds[name as keyof typeof problemKinds]
  const body = html`<article>
    <hgroup>
      <h1>${title}</h1>
      <p><code>${name}</code> · HTTP status ${status}</p>
    </hgroup>
    <h2>What it means</h2>
    ${paragraph(meaning)}
    <h2>What to do</h2>
    ${paragraph(remedy)}
    <p>${textLink('/problems', 'All problems')} · ${textLink('/docs', 'API')}</p>
  </article>`
  return { title, body }
}
