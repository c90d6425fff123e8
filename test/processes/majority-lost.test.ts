/** After two of three nodes are killed, the survivor reports the lost quorum once, with the remedy. */

import { expect, test } from 'vitest'
import { until, withCluster } from '#test/fixtures/real-cluster.ts'
import { ApiClient, outcome } from './api-client.ts'

type Line = { readonly level: number | string; readonly msg: string }

test('when two of three nodes die, the survivor reports the loss of the quorum and its return, in its log and at /readyz?orders', async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    const api = new ApiClient(cluster, ['n1', 'n2', 'n3'])
    const probes = async (): Promise<string[]> =>
      await Promise.all(
        ['/healthz', '/readyz', '/readyz?orders'].map(async (path) => outcome(await api.request('n3', path))),
      )
    const said = (text: string): Line[] =>
      cluster
        .log('n3')
        .split('\n')
        .filter((line) => line.includes(text))
        .map((line) => JSON.parse(line) as Line)
    expect(await probes()).toEqual(['200', '200', '200'])
    for (const node of ['n1', 'n2']) await cluster.crash(node)
    const sentence = 'Orders are waiting: 1 of 3 voters is alive. Start n1 or n2.'
    await until('the probe says so', async () => {
      const { status, json } = await api.request('n3', '/readyz?orders')
      return status === 503 && json['detail'] === sentence
    })
    expect(await probes()).toEqual(['200', '200', '503 no-primary'])
    expect((await api.request('n3', '/api/cluster')).json['condition']).toMatchObject({ sentence })
    await until('the log says so', () => said('Orders are waiting').length > 0)
    expect(said(' primary').at(-1)?.msg).toBe('no primary is known')
    await cluster.restart('n1')
    await until('orders are taken', async () => (await probes())[2] === '200')
    await until('the log says that it is over', () => said('Orders resumed').length > 0)
    const [first, ...more] = said('Orders are waiting')
    expect(first).toEqual(expect.objectContaining({ level: 'error', msg: expect.stringContaining(sentence) }))
    expect(more).toEqual([])
  })
})
