/** The figures that other documents repeat from the scenarios' tables. */

import { formatValue, type Row } from './report.ts'
import { scenarios } from './scenarios.ts'

/** A row of a summary: its label, the scenario that measures it, and the key of that scenario's figure. */
type Line = readonly [label: string, scenario: string, key: string]

const headlines: readonly Line[] = [
  ['real orders, each with its payment, invoice, shipment, emails and webhooks', 'real-orders', 'perSecond'],
  ['processor time of a real order, over all three nodes', 'real-orders', 'cpuMs'],
  ['memory of all three nodes after a sale', 'real-orders', 'memoryMib'],
  ['processor time of a shopper’s visit, over all three nodes', 'visit', 'cpuMs'],
  ['next order after the primary is killed', 'failover', 'killedOrderMs'],
]

const forOperators: readonly Line[] = [
  ...headlines,
  ['next order after the primary stops responding', 'failover', 'pausedOrderMs'],
  ['processor time of a real order at the primary', 'real-orders', 'primaryMs'],
  ['memory of the largest of the three nodes after a sale', 'real-orders', 'largestMib'],
  ['memory of a single node after a sale', 'one-node', 'memoryMib'],
  ['orders accepted in a rush, while their emails queue up', 'rush', 'perSecond'],
]

/** The rows of the table between the markers `summary`, by the path of its document. */
export const summaries: ReadonlyMap<string, readonly Line[]> = new Map([
  ['README.md', headlines],
  ['bench/README.md', headlines],
  ['docs/operating/capacity.md', forOperators],
])

/**
 * Renders a summary from the rows that a run has measured, by scenario. Returns null if the run lacks one of
 * the summary's scenarios, so that a summary never mixes runs.
 */
export function renderSummary(
  lines: readonly Line[],
  results: ReadonlyMap<string, readonly Row[]>,
  caption: string,
): string | null {
  const rendered = lines.map(([label, scenario, key]) => {
    const row = results.get(scenario)?.find(({ figure }) => figure === scenarios.get(scenario)?.figures[key])
    return row === undefined ? null : `| ${label} | ${formatValue(row.head, row.figure.unit)} |`
  })
  if (rendered.includes(null)) return null
  return ['| | measured |', '|---|--:|', ...rendered, '', `<sub>${caption}</sub>`].join('\n')
}
