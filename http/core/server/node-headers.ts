import type { NodeApi } from '#node/api.ts'

/** Adds the headers that every response has: the node's name and its catalog version. Returns `headers`. */
export function addNodeHeaders(node: NodeApi, headers: Record<string, string>): Record<string, string> {
  headers['Souk-Node'] = node.self.node
  headers['Souk-Catalog-Version'] = String(node.catalog.version())
  return headers
}
