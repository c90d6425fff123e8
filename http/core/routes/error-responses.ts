import type { Context } from 'hono'
import type { AppContext } from '#http/core/context.ts'
import { toProblemOrInternal, type Problem } from './problems.ts'
import type { RequestEnv } from './serve.ts'

/** Converts a handler's error to a problem, counts it in the metrics, and logs it if it is unexpected. */
export function reportError({ logger, metrics }: AppContext, context: Context, error: unknown): Problem {
  // Log the route pattern, never the URL, which may contain a payment token or personal data.
  const { method, path } = (context.env as RequestEnv).route?.recorder ?? metrics.noRoute
  const problem = toProblemOrInternal(logger, error, { method, route: path })
  metrics.countProblem(problem.code)
  return problem
}

/** Reports a handler's error, and returns it as an `application/problem+json` response. */
export function toErrorResponse(shop: AppContext, context: Context, error: unknown): Response {
  return shop.responses.problem(reportError(shop, context, error))
}
