/** Session revocation on simulated nodes: voters, non-voters, and a node that was down. */

import { expect, test } from 'vitest'
import { startCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { TestStateMachine, memoryStores } from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { dayMs } from '#util/durations.ts'
import { createGuestId, type LogIndex, type UserId } from '#util/ids.ts'

const email = 'ada@example.test'
const password = 'correct horse'
/** Connected nodes reject a revoked session within a second. */
const refusedWithinMs = 1_000
/** Even the smaller number exceeds a page of revocations, which has 5,000. */
const guestsLoggedOut = cases(25_000, 5_500)

type Session = { readonly id: string; readonly user: UserId; readonly since: LogIndex }

function isRevoked(host: Host, session: Session): boolean {
  return host.api.users.isRevoked(session)
}

async function logIn(cluster: SimulatedCluster, host: Host, id: string, given = password): Promise<Session> {
  const { users } = host.api
  const { user, sessionsSince } = await cluster.run(users.logIn({ email, password: given }))
  return { id, user: user.id, since: sessionsSince }
}

async function expectRefused(
  cluster: SimulatedCluster,
  hosts: readonly Host[],
  session: Session,
): Promise<void> {
  const requestedAtMs = cluster.nowMs
  await cluster.waitFor(`${session.id} is refused`, () => hosts.every((host) => isRevoked(host, session)))
  expect(cluster.nowMs - requestedAtMs).toBeLessThanOrEqual(refusedWithinMs)
}

test('changing the password, logging out everywhere and deleting the account each revoke a stolen session on all nodes, even amid many other logouts', async () => {
  const cluster = await startCluster({ nodes: 5, eligible: 3 })
  const [via, , other, , away] = cluster.hosts as [Host, Host, Host, Host, Host]
  const { users, erasures } = via.api
  await cluster.run(users.register({ email, password }))
  const stolen = await logIn(cluster, other, 'stolen')
  const untilMs = via.running.clock.wallMs() + 30 * dayMs
  for (let number = 0; number < guestsLoggedOut; number += 1) void users.revoke(`guest-${number}`, untilMs)
  await cluster.runFor(5_000)
  away.kill()
  const connected = cluster.hosts.filter((host) => host !== away)
  expect(connected.filter((host) => isRevoked(host, stolen))).toEqual([])

  const change = users.changePassword({ user: stolen.user, current: password, password: 'battery staple' })
  const since = await cluster.run(change)
  const fresh = { ...stolen, id: 'fresh', since }
  expect(isRevoked(via, stolen)).toBe(true)
  expect(isRevoked(via, fresh)).toBe(false)
  await expectRefused(cluster, connected, stolen)
  const later = await logIn(cluster, other, 'later', 'battery staple')
  const { api } = away.start()
  await cluster.waitFor('who was away is ready', () => api.cluster.ready().ready)
  for (const host of cluster.hosts) {
    expect(isRevoked(host, fresh)).toBe(false)
    expect(isRevoked(host, later)).toBe(false)
    expect(isRevoked(host, stolen)).toBe(true)
  }

  away.kill()
  await cluster.run(other.api.users.logOutEverywhere(stolen.user))
  for (const session of [fresh, later]) await expectRefused(cluster, connected, session)
  const last = await logIn(cluster, via, 'last', 'battery staple')
  expect(connected.filter((host) => isRevoked(host, last))).toEqual([])
  await cluster.run(erasures.deleteAccount({ user: stolen.user, password: 'battery staple' }))
  expect(isRevoked(via, last)).toBe(true)
  await expectRefused(cluster, connected, last)
  away.start()
  await cluster.waitFor('who was away refuses all', () =>
    [fresh, later, last].every((one) => isRevoked(away, one)),
  )
  expect(cluster.violations).toEqual([])
})

test('no revocation is lost, however many there are, even on a node that was down', async () => {
  const cluster = await startCluster({ nodes: 5, eligible: 3 })
  const [via, other, , , away] = cluster.hosts as [Host, Host, Host, Host, Host]
  away.kill()
  const expiresAtMs = via.running.clock.wallMs() + 30 * dayMs
  const user = createGuestId(0, new Uint8Array(12))
  const sessions: Session[] = []
  for (let number = 0; number < guestsLoggedOut; number += 1) {
    const session = { id: `guest-${number}`, user, since: 0 }
    sessions.push(session)
    const at = number % 2 === 0 ? via : other
    void at.api.users.revoke(session.id, expiresAtMs)
  }
  const last = { id: 'last', user, since: 0 }
  await cluster.runFor(5_000)
  void via.api.users.revoke(last.id, expiresAtMs)
  await expectRefused(
    cluster,
    cluster.hosts.filter((host) => host !== away),
    last,
  )
  away.start()
  await cluster.waitFor('who was away refuses the last', () => isRevoked(away, last))
  for (const host of cluster.hosts)
    expect(sessions.filter((session) => !isRevoked(host, session))).toEqual([])
  expect(cluster.violations).toEqual([])
})

test('revocations are purged from shop.db once their tokens have expired', () => {
  const applying = new TestStateMachine(memoryStores().shop).begin()
  const nowMs = applying.shop.clusterTimeMs()
  const revoke = (id: string, expiresAtMs: number): void =>
    void applying.run({ kind: 'tokens.revoke', tokens: [{ id, expiresAtMs }] })
  revoke('good', nowMs + dayMs)
  for (let number = 0; number < 20; number += 1) revoke(`ended-${number}`, nowMs - 6 * dayMs)
  for (let number = 0; number < 20; number += 1) revoke(`long-ago-${number}`, nowMs - 8 * dayMs)
  const kept = applying.shop.accounts.revokedSince(0, 100).flatMap(({ tokens }) => tokens.map(({ id }) => id))
  expect(kept.length).toBe(21)
  expect(kept[0]).toBe('good')
  expect(kept.some((id) => id.startsWith('long-ago'))).toBe(false)
})
