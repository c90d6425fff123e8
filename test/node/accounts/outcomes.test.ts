/** A node reports the true outcome of a change to an account. */
import { expect, test } from 'vitest'
import { dayMs } from '../../../node/kit/ids.ts'
import type { UserId } from '../../../node/kit/ids.ts'
import type { Host } from '../../sim/machines/host.ts'
import { startCluster } from '../../worlds/simulated-cluster.ts'

const email = 'ada@example.test'
const password = 'correct horse'

test('a new password is no refusal at a node that can’t apply it for want of space', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const primary = cluster.primary as Host
  const asked = cluster.hosts.find((host) => host !== primary) as Host
  const elsewhere = primary.api.users
  const { user } = await cluster.run(elsewhere.register({ email, password }))
  asked.running.disk.fill(['shop'])
  const next = 'battery staple'
  const change = asked.api.users.changePassword({
    user: user.id,
    current: password,
    password: next,
  })
  await cluster.run(change)
  const { user: known } = await cluster.run(elsewhere.logOn({ email, password: next }))
  expect(known.id).toBe(user.id)
})

test('a log-off that somebody heard of reaches all, also when the node that was asked never comes back', async () => {
  const cluster = await startCluster({ nodes: 6, eligible: 3 })
  const [a, b, c, asked, other, away] = cluster.hosts as [Host, Host, Host, Host, Host, Host]
  const session = { id: 'stolen', user: 'gx' as UserId, since: 0 }
  const isOverAt = (host: Host): boolean => host.api.users.isOver(session)
  const primary = cluster.primary as Host
  const second = [a, b, c].find((host) => host !== primary) as Host
  for (const host of [away, primary, second]) host.kill()
  asked.api.users.revoke('stolen', asked.running.clock.wallMs() + 30 * dayMs)
  await cluster.waitFor('it is heard of', () => isOverAt(other))
  asked.kill()
  for (const host of [primary, second, away]) host.start()
  await cluster.waitFor('all know it', () => [a, b, c, other, away].every(isOverAt))
  expect(asked.isUp).toBe(false)
})
