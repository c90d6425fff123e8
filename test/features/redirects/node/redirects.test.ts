import { expect, test } from 'vitest'
import {
  planImport,
  redirectsMax,
  redirectsPerCommandMax,
  toCanonicalPath,
} from '#features/redirects/node/redirect.ts'
import { inEnglish } from '#test/fixtures/messages.ts'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { Handle } from '#util/ids.ts'

test('a non-voter that was down catches up on added and deleted redirects, even after the largest possible batch of renames', async () => {
  const cluster = await startCluster({ nodes: 3, eligible: 1 })
  const [voter, follower, away] = cluster.hosts as [Host, Host, Host]
  const { id } = await cluster.run(follower.api.redirects.put({ path: '/old', target: '/new' }))
  expect(follower.api.redirects.findTarget('/old')).toBe('/new')
  await cluster.waitFor('all have it', () => away.api.redirects.get(id) !== null)
  away.kill()
  await cluster.run(follower.api.redirects.delete({ id }))
  const numbers = Array.from({ length: redirectsPerCommandMax + 1 }, (_, at) => at)
  const fields = {
    title: 'P',
    variants: [{ title: '', price: { amount: 1, currency: voter.api.catalog.currency().code } }],
  }
  const change = (to: string, from: string) => {
    const changes = numbers.map(
      (at) =>
        ({
          op: 'merge',
          handle: `${to}${at}` as Handle,
          previousHandle: `${from}${at}` as Handle,
          fields,
        }) as const,
    )
    return cluster.run(voter.api.catalog.change(changes, 'Ada'))
  }
  await change('a', 'none')
  await change('b', 'a')
  await change('a', 'b')
  away.start()
  await cluster.waitFor(
    'it has caught up',
    () => away.api.redirects.findTarget('/products/b99') === '/products/a99',
  )
  await cluster.waitFor(
    'it has the catalog',
    () => away.api.catalog.version() === voter.api.catalog.version(),
  )
  expect(away.api.redirects.get(id)).toBeNull()
  expect(away.api.redirects.findTarget('/products/a0')).toBeNull()
  expect(await cluster.run(away.api.redirects.count())).toBe(redirectsPerCommandMax)
})

test('a new redirect is rejected if the table is full, or if it would make a chain of redirects too long', () => {
  const next = (path: string): string | null =>
    /^\/\d+$/.test(path) ? `/${Number(path.slice(1)) + 1}` : null
  expect(inEnglish(planImport({ path: '/a', target: '/b' }, next, redirectsMax))).toEqual({
    reason: expect.stringContaining('at most'),
  })
  expect(planImport({ path: '/1', target: '/b' }, next, redirectsMax)).toBe('updated')
  expect(inEnglish(planImport({ path: '/a', target: '/1' }, next, 0))).toEqual({
    reason: expect.stringContaining('follow each other'),
  })
})

test('normalizing an already canonical path does not change it', () => {
  for (const url of ['/A%2Fb/%2541/100%/a b?z=%26&a=1+2&utm_id=1#x', '/%3F%23?%23', '/%ff'])
    expect(toCanonicalPath(toCanonicalPath(url))).toBe(toCanonicalPath(url))
})
