/** Retrying a set, remove or clear that first ran on a home server with an incomplete cart. */

import { expect, test } from 'vitest'
import type { CartChange, CartView } from '#node/shop/carts/cart.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

let cluster: SimulatedCluster

const item = 'LAMP'

test.each<[string, CartChange]>([
  ['clear', { kind: 'clear' }],
  ['remove', { kind: 'remove', item }],
  ['set', { kind: 'set', item, quantity: 5 }],
])(
  'if a %s change missed items on an incomplete cart, its retry with the same key still reports the cart as incomplete',
  async (_kind, change) => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home } = await cluster.add(user, cluster.host('n1'))
    const [next, third] = cluster.hosts.filter((node) => node !== home) as [Host, Host]
    await cluster.waitFor('the next home has it', () => next.parts.carts.localView(user)?.total === 1_000)
    next.kill()
    await cluster.add(user, home)
    home.kill()
    next.start()
    cluster.cut(next, third)
    await cluster.findHome(user, next)
    const request = async (key: string): Promise<CartView> =>
      (await cluster.run(next.parts.carts.changeAtHome(user, change, key))).cart
    expect((await request('first')).complete).toBe(false)
    cluster.heal()
    expect(await cluster.until(() => next.parts.carts.localView(user)?.complete === true, 20_000)).toBe(true)
    const wanted = change.kind === 'set' ? 5_000 : 0
    expect(await request('first')).toMatchObject({ complete: false, total: wanted + 1_000 })
    expect(await request('second')).toMatchObject({ complete: true, total: wanted })
    expect(await request('second')).toMatchObject({ complete: true, total: wanted })
  },
)
