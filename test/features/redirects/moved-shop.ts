import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'

/** Returns functions that call a node's admin API, and that tell where URLs lead. */
export function createMover(app: TestNode) {
  const send = (method: string, path: string, json?: unknown, headers: object = asAdmin) =>
    fetchFrom(app, `/api/admin/${path}`, { method, json, headers: { ...headers } })
  const add = (path: string, target: string, headers?: object) =>
    send('POST', 'redirects', { path, target }, headers)
  /** Returns the Location of a 301, or else the status. */
  const visit = async (path: string, from?: string): Promise<string | number | null> => {
    const { status, headers } = await fetchFrom(app, path, from === undefined ? {} : { from })
    return status === 301 ? headers.get('location') : status
  }
  /** Returns where the keys of `expected` lead. */
  const visitAll = async (expected: object): Promise<object> => {
    const found: { [path: string]: unknown } = {}
    for (const path of Object.keys(expected)) found[path] = await visit(path)
    return found
  }
  const list = async (query = ''): Promise<string[]> =>
    (await send('GET', `redirects${query}`)).json['items']!.map(
      (one) => `${String(one['path'])} ${String(one['target'])}`,
    )
  return { send, add, visit, visitAll, list }
}
