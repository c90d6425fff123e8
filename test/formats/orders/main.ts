/**
 * Records orders with the release, and compares this tree's answers with the release's:
 * `scripts/with-node node test/formats/orders/main.ts`. See README.md for its options.
 */

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { copyFileSync, cpSync, existsSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { installRelease, releases } from '#test/formats/releases.ts'
import { intendedChanges } from './changes.ts'
import { countOrders, fixturePath, readShops, recordedVersion } from './recording.ts'
import { replay } from './replay.ts'

/** A part is one file of about 300 orders. */
const shopsPerPart = 21
const shownDifferencesMax = 20
/** The files that decide what is recorded. A change of one of them makes the earlier parts outdated. */
const recorderFiles = 'answers further-events record recording released-code stored-shop stories'.split(' ')

/** Returns the file of a part, and records that part unless an earlier run did. */
function recordPart(tree: string, part: number): string {
  const sources = recorderFiles.map((name) => readFileSync(join(import.meta.dirname, `${name}.ts`), 'utf8'))
  const directory = join(tree, 'recorded-orders', hash('sha256', sources.join()).slice(0, 8))
  const path = join(directory, `${part}.json.zst`)
  if (existsSync(path)) return path
  mkdirSync(directory, { recursive: true })
  // In the release's own tree, the imports lead to its code.
  const copy = join(tree, 'test/formats/orders')
  cpSync(import.meta.dirname, copy, { recursive: true })
  const seeds = Array.from({ length: shopsPerPart }, (_, index) =>
    String((part - 1) * shopsPerPart + index + 1),
  )
  execFileSync(process.execPath, [join(copy, 'record.ts'), path, ...seeds], { stdio: 'inherit' })
  return path
}

const { values } = parseArgs({
  options: { orders: { type: 'string', default: '5000' }, 'from-part': { type: 'string', default: '1' } },
})
const [ordersMin, firstPart] = [values.orders, values['from-part']].map((text) => {
  assert.match(text, /^[1-9]\d*$/, '--orders and --from-part must be whole numbers from 1')
  return Number(text)
}) as [number, number]

const tree = installRelease(releases.find(({ version }) => version === recordedVersion)!)
if (!existsSync(fixturePath)) copyFileSync(recordPart(tree, 1), fixturePath)
const total = { orders: 0, differences: 0 }
const changes: string[] = []
for (let part = firstPart; total.orders < ordersMin; part += 1) {
  const shops = readShops(recordPart(tree, part))
  const differences: string[] = []
  for (const shop of shops) {
    const result = await replay(shop)
    differences.push(...result.differences)
    changes.push(...result.changes)
  }
  for (const difference of differences.slice(0, shownDifferencesMax)) console.log(difference)
  console.log(`part ${part}: ${countOrders(shops)} orders, ${differences.length} unexplained differences`)
  total.orders += countOrders(shops)
  total.differences += differences.length
}
for (const { name } of intendedChanges)
  console.log(`intended, in ${changes.filter((one) => one === name).length} answers: ${name}`)
console.log(`${total.orders} orders of ${recordedVersion}, ${total.differences} unexplained differences`)
process.exitCode = total.differences === 0 ? 0 : 1
