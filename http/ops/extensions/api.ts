/** `shop.api`: the admin API without a socket, with the checks and the audit entries of an API key. */

import { z } from 'zod'
import type { Staff } from '#http/core/auth/roles.ts'
import { defineService, type AppContext } from '#http/core/context.ts'
import type { WritableShop } from '#node/extension.ts'
import { SoukError, type ErrorCode } from '#util/errors.ts'
import { runOutsideScope, type Scope } from './scope.ts'

/** An owner's role is missing, so that a careless route can't give a stranger a key or a backup. */
export const roleSchema = z.enum(['reader', 'catalog', 'packer', 'accountant', 'orders', 'manager'])

/** Holds the app that has all routes. That of the shoppers' port lacks the admin API. */
export const getAdminApp = defineService((): { app?: AppContext['app'] } => ({}))

function toUrl({ adminUrl }: AppContext, path: string): URL {
  const url = URL.parse(path, adminUrl)
  // A stranger's `../` in an id must not reach another endpoint.
  if (url?.pathname !== path.split('?')[0] || !url?.pathname.startsWith('/api/'))
    throw new SoukError('invalid-request', 'the path must begin with /api/, and have encoded parameters')
  return url
}

/** Sends a request in the name of an extension. */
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
  // An export or a stream has no bound.
  if (type !== null && !/^application\/(problem\+)?json/.test(type)) {
    await response.body?.cancel()
    throw new Error(`shop.api reads only JSON, and the response is ${type}`)
  }
  const parsed: unknown = JSON.parse((await response.text()) || 'null')
  if (status < 400) return { status, body: parsed as never, etag: response.headers.get('etag') }
  const { type: kind, detail } = parsed as { type: string; detail: string }
  const code = kind.split('/').at(-1) as ErrorCode
  // An outage is not the extension's failure. Any other problem is, and its text is not for a visitor.
  const error = status > 500 ? new SoukError(code, detail) : new Error(`shop.api got ${status} ${code}`)
  // The log gets the enumerable properties of an error, and a problem may quote personal data.
  throw Object.defineProperty(Object.assign(error, { code, status }), 'problem', { value: parsed })
}
