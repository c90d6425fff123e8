/** Cluster-wide lookup of import jobs. */

import { expect, test } from 'vitest'
import { RpcRouter } from '#node/core/network/rpc.ts'
import { createImportFinder } from '#node/shop/catalog/import-finder.ts'
import type { Logger } from '#util/clock.ts'
import { SoukError } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'

type Node = { id: MemberId; finder: ReturnType<typeof createImportFinder>; rpc: RpcRouter; isUp: boolean }

const logger = { debug: () => undefined } as unknown as Logger

/** Creates connected nodes with one import job each. */
function nodes(...names: string[]): Node[] {
  const all: Node[] = names.map((name) => {
    const context = {
      // The failure detector takes a while to notice a crash.
      failureDetector: { livePeers: () => names.filter((other) => other !== name) },
      rpc: new RpcRouter(
        name as MemberId,
        {
          publish: () => undefined,
          request: async (to, { kind, ...request }) => {
            const target = all.find(({ id, isUp }) => id === to && isUp)
            if (target === undefined) throw new SoukError('internal', 'not connected')
            return await target.rpc.dispatch(name as MemberId, kind, request)
          },
        },
        logger,
      ),
    }
    const finder = createImportFinder(context as unknown as Parameters<typeof createImportFinder>[0])
    finder.register(
      (id) => (id === null || id === `of ${name}` ? [{ id: `of ${name}` }] : []),
      (id, { by }) => Promise.resolve(id === `file of ${name}` ? `${id} for ${by}` : null),
    )
    return { id: name as MemberId, finder, rpc: context.rpc, isUp: true }
  })
  return all
}

test('an import job is found by its id on any node, and the list has the jobs of all nodes that respond', async () => {
  const all = nodes('a', 'b', 'c')
  for (const { finder } of all) {
    expect(await finder.find('of b')).toEqual([{ id: 'of b' }])
    expect(await finder.find('of d')).toEqual([])
  }
  const [a, b] = all as [Node, Node]
  b.isUp = false
  // The unreachable node may have the job, so "not found" would be wrong.
  await expect(a.finder.find('of b')).rejects.toMatchObject({ code: 'overloaded' })
  expect(await a.finder.find(null)).toEqual([{ id: 'of a' }, { id: 'of c' }])
})

test('a previewed file is imported by the node that stores it', async () => {
  const [a, b] = nodes('a', 'b') as [Node, Node]
  expect(await a.finder.importPreviewed('file of a', { by: 'Ada', role: 'owner' })).toBe('file of a for Ada')
  expect(await a.finder.importPreviewed('file of b', { by: 'Ada', role: 'owner' })).toBe('file of b for Ada')
  expect(await a.finder.importPreviewed('file of nobody', { by: 'Ada', role: 'owner' })).toBeNull()
  b.isUp = false
  // The node may have started the import before its response was lost.
  await expect(a.finder.importPreviewed('file of b', { by: 'Ada', role: 'owner' })).rejects.toMatchObject({
    code: 'outcome-unknown',
  })
})
