/** Keeps the rows of other stocks out of a count or a delivery, if its file says where the units are. */

import type { AppContext } from '#http/core/context.ts'
import { quote } from '#http/core/csv/cells.ts'
import { unreadable, type Header, type Row } from '#http/core/csv/table.ts'
import { withValues, type Message } from '#util/message.ts'
import type { Task } from './tasks.ts'

const titles = 'Location,Store,Warehouse,Branch,Standort,Filiale,Lager,Lagerort'.split(',')

/** Returns a name's words in lowercase, each between spaces, so that "Store Hamburg" includes "Hamburg". */
function toWords(name: string): string {
  return ` ${name
    .toLowerCase()
    .split(/[^\p{L}\p{N}]+/u)
    .filter(Boolean)
    .join(' ')} `
}

/**
 * Returns the rows that belong to a task's stock, and a problem for each other row. A location may also be a shelf, so
 * the column counts only if it names a store. Its other values then mean the main stock.
 * @throws `invalid-request` for Shopify's inventory, whose locations only an import asks about
 */
export function splitByLocation({ node }: AppContext, task: Task, header: Header, all: readonly Row[]) {
  const problems: { line: number; reason: Message }[] = []
  const stores = node.stock.listStores().toSorted((a, b) => b.name.length - a.name.length)
  const column = header.find(titles)
  if (task.kind === 'move' || stores.length === 0 || column === undefined) return { rows: all, problems }
  if (header.find('Handle') !== undefined)
    throw unreadable(
      'it is Shopify’s inventory; import it under Products → Import, which asks which stock each location is',
    )
  const findStore = (text: string) =>
    stores.find(({ id, name }) => text === id || toWords(text).includes(toWords(name)))?.id
  const locations = new Set(all.map((row) => row.textOrEmpty(column)))
  const stocks = new Map(Array.from(locations, (text) => [text, findStore(text)]))
  if (stocks.values().every((store) => store === undefined)) return { rows: all, problems }
  header.keepAt(column)
  const rows = all.filter((row) => {
    const text = row.textOrEmpty(column)
    if (text === '' || stocks.get(text) === task.store) return true
    const reason = withValues('the location {location} is another stock; choose that stock for this line', {
      location: quote(text),
    })
    problems.push({ line: row.line, reason })
    return false
  })
  return { rows, problems }
}
