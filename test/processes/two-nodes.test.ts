/**
 * In a two-node cluster both nodes store every order, so either disk may be lost, but neither node takes
 * orders alone.
 */

import { expect, test } from 'vitest'
import { until, withCluster } from '#test/fixtures/real-cluster.ts'
import { ApiClient, outcome } from './api-client.ts'
import { fetchStatus, fetchStatuses, voterNames } from './cluster-state.ts'

test('a two-node cluster stores each order on both nodes, leaves orders pending while one is down, and shrinks to one node only with confirmation', async () => {
  await withCluster({ nodes: 2 }, async (cluster) => {
    const api = new ApiClient(cluster, ['n1', 'n2'])
    await api.putProduct('n2', 'lamp', 1_000)
    expect(voterNames(await fetchStatus(cluster, 'n2'))).toEqual(['n1', 'n2'])
    const json = { email: 'ada@example.test', password: 'correct horse' }
    expect(outcome(await api.request('n2', '/api/accounts', { method: 'POST', json }))).toBe('201')
    const session = await api.request('n2', '/api/session', { method: 'POST', json })
    const token = session.json['token'] as string
    expect((await api.add('n2', token, 'LAMP')).headers.get('souk-cart-acks')).toBe('2/2')
    const placed = await api.order('n2', token, 'once', { hash: '*' })
    expect(placed.status).toBe(201)
    expect((await api.request('n2', '/api/orders', { token })).json).toEqual({
      items: [placed.json],
      next: null,
    })
    await until('both disks have the order', async () => {
      const [one, other] = (await fetchStatuses(cluster, api.nodes)) ?? []
      return one?.orders?.count === 1 && other?.orders?.digest === one.orders.digest
    })
    expect(await api.outcomes('/api/orders?cursor=zzz', { token })).toEqual([
      '400 invalid-request',
      '400 invalid-request',
    ])

    await cluster.crash('n1')
    await api.add('n2', token, 'LAMP')
    const waiting = await api.order('n2', token, 'twice', { hash: '*' })
    expect(outcome(waiting)).toBe('202')
    const stuck = await cluster.run('remove', 'n1', '--yes')
    expect(stuck.code).toBe(1)
    expect(stuck.stderr).toEqual(expect.stringMatching(/Start n1\..*souk recover/))
    await cluster.restart('n1')
    await until('the order that waited is placed', async () => {
      const { json: order } = await api.request('n2', `/api/orders/${String(waiting.json['id'])}`, { token })
      return order['status'] === 'placed'
    })

    const unconfirmed = await cluster.run('remove', 'n1')
    expect(unconfirmed.code).toBe(3)
    expect(unconfirmed.stderr).toEqual(
      expect.stringContaining('committed data would be on one disk, that of n2; pass --yes'),
    )
    const refused = await api.request('n2', '/api/admin/cluster/members/n1', {
      method: 'DELETE',
      token: api.admin,
    })
    expect(outcome(refused)).toBe('409 needs-confirmation')
    expect(refused.json['detail']).toEqual(expect.stringContaining('?confirm=one-disk'))
    expect(voterNames(await fetchStatus(cluster, 'n2'))).toEqual(['n1', 'n2'])
    await cluster.command('remove', 'n1', '--yes')
    expect(voterNames(await fetchStatus(cluster, 'n2'))).toEqual(['n2'])
    expect((await api.order('n2', token, 'once', { hash: '*' })).json).toEqual(placed.json)
  })
})
