/** Records shops with the release that this file is in: `record.ts FILE SEED...`. `main.ts` runs it. */

import assert from 'node:assert/strict'
import { readEverything } from './answers.ts'
import { writeShops, type RecordedShop } from './recording.ts'
import { released } from './released-code.ts'
import { startStoredShop, toStoredShop } from './stored-shop.ts'
import { StoryShop } from './stories.ts'

/** The node starts this long after the last command. That exceeds the skew of a simulated clock. */
const restartMs = 10_000

async function record(seed: number): Promise<RecordedShop> {
  const stories = new StoryShop(seed)
  const tables = stories.shop.voter.shop
  const stored = toStoredShop(tables.connection.serialize())
  const events = stories
    .listOrders()
    .map((id) => [id, released.listEvents(stories.shop.get(id)).map(({ kind }) => kind)] as const)
  const nowMs = tables.clusterTimeMs() + restartMs
  await using shop = await startStoredShop(stored, nowMs)
  const readings = await readEverything(shop, seed % 5 === 0)
  assert.deepEqual(readings[0]!.answer.body, stories.listOrders().toReversed(), 'the API lists every order')
  return { seed, nowMs, stored, events: Object.fromEntries(events), readings }
}

const [path, ...seeds] = process.argv.slice(2)
const shops: RecordedShop[] = []
for (const seed of seeds) shops.push(await record(Number(seed)))
writeShops(path!, shops)
