/** Runs this tree on the recorded rows of a shop, and compares its answers with the release's. */

import { isDeepStrictEqual } from 'node:util'
import { read } from './answers.ts'
import { intendedChanges } from './changes.ts'
import type { RecordedShop } from './recording.ts'
import { startStoredShop } from './stored-shop.ts'

/** The result of a replay. */
type Replay = {
  /** One line for each value that differs, and that `changes.ts` does not explain. */
  readonly differences: string[]
  /** The name of each intended change and known fault, once for each answer that it has altered. */
  readonly changes: string[]
}

const shownLengthMax = 200

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null
}

function show(value: unknown): string {
  return value === undefined ? 'nothing' : JSON.stringify(value).slice(0, shownLengthMax)
}

/**
 * Returns a line for each value that differs. A field that only one side has is a difference too, because an
 * optional field such as `holds` says something by its absence.
 */
export function listDifferences(expected: unknown, actual: unknown, path = ''): string[] {
  if (!isObject(expected) || !isObject(actual) || Array.isArray(expected) !== Array.isArray(actual))
    return expected === actual ? [] : [`${path}: expected ${show(expected)}, but got ${show(actual)}`]
  const keys = new Set([...Object.keys(expected), ...Object.keys(actual)])
  return [...keys].flatMap((key) => listDifferences(expected[key], actual[key], `${path}/${key}`))
}

/** Sends each recorded request to this tree, and returns what differs. */
export async function replay(recorded: RecordedShop): Promise<Replay> {
  const result: Replay = { differences: [], changes: [] }
  await using shop = await startStoredShop(recorded.stored, recorded.nowMs)
  for (const { answer, ...question } of recorded.readings) {
    let expected = answer
    for (const { name, paths, apply } of intendedChanges) {
      if (!paths.test(question.path)) continue
      const body = apply(expected.body as never, recorded)
      if (!isDeepStrictEqual(body, expected.body)) result.changes.push(name)
      expected = { ...expected, body }
    }
    const where = `seed ${recorded.seed}, ${question.path} ${JSON.stringify(question.json) ?? ''}`.trim()
    for (const difference of listDifferences(expected, await read(shop, question)))
      result.differences.push(`${where}, ${difference}`)
  }
  return result
}
