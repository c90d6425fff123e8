/** Replication of settings, and their optimistic concurrency control. */

import { expect, test } from 'vitest'
import { z } from 'zod'
import type { Setting } from '#node/shop/settings/setting.ts'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

const greeting: Setting<{ text: string }> = {
  name: 'greeting',
  schema: z.object({ text: z.string() }),
  initial: { text: 'hello' },
}

test('a setting written on any node reaches voters, non-voters and a returning member', async () => {
  const cluster = await startCluster({ nodes: 5, eligible: 3 })
  const [voter, , , follower, away] = cluster.hosts as [Host, Host, Host, Host, Host]
  expect(follower.api.settings.read(greeting)).toEqual({ value: { text: 'hello' }, revision: 0 })
  away.kill()
  let notifications = 0
  voter.api.settings.onChange(() => (notifications += 1))
  const revision = await cluster.run(follower.api.settings.write(greeting, { text: 'moin' }, 0))
  expect(follower.api.settings.read(greeting)).toEqual({ value: { text: 'moin' }, revision })
  // This delay bounds how long a revoked API key stays valid.
  const isEverywhere = (): boolean =>
    cluster.up.every(({ api }) => api.settings.read(greeting).revision === revision)
  expect(await cluster.until(isEverywhere, 1_000)).toBe(true)
  away.start()
  await cluster.waitFor('all have it', () =>
    cluster.hosts.every(({ api }) => api.settings.read(greeting).revision === revision),
  )
  expect(notifications).toBe(1)
})

test('the second of two conflicting writes is rejected with the current revision', async () => {
  const cluster = await startCluster({ nodes: 2 })
  const [one, other] = cluster.hosts.map(({ api }) => api.settings)
  const revision = await cluster.run(one!.write(greeting, { text: 'first' }, 0))
  await expect(cluster.run(other!.write(greeting, { text: 'second' }, 0))).rejects.toMatchObject({
    code: 'precondition-failed',
    data: { revision },
  })
  expect(one!.read(greeting).value.text).toBe('first')
  const second = await cluster.run(other!.write(greeting, { text: 'second' }, revision))
  expect(second).toBeGreaterThan(revision)
  // The browser resubmits the form after a lost response.
  expect(await cluster.run(one!.write(greeting, { text: 'second' }, revision))).toBe(second)
})

test('concurrent updates on several nodes all succeed, even on a stale replica', async () => {
  const cluster = await startCluster({ nodes: 5, eligible: 3 })
  const add = ({ api }: Host): Promise<unknown> =>
    api.settings.update(greeting, ({ text }) => ({ text: `${text} ${api.self.node}` }))
  await cluster.run(Promise.all(cluster.hosts.map(add)))
  const newest = await cluster.run((cluster.hosts[4] as Host).api.settings.update(greeting, (same) => same))
  expect(newest.text.split(' ').toSorted()).toEqual(['hello', 'n1', 'n2', 'n3', 'n4', 'n5'])
})

test('a setting whose stored value fails validation reads as its default, and can be replaced', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const { settings } = (cluster.hosts[0] as Host).api
  const newer: Setting<{ words: string[] }> = {
    name: greeting.name,
    schema: z.object({ words: z.array(z.string()) }),
    initial: { words: [] },
  }
  const revision = await cluster.run(settings.write(newer, { words: ['hi'] }, 0))
  expect(settings.read(greeting)).toEqual({ value: greeting.initial, revision })
  await cluster.run(settings.write(greeting, { text: 'again' }, revision))
  expect(settings.read(greeting).value.text).toBe('again')
})

test('a setting with isDivisible that fails validation loses only its invalid parts instead of falling back to the default', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const { settings } = (cluster.hosts[0] as Host).api
  const item = z.strictObject({ type: z.literal('text'), align: z.enum(['start']).default('start') })
  const schema = z.object({ items: z.array(item).max(3), font: z.string().length(4).regex(/^J/).optional() })
  const older: Setting<z.output<typeof schema>> = {
    name: 'page',
    schema,
    initial: { items: [] },
    isDivisible: true,
  }
  const read = async (value: unknown) => {
    await cluster.run(settings.update({ ...older, schema: z.unknown() } as Setting<unknown>, () => value))
    return settings.read(older).value
  }
  const text = { type: 'text', align: 'start' }
  const items = [{ type: 'video' }, { ...text, align: 'end' }, { ...text, color: 'red' }]
  expect(await read({ items, font: 'Inter' })).toEqual({ items: [text, text] })
  expect(await read({ items: Array(5).fill(text), font: 'Jost' })).toEqual({
    items: [text, text, text],
    font: 'Jost',
  })
  for (const value of [{ font: 'Jost' }, [], 'text']) expect(await read(value)).toBe(older.initial)
})

test('writing a setting that does not fit its schema fails with an error for the invalid field', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const partial = {}
  // @ts-expect-error The type comes from the setting alone, so a form that lacks an input does not compile.
  const write = cluster.hosts[0]!.api.settings.write(greeting, partial, 0)
  await expect(write).rejects.toMatchObject({ code: 'invalid-request', data: { errors: [{ path: 'text' }] } })
})
