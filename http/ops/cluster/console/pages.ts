import { html } from 'hono/html'
import { pathParameter } from '#http/core/routes/input.ts'
import { operators } from '#http/core/routes/page.ts'
import { problemKinds } from '#http/core/routes/problems.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { paragraph, table, textLink, titledView } from '#http/core/ui/components.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { manualPath } from '#http/core/ui/manual-links.ts'
import { notFound } from '#util/errors.ts'
import { consoleView } from './console.ts'
import { docsView } from './docs-page.ts'
import { manualView } from './manual.ts'

/** How long the console waits for the visitor's home server. It must stay quick while nodes fail. */
const locateTimeoutMs = 500
const deferrable = { cost: costs.system, isDeferrable: true }

function problemsView(): View {
  const rows = Object.entries(problemKinds).map(([name, { status, meaning }]) => [
    status,
    textLink(`/problems/${name}`, name),
    meaning,
  ])
  return titledView('Problems', table('striped', ['Status', 'Name', 'Meaning'], rows))
}

function problemView(name: string): View {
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

/** The operations console, the manual, the API reference and the documentation of the problem types. */
export const clusterPages = [
  operators.get('/cluster', costs.system, async ({ shop, context }) => {
    const user = shop.auth.findUser(context)
    const cart = user ? await shop.node.locateUser(user, locateTimeoutMs) : null
    return consoleView(shop, cart, new URL(context.req.url).hostname === 'localhost')
  }),
  operators.get(`${manualPath}/:page{.+}`, deferrable, ({ context }) =>
    manualView(pathParameter(context, 'page')),
  ),
  operators.get('/docs', deferrable, ({ shop }) => docsView(shop)),
  operators.get('/problems', deferrable, problemsView),
  operators.get('/problems/:name', deferrable, ({ context }) => problemView(pathParameter(context, 'name'))),
]
