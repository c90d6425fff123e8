/** The routes of the documentation. They import their code at the first request, which most nodes never get. */

import { pathParameter } from '#http/core/routes/input.ts'
import { operators, seeOther } from '#http/core/routes/page.ts'
import { getQueryValues } from '#http/core/routes/query.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { manualPath } from '#http/core/ui/manual-links.ts'
import { problemsView, problemView } from './problems.ts'

const deferrable = { cost: costs.system, isDeferrable: true }
// The rate limiter measures a handler only up to its first `await`, so these pages are charged an estimate.
const stored = { ...deferrable, cost: { budget: 'system', ms: 3 } } as const
const computed = { ...deferrable, cost: { budget: 'system', ms: 25 } } as const

/** The manual, the API reference and the documentation of the problem types. */
export const docsPages = [
  operators.get(manualPath, computed, async (request) => {
    const { respondWithSearch } = await import('./manual/views.ts')
    return await respondWithSearch(request, request.context.req.query('q') ?? '')
  }),
  operators.get(`${manualPath}/`, deferrable, ({ shop }) => seeOther(shop, manualPath)),
  operators.get(`${manualPath}/:page{.+}`, stored, async (request) => {
    const { respondWithFile } = await import('./manual/views.ts')
    return await respondWithFile(request, pathParameter(request.context, 'page'))
  }),
  operators.get('/docs', computed, async ({ shop, context }) => {
    const { operation, schema } = getQueryValues(context)
    const { indexView } = await import('./reference/index-page.ts')
    const { operationView, schemaView } = await import('./reference/operation-page.ts')
    if (operation !== undefined) return operationView(shop, operation)
    return schema === undefined ? indexView(shop) : schemaView(shop, schema)
  }),
  operators.get('/problems', deferrable, problemsView),
  operators.get('/problems/:name', deferrable, ({ context }) => problemView(pathParameter(context, 'name'))),
]
