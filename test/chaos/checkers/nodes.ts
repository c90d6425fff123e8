/** Checks the nodes: one primary per term (P1), no unexpected exit (P9), and final agreement (P2, P7). */

import type { History } from '#test/chaos/history.ts'
import type { Checker, Violation } from './violation.ts'

function primaries({ views }: History): Violation[] {
  const known = new Map<number, string>()
  return views.flatMap(({ node, term, primary, atMs }) => {
    if (primary === null) return []
    const other = known.get(term)
    known.set(term, primary)
    if (other === undefined || other === primary) return []
    return [
      { guarantee: 'P1', text: `${other} and, by ${node}, ${primary} are primary of term ${term}`, atMs },
    ]
  })
}

function exits(history: History): Violation[] {
  return history.exits
    .filter(({ expected }) => !expected)
    .map(({ node, code, signal, atMs }) => ({
      guarantee: 'P9',
      text: `${node} exited unexpectedly (exit code ${code}, signal ${signal})`,
      atMs,
    }))
}

function agreement(history: History): Violation[] {
  const found: Violation[] = history
    .final('stuck')
    .map(({ why, isTimeout, atMs }) => ({ guarantee: isTimeout ? 'progress' : 'error', text: why, atMs }))
  for (const { views, atMs } of history.final('views')) {
    const catalogs = new Set(views.map(({ catalog }) => `${catalog.version} ${catalog.digest}`))
    if (catalogs.size > 1)
      found.push({ guarantee: 'P7', text: `in the end there are ${catalogs.size} catalogs`, atMs })
    const books = new Set(views.flatMap(({ orders }) => (orders ? [`${orders.count} ${orders.digest}`] : [])))
    if (books.size > 1)
      found.push({
        guarantee: 'P2',
        text: `in the end voters have ${books.size} different order tables`,
        atMs,
      })
    for (const { node, halted, settled } of views) {
      if (halted !== null) found.push({ guarantee: 'P1', text: `${node} has halted: ${halted}`, atMs })
      if (!settled) found.push({ guarantee: 'progress', text: `${node} does not settle`, atMs })
    }
  }
  return found
}

export const nodes: Checker = {
  name: 'nodes',
  check: (history) => [...primaries(history), ...exits(history), ...agreement(history)],
}
