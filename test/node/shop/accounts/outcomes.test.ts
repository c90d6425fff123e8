/** A node reports the true outcome of a change to an account. */

import { expect, test, vi } from 'vitest'
import { noHome } from '#node/core/homes/retry-policy.ts'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { dayMs } from '#util/durations.ts'
import type { UserId } from '#util/ids.ts'

const email = 'ada@example.test'
const password = 'correct horse'

test('a password change succeeds on a node whose disk is too full to apply it', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const primary = cluster.primary as Host
  const via = cluster.hosts.find((host) => host !== primary) as Host
  const elsewhere = primary.api.users
  const { user } = await cluster.run(elsewhere.register({ email, password }))
  via.running.disk.fill(['shop'])
  const next = 'battery staple'
  const change = via.api.users.changePassword({
    user: user.id,
    current: password,
    password: next,
  })
  await cluster.run(change)
  const { user: known } = await cluster.run(elsewhere.logIn({ email, password: next }))
  expect(known.id).toBe(user.id)
})

test('if the password is reset but the following login fails, the error is outcome-unknown and a retry succeeds', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const { api, parts } = cluster.host('n1')
  const { user } = await cluster.run(api.users.register({ email, password }))
  vi.spyOn(parts.homes, 'assign').mockRejectedValueOnce(noHome('the server set is down'))
  const reset = { user: user.id, since: 0, isLoggedIn: true, password: 'battery staple' }
  await expect(cluster.run(api.users.resetPassword(reset))).rejects.toMatchObject({ code: 'outcome-unknown' })
  expect((await cluster.run(api.users.resetPassword(reset))).user.id).toBe(user.id)
})

test('an account can be deleted even if no home server is available for it', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const { api, parts } = cluster.host('n1')
  const { user } = await cluster.run(api.users.register({ email, password }))
  vi.spyOn(parts.homes, 'assign').mockRejectedValue(noHome('the server set is down'))
  await cluster.run(api.erasures.deleteAccount({ user: user.id, password }))
  const login = api.users.logIn({ email, password })
  await expect(cluster.run(login)).rejects.toMatchObject({ code: 'unauthorized' })
})

test('a gossiped logout reaches all nodes even if the node that received the request never comes back', async () => {
  const cluster = await startCluster({ nodes: 6, eligible: 3 })
  const [a, b, c, via, other, away] = cluster.hosts as [Host, Host, Host, Host, Host, Host]
  const session = { id: 'stolen', user: 'gx' as UserId, since: 0 }
  const isOverAt = (host: Host): boolean => host.api.users.isRevoked(session)
  const primary = cluster.primary as Host
  const second = [a, b, c].find((host) => host !== primary) as Host
  for (const host of [away, primary, second]) host.kill()
  await cluster.run(via.api.users.revoke('stolen', via.running.clock.wallMs() + 30 * dayMs))
  await cluster.waitFor('the revocation arrives', () => isOverAt(other))
  via.kill()
  for (const host of [primary, second, away]) host.start()
  await cluster.waitFor('all know it', () => [a, b, c, other, away].every(isOverAt))
  expect(via.isUp).toBe(false)
})
