/**
 * Checks liveness with one link cut: both ends can place orders, and a settings change reaches every node.
 */

import { z } from 'zod'
import type { Setting } from '#node/shop/settings/setting.ts'
import { cutLink } from '#test/sim/faults/network-faults.ts'
import type { Scene } from '#test/sim/faults/scene.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { isSoukError } from '#util/errors.ts'
import type { VariantId } from '#util/ids.ts'

/** The time to detect the cut and open a relayed connection. */
const detourMs = 4_000
const requestsLimitMs = 30_000
/** A lost announcement is repeated after a second. */
const spreadLimitMs = 2_500
const addAttemptsMax = 20

/** Stands in for an API key revocation, which is also a settings change. */
const marker: Setting<string> = { name: 'cut-link', schema: z.string(), initial: '' }

/**
 * Cuts one link of a healthy cluster, reports violations to the cluster, and restores the link. `variant`
 * must be for sale.
 */
export async function checkCutLink(scene: Scene, variant: VariantId): Promise<void> {
  const { cluster } = scene
  if (cluster.inService.length < 3) return
  const { ends, restore } = cutLink(scene)
  await cluster.runFor(detourMs)
  const work = Promise.all(ends.map((host) => orderAndWrite(cluster, host, variant))).then(
    () => 'done',
    (error: unknown) => String(error),
  )
  const outcome = (await cluster.finish(work, requestsLimitMs)) ?? 'no response'
  if (outcome !== 'done') cluster.violation(`progress: with one link cut: ${outcome}`)
  const isEverywhere = (): boolean =>
    cluster.inService.every(({ api }) =>
      ends.every(({ name }) => api.settings.read(marker).value.includes(name)),
    )
  if (!(await cluster.until(isEverywhere, spreadLimitMs)))
    cluster.violation('progress: with one link cut, a revocation does not reach every node')
  restore()
}

async function orderAndWrite(cluster: Cluster, { api, name }: Host, variant: VariantId): Promise<void> {
  const { id: user } = (await api.users.createGuest()).user
  for (let attempt = 1; ; attempt += 1) {
    try {
      await api.carts.change(user, { kind: 'add', variant, quantity: 1 }, 'add')
      break
    } catch (error) {
      // The home server may serve a stale catalog while it installs a snapshot.
      if (!isSoukError(error) || attempt === addAttemptsMax) throw error
      await cluster.sleep(500)
    }
  }
  const { order } = await api.orders.place(user, { key: 'order', hash: '*' })
  if (order.status === 'pending') throw new Error(`an order at ${name} has no decision`)
  await api.settings.update(marker, (names) => `${names} ${name}`)
}
