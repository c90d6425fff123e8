/**
 * Implements `shop.api`, with which an extension calls the admin API in process. Calls get the same
 * permission checks and audit entries as those of an API key.
 */

import { z } from 'zod'
import type { Staff } from '#http/core/auth/roles.ts'
import { defineService, type AppContext } from '#http/core/context.ts'
import type { WritableShop } from '#node/extension.ts'
import { SoukError, type ErrorCode } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { runOutsideScope, type Scope } from './scope.ts'

/**
 * The roles that an extension may declare. `owner` and `operator` are excluded, so that a careless extension
 * route can't give a stranger an API key or a backup.
 */
export const roleSchema = z.enum(['reader', 'catalog', 'packer', 'accountant', 'orders', 'manager'])

/**
 * Holds the Hono app that has all routes. `shop.app` won't do, because the app of a shoppers-only port lacks
 * the admin API.
 */
export const getAdminApp = defineService((): { app?: AppContext['app'] } => ({}))

function toUrl({ adminUrl }: AppContext, path: string): URL {
  const url = URL.parse(path, adminUrl)
  // Reject a path that changes when it is normalized. An extension may put a visitor's input into the path,
  // and `../` in it must not reach another endpoint.
  if (url?.pathname !== path.split('?')[0] || !url?.pathname.startsWith('/api/'))
    throw invalidRequest('the path must begin with /api/, and have encoded parameters')
  return url
}

/**
 * Sends a request to the API with the extension's identity and role. Returns the status, the JSON body and
 * the ETag.
 * @throws For an error response, with its `code`, `status` and `problem`.
 */
export async function callApi(
  shop: AppContext,
  { name, role }: Scope,
  ...[method, path, { body, headers } = {}]: Parameters<WritableShop['api']>
) {
  if (role === undefined) throw new Error('shop.api needs a `role` in the default export')
  const staff: Staff = { kind: 'extension', id: name, name, role, ends: null }
  const json = body === undefined ? null : JSON.stringify(body)
  const request = new Request(toUrl(shop, path), { method, headers: { ...headers }, body: json })
  if (json !== null) request.headers.set('content-type', 'application/json')
  const response = await runOutsideScope(() => getAdminApp(shop).app!.fetch(request, { staff }))
  const { status } = response
  const type = response.headers.get('content-type')
  // Refuse responses other than JSON, because an export or an event stream could be arbitrarily large.
  if (type !== null && !/^application\/(problem\+)?json/.test(type)) {
    await response.body?.cancel()
    throw new Error(`shop.api reads only JSON, and the response is ${type}`)
  }
  const parsed: unknown = JSON.parse((await response.text()) || 'null')
  if (status < 400) return { status, body: parsed as never, etag: response.headers.get('etag') }
  const { type: kind, detail } = parsed as { type: string; detail: string }
  const code = kind.split('/').at(-1) as ErrorCode
  // For an outage (503 or 504), throw a SoukError. If the extension doesn't catch it, the visitor gets the
  // same status, and it is not reported as a failure of the extension. Any other error becomes a plain Error,
  // which is reported as the extension's failure and never shown to visitors.
  const error = status > 500 ? new SoukError(code, detail) : new Error(`shop.api got ${status} ${code}`)
  // Make `problem` non-enumerable. An error's enumerable properties are logged, and the problem may quote
  // personal data.
  throw Object.defineProperty(Object.assign(error, { code, status }), 'problem', { value: parsed })
}
