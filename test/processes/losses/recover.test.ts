/**
 * Recovery from the permanent loss of a majority. The old members are fenced when they return, and can rejoin
 * once wiped.
 */

import { join } from 'node:path'
import { expect, test } from 'vitest'
import { until, withCluster } from '#test/fixtures/real-cluster.ts'
import { souk } from '#test/fixtures/souk.ts'
import { ApiClient } from '#test/processes/api-client.ts'
import { fetchStatus } from '#test/processes/cluster-state.ts'

test('after two of three nodes are lost, `souk recover` turns the survivor into a cluster that has the orders, catalog and carts, and that new nodes can join', async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    const api = new ApiClient(cluster, ['n1', 'n2', 'n3'])
    await api.putProduct('n1', 'lamp', 1_000)
    const json = { email: 'ada@example.test', password: 'correct horse' }
    const { json: session } = await api.request('n1', '/api/accounts', { method: 'POST', json })
    const token = session['token'] as string
    await api.add('n1', token, 'LAMP')
    const placed = await api.order('n1', token, 'once', { hash: '*' })
    expect(placed.status).toBe(201)
    await api.add('n2', token, 'LAMP')
    await until('n3 has the order and the cart', async () => {
      const admin = cluster.adminHeaders()
      const orders = await api.request('n3', '/api/admin/orders?local=true', { headers: admin })
      const user = (session['user'] as { id: string }).id
      const cart = await api.request('n3', `/api/admin/carts/${user}?local=true`, { headers: admin })
      return (
        (orders.json['items'] as unknown[]).length === 1 && (cart.json['items'] as unknown[])?.length === 1
      )
    })
    const data = join(cluster.directory, 'n3')
    const running = await souk('recover', '--data', data)
    expect(running.code).toBe(1)
    expect(running.stderr).toEqual(expect.stringContaining('another node is running'))

    for (const node of ['n3', 'n1', 'n2']) await cluster.crash(node)
    const unconfirmed = await souk('recover', '--data', data)
    expect(unconfirmed.code).toBe(3)
    const confirmation = /--confirm ([0-9a-f]{8})$/m.exec(unconfirmed.stderr)?.[1] as string
    const done = await souk('recover', '--data', data, '--confirm', confirmation)
    expect(done.code).toBe(0)
    expect(done.stdout).toEqual(expect.stringContaining('recovered as cluster'))

    await cluster.restart('n3')
    await until('n3 is primary alone', async () => {
      const { primary, members } = await fetchStatus(cluster, 'n3')
      return primary?.node === 'n3' && members.length === 1
    })
    // The old session is valid, the cart is complete, and the order's idempotency key still works.
    const cart = await api.request('n3', '/api/cart', { token })
    expect(cart.json).toMatchObject({
      complete: true,
      items: [{ sku: 'LAMP', quantity: 1 }],
      home: { node: 'n3' },
    })
    // An order in review has no deadline.
    expect((await api.order('n3', token, 'once', { hash: '*' })).json).toEqual({
      ...placed.json,
      payBy: undefined,
    })
    const newest = Number(/New orders come after S-(\d{12,13})\./.exec(done.stdout)?.[1])
    const second = await api.order('n3', token, 'twice', { hash: '*' })
    expect(second.json).toMatchObject({ number: `S-${newest + 1}` })

    // The lost nodes return with a majority of the old cluster, which must not cause split brain.
    const old = await Promise.all(['n1', 'n2'].map((node) => cluster.run('start', node)))
    for (const { code, stderr } of old) {
      expect(code).toBe(1)
      expect(stderr).toEqual(expect.stringContaining('has taken over, by a restore or a recovery'))
    }
    expect((await cluster.run('start', 'n1')).stderr).toContain(
      'Keep this directory until you have compared it',
    )

    for (const node of ['n1', 'n2']) await cluster.command('wipe', node, '--yes')
    for (const node of ['n1', 'n2']) await cluster.restart(node)
    await until('three vote again', async () => {
      const { members } = await fetchStatus(cluster, 'n1')
      return members.filter(({ voter, alive }) => voter && alive).length === 3
    })
    await cluster.crash('n3')
    await api.add('n1', token, 'LAMP')
    expect((await api.order('n1', token, 'thrice', { hash: '*' })).json).toMatchObject({
      number: `S-${newest + 2}`,
    })
    expect(((await api.request('n2', '/api/orders', { token })).json['items'] as unknown[]).length).toBe(3)
  })
})
