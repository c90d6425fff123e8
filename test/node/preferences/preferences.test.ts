/** The merchant's settings reach every node, and nobody overwrites a change that they have not seen. */
import { expect, test } from 'vitest'
import { z } from 'zod'
import type { Preference } from '../../../node/preferences/preference.ts'
import type { Host } from '../../sim/machines/host.ts'
import { startCluster } from '../../worlds/simulated-cluster.ts'

const greeting: Preference<{ text: string }> = {
  name: 'greeting',
  schema: z.object({ text: z.string() }),
  initial: { text: 'hello' },
}

test('voters, members that do not vote, and one that was away have what was set at any node', async () => {
  const cluster = await startCluster({ nodes: 5, eligible: 3 })
  const [voter, , , follower, away] = cluster.hosts as [Host, Host, Host, Host, Host]
  expect(follower.api.preferences.read(greeting)).toEqual({ value: { text: 'hello' }, revision: 0 })
  away.kill()
  let heard = 0
  voter.api.preferences.onChange(() => (heard += 1))
  const revision = await cluster.run(follower.api.preferences.write(greeting, { text: 'moin' }, 0))
  expect(follower.api.preferences.read(greeting)).toEqual({ value: { text: 'moin' }, revision })
  // A revoked key counts until then.
  const isEverywhere = (): boolean =>
    cluster.up.every(({ api }) => api.preferences.read(greeting).revision === revision)
  expect(await cluster.until(isEverywhere, 1_000)).toBe(true)
  away.start()
  await cluster.waitFor('all have it', () =>
    cluster.hosts.every(({ api }) => api.preferences.read(greeting).revision === revision),
  )
  expect(heard).toBe(1)
})

test('of two merchants who change one document, the second is refused and told the newest revision', async () => {
  const cluster = await startCluster({ nodes: 2 })
  const [one, other] = cluster.hosts.map(({ api }) => api.preferences)
  const revision = await cluster.run(one!.write(greeting, { text: 'first' }, 0))
  await expect(cluster.run(other!.write(greeting, { text: 'second' }, 0))).rejects.toMatchObject({
    code: 'precondition-failed',
    data: { revision },
  })
  expect(one!.read(greeting).value.text).toBe('first')
  const second = await cluster.run(other!.write(greeting, { text: 'second' }, revision))
  expect(second).toBeGreaterThan(revision)
  // The answer was lost, and the browser sends the form again.
  expect(await cluster.run(one!.write(greeting, { text: 'second' }, revision))).toBe(second)
})

test('updates at several nodes at once are all done, also at one that has an old copy', async () => {
  const cluster = await startCluster({ nodes: 5, eligible: 3 })
  const add = ({ api }: Host): Promise<unknown> =>
    api.preferences.update(greeting, ({ text }) => ({ text: `${text} ${api.self.node}` }))
  await cluster.run(Promise.all(cluster.hosts.map(add)))
  const newest = await cluster.run(
    (cluster.hosts[4] as Host).api.preferences.update(greeting, (same) => same),
  )
  expect(newest.text.split(' ').toSorted()).toEqual(['hello', 'n1', 'n2', 'n3', 'n4', 'n5'])
})

test('a document that this program can’t read counts as not set, and can be replaced', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const { preferences } = (cluster.hosts[0] as Host).api
  const newer: Preference<{ words: string[] }> = {
    name: greeting.name,
    schema: z.object({ words: z.array(z.string()) }),
    initial: { words: [] },
  }
  const revision = await cluster.run(preferences.write(newer, { words: ['hi'] }, 0))
  expect(preferences.read(greeting)).toEqual({ value: greeting.initial, revision })
  await cluster.run(preferences.write(greeting, { text: 'again' }, revision))
  expect(preferences.read(greeting).value.text).toBe('again')
})
