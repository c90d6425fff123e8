/** The rows of the largest commands fit into a log entry, even if their texts can't be compressed. */

import { hash } from 'node:crypto'
import { expect, test, vi } from 'vitest'
import { encodeEntry } from '#node/core/state/entry.ts'
import { descriptionLengthMax } from '#node/shop/catalog/product.ts'
import { ordersPerCommandMax } from '#node/shop/erasure/erasure.ts'
import {
  createStateMachine,
  orderId,
  replace,
  tag,
  user,
  variant,
  type CommandBody,
  type TestStateMachine,
} from '#test/fixtures/stores.ts'
import { metadataKeysMax, metadataValueLengthMax } from '#util/metadata.ts'

/** Returns a text whose characters are spread evenly over `count` code points from `first`. */
function noise(seed: string, length: number, first = 35, count = 92): string {
  const bytes = hash('shake128', seed, { outputEncoding: 'buffer', outputLength: 2 * length })
  return Array.from({ length }, (_, at) =>
    String.fromCodePoint(first + (bytes.readUInt16LE(2 * at) % count)),
  ).join('')
}

function expectToFit(voter: TestStateMachine, body: CommandBody): void {
  const store = vi.spyOn(voter.shop.changesets, 'store')
  expect(voter.run(body).result.ok).toBe(true)
  const header = { index: 1, term: 1, previousChecksum: 0, id: 'c', kind: body.kind, atMs: 0 }
  expect(encodeEntry(header, store.mock.lastCall!.flat()).isLarge).toBe(true)
}

test('erasing a full batch of open orders with maximum metadata fits into one log entry', () => {
  const voter = createStateMachine()
  voter.change(replace('lamp', { variants: [variant('lamp-sku')] }))
  const account = { id: user, email: 'ada@example.test', passwordHash: 'h1', createdAt: '' }
  voter.run({ kind: 'account.create', account })
  const fill = (seed: string, length: number) =>
    Object.fromEntries(
      Array.from({ length }, (_, key) => [
        key,
        noise(`${seed} ${key}`, metadataValueLengthMax, 0x4e00, 20_000),
      ]),
    )
  for (let number = 0; number < ordersPerCommandMax; number += 1)
    voter.place({
      id: orderId(number),
      tags: [tag(`w.${number}`)],
      metadata: fill(`order ${number}`, metadataKeysMax),
      lineMetadata: [fill(`line ${number}`, 21)],
    })
  expectToFit(voter, { kind: 'account.erase', user })
})

test('a catalog change of the maximum size fits into one log entry', () => {
  const changes = Array.from({ length: 20 }, (_, number) =>
    replace(`lamp-${number}`, { description: noise(String(number), descriptionLengthMax) }),
  )
  expectToFit(createStateMachine(), { kind: 'catalog.write', changes, by: 'test' })
})
