import { describe, expect, test, vi } from 'vitest'
import type { NodeApi } from '#node/api.ts'
import { revocationsTopic } from '#node/shop/accounts/messages.ts'
import { startCluster, stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { wallStartMs } from '#test/sim/machines/scheduler.ts'
import { dayMs } from '#util/durations.ts'
import { SoukError } from '#util/errors.ts'
import { createGuestId, isGuest, type CommandId, type MemberId, type UserId } from '#util/ids.ts'

const email = 'ada@example.test'
const password = 'correct horse'

type Users = NodeApi['users']

async function begin(
  nodes = 1,
): Promise<{ cluster: SimulatedCluster; users: Users; erasures: NodeApi['erasures'] }> {
  const cluster = await startCluster({ nodes })
  const { users, erasures } = cluster.host('n1').api
  return { cluster, users, erasures }
}

/** Checks a token of a user who has no other revocations. */
function isRevoked(users: Users, id: string): boolean {
  return users.isRevoked({ id, user: 'gnobody' as UserId, since: 0 })
}

describe('guests', () => {
  test('a new guest gets an id and a home server', async () => {
    const cluster = await startCluster({ nodes: 2 })
    const { user, assignment } = await cluster.run(cluster.host('n1').api.users.createGuest())
    expect(user.kind).toBe('guest')
    expect(isGuest(user.id)).toBe(true)
    expect(assignment.serverSet).toContainEqual(assignment.home)
  })

  test('a new guest gets an id whose home server is alive, and creation gives up after a bounded number of attempts if none is', async () => {
    const nodeConfig = { serverSetSize: 1 }
    const cluster = await stockedCluster(2, { hasOwnVoters: true, nodeConfig })
    const [dead, alive, via] = cluster.hosts as [Host, Host, Host]
    dead.kill()
    await cluster.waitFor('its death is known', () => !via.parts.failureDetector.alive(dead.id))
    for (let count = 0; count < 20; count += 1) {
      const { assignment } = await cluster.run(via.api.users.createGuest())
      expect(assignment.home.node).toBe(alive.name)
    }
    alive.kill()
    const { homes } = via.parts
    const draw = vi.spyOn(homes, 'serverSet')
    await expect(cluster.run(via.api.users.createGuest())).rejects.toMatchObject({ code: 'no-home' })
    expect(draw.mock.calls.length).toBeGreaterThan(1)
    expect(draw.mock.calls.length).toBeLessThan(200)
  })

  test('a guest expires after 30 days, but an account never does', async () => {
    const { cluster, users } = await begin()
    cluster.setClusterTime(0)
    const bornDaysAgo = (days: number): UserId =>
      createGuestId(wallStartMs + cluster.nowMs - days * dayMs, cluster.random.bytes(12))
    expect([0, 30, 31, 400].filter((days) => users.isExpired(bornDaysAgo(days)))).toEqual([31, 400])
    expect(users.isExpired(cluster.account())).toBe(false)
  })
})

describe('accounts', () => {
  test('an email address identifies the same account on every node, regardless of case and surrounding spaces', async () => {
    const cluster = await startCluster({ nodes: 2 })
    const [one, two] = cluster.hosts.map(({ api }) => api.users) as [Users, Users]
    const { user } = await cluster.run(one.register({ email: ' Ada@Example.test ', password, name: ' Ada ' }))
    expect(user).toEqual({ id: user.id, kind: 'account', email: 'ada@example.test', name: 'Ada' })
    await expect(
      cluster.run(two.register({ email: 'ADA@example.TEST', password: 'another one' })),
    ).rejects.toMatchObject({ code: 'email-taken' })
    const again = await cluster.run(two.logIn({ email: 'ada@EXAMPLE.test', password }))
    expect(again.user).toEqual(user)
    expect((await cluster.run(two.describe(user.id))).user).toEqual(user)
  })

  test('an email address is the same whether its accented letters are composed or decomposed in Unicode', async () => {
    const { cluster, users } = await begin()
    await cluster.run(users.register({ email: 'rene\u0301@example.test', password }))
    await expect(
      cluster.run(users.register({ email: 'ren\u00e9@example.test', password })),
    ).rejects.toMatchObject({ code: 'email-taken' })
  })

  test('retrying a registration with the same request id returns the same account', async () => {
    const { cluster, users } = await begin()
    const input = { email, password, id: 'account:1' as CommandId }
    const first = await cluster.run(users.register(input))
    expect((await cluster.run(users.register(input))).user).toEqual(first.user)
  })

  test('a retried registration creates a new account if the first was erased, and fails if the account’s password has changed', async () => {
    const { cluster, users, erasures } = await begin()
    const input = { email, password, id: 'account:1' as CommandId }
    const erased = (await cluster.run(users.register(input))).user.id
    await cluster.run(erasures.deleteAccount({ user: erased, password }))
    const { user } = await cluster.run(users.register(input))
    expect(user.id).not.toBe(erased)
    expect((await cluster.run(users.register(input))).user).toEqual(user)
    await cluster.run(users.changePassword({ user: user.id, current: password, password: 'battery staple' }))
    await expect(cluster.run(users.register(input))).rejects.toMatchObject({ code: 'email-taken' })
  })

  test('if the account is created but no home server can be assigned, registration reports an unknown outcome and can be retried', async () => {
    const { cluster, users } = await begin(3)
    const input = { email, password, id: 'register-1' as CommandId }
    const { homes } = cluster.host('n1').parts
    const assign = vi.spyOn(homes, 'assign').mockRejectedValue(new SoukError('no-home', 'nobody'))
    await expect(cluster.run(users.register(input))).rejects.toMatchObject({ code: 'outcome-unknown' })
    assign.mockRestore()
    const { user } = await cluster.run(users.register(input))
    expect((await cluster.run(users.logIn({ email: input.email, password }))).user).toEqual(user)
  })

  test('a registration with an invalid email address is rejected before anything is proposed to the log', async () => {
    const { cluster, users } = await begin()
    const run = vi.spyOn(cluster.host('n1').parts.log, 'propose')
    for (const wrong of ['x', `${'x'.repeat(260)}@example.test`]) {
      await expect(cluster.run(users.register({ email: wrong, password }))).rejects.toMatchObject({
        code: 'invalid-request',
      })
    }
    expect(run.mock.calls).toEqual([])
  })

  test('a login with an unknown email address fails in the same way as one with a wrong password', async () => {
    const { cluster, users } = await begin()
    await cluster.run(users.register({ email, password }))
    const verify = vi.spyOn(cluster.host('n1').parts.hasher, 'verify')
    const failing = async (address: string, given: string): Promise<unknown> => {
      verify.mockClear()
      const end = cluster.run(users.logIn({ email: address, password: given })).catch((one: unknown) => one)
      const error: unknown = await end
      // The same work is done in either case.
      expect(verify).toHaveBeenCalledTimes(1)
      return error
    }
    const wrongPassword = await failing('ada@example.test', 'wrong')
    const wrongAddress = await failing('bob@example.test', password)
    const overlong = await failing(`${'x'.repeat(300)}@example.test`, password)
    expect(wrongPassword).toMatchObject({ code: 'unauthorized' })
    expect(wrongAddress).toEqual(wrongPassword)
    expect(overlong).toEqual(wrongPassword)
  })

  test('without a quorum, login fails and profiles come from a stale read', async () => {
    const { cluster, users } = await begin(2)
    const { user } = await cluster.run(users.register({ email, password }))
    await cluster.waitForVoters()
    cluster.host('n2').kill()
    await expect(cluster.run(users.logIn({ email, password }))).rejects.toMatchObject({
      code: 'no-primary',
    })
    expect((await cluster.run(users.describe(user.id))).user).toEqual(user)
  })

  test('reading the profile of an account that does not exist fails as unauthorized', async () => {
    const cluster = await startCluster({ nodes: 1 })
    const user = cluster.account()
    await expect(cluster.run(cluster.host('n1').api.users.describe(user))).rejects.toMatchObject({
      code: 'unauthorized',
    })
  })
})

describe('account changes', () => {
  test('changing the password requires the current one', async () => {
    const cluster = await startCluster({ nodes: 2 })
    const [one, two] = cluster.hosts.map(({ api }) => api.users) as [Users, Users]
    const { user } = await cluster.run(one.register({ email, password }))
    const change = (current: string): Promise<number> =>
      cluster.run(two.changePassword({ user: user.id, current, password: 'battery staple' }))
    await expect(change('wrong')).rejects.toMatchObject({ code: 'forbidden' })
    await change(password)
    await expect(change(password)).rejects.toMatchObject({ code: 'forbidden' })
    await expect(cluster.run(one.logIn({ email, password }))).rejects.toMatchObject({
      code: 'unauthorized',
    })
    await cluster.run(one.logIn({ email, password: 'battery staple' }))
  })

  test('one of two concurrent password changes is rejected', async () => {
    const { cluster, users } = await begin()
    const { user } = await cluster.run(users.register({ email, password }))
    const change = (by: string) =>
      users.changePassword({ user: user.id, current: password, password: `battery ${by}` })
    const outcomes = await cluster.run(Promise.allSettled([change('one'), change('other')]))
    expect(outcomes).toMatchObject([{ status: 'fulfilled' }, { reason: { code: 'conflict' } }])
  })

  test('deleting an account requires its password, and makes its email address available again', async () => {
    const { cluster, users, erasures } = await begin(2)
    const { user } = await cluster.run(users.register({ email, password }))
    await expect(
      cluster.run(erasures.deleteAccount({ user: user.id, password: 'wrong' })),
    ).rejects.toMatchObject({
      code: 'forbidden',
    })
    await cluster.run(erasures.deleteAccount({ user: user.id, password }))
    await expect(cluster.run(users.describe(user.id))).rejects.toMatchObject({ code: 'unauthorized' })
    await expect(cluster.run(erasures.deleteAccount({ user: user.id, password }))).rejects.toMatchObject({
      code: 'unauthorized',
    })
    const again = await cluster.run(users.register({ email, password }))
    expect(again.user.id).not.toBe(user.id)
  })

  test('a guest cannot change a password', async () => {
    const { cluster, users } = await begin()
    await expect(
      cluster.run(users.changePassword({ user: cluster.guest(), current: password, password })),
    ).rejects.toMatchObject({ code: 'forbidden' })
  })
})

describe('a guest’s cart', () => {
  async function absorbing() {
    const cluster = await startCluster({ nodes: 1 })
    cluster.setClusterTime(0)
    const { api, parts } = cluster.host('n1')
    const absorbs = vi.spyOn(parts.carts, 'mergeGuest').mockResolvedValue()
    return { cluster, users: api.users, absorbs }
  }

  test('is merged into the account’s cart at registration and at login, unless the guest has expired', async () => {
    const { cluster, users, absorbs } = await absorbing()
    const first = cluster.guest()
    const second = cluster.guest()
    const old = createGuestId(wallStartMs - 31 * dayMs, cluster.random.bytes(12))
    const { user } = await cluster.run(users.register({ email, password, guest: first }))
    await cluster.run(users.logIn({ email, password, guest: second }))
    await cluster.run(users.logIn({ email, password, guest: old }))
    expect(absorbs.mock.calls).toEqual([
      [first, user.id],
      [second, user.id],
    ])
  })

  test('is merged later if its home server is unreachable, and the login still succeeds', async () => {
    const { cluster, users, absorbs } = await absorbing()
    absorbs.mockRejectedValue(new SoukError('no-home', 'away'))
    const guest = cluster.guest()
    const { user } = await cluster.run(users.register({ email, password, guest }))
    await cluster.runFor(20_000)
    absorbs.mockReset().mockResolvedValue()
    expect(await cluster.until(() => absorbs.mock.calls.length > 0)).toBe(true)
    await cluster.runFor(60_000)
    expect(absorbs.mock.calls).toEqual([[guest, user.id]])
  })
})

describe('logout', () => {
  test('a logout takes effect on its node before the response, survives a restart, and reaches the other nodes', async () => {
    const cluster = await startCluster({ nodes: 2 })
    const [one, two] = cluster.hosts as [Host, Host]
    const logout = one.api.users.revoke('token', wallStartMs + dayMs)
    const seen = logout.then(() => ({
      atOne: isRevoked(one.api.users, 'token'),
      atTwo: isRevoked(two.api.users, 'token'),
    }))
    expect(await cluster.run(seen)).toEqual({ atOne: true, atTwo: false })
    await cluster.waitFor('the other knows', () => isRevoked(two.api.users, 'token'))
    for (const host of cluster.hosts) {
      host.kill()
      expect(isRevoked(host.start().api.users, 'token')).toBe(true)
    }
    expect(isRevoked(one.api.users, 'other')).toBe(false)
  })

  test('a logout is acknowledged only after an fsync, which does not block the event loop', async () => {
    const { cluster, users } = await begin()
    const fsync = Promise.withResolvers<void>()
    const { local } = cluster.host('n1').stores.connections
    const flushed = vi.spyOn(local, 'flushed').mockReturnValue(fsync.promise)
    let isAcknowledged = false
    const logout = users.revoke('token', wallStartMs + dayMs).then(() => void (isAcknowledged = true))
    await cluster.runFor(1_000)
    expect(isRevoked(users, 'token')).toBe(true)
    expect(isAcknowledged).toBe(false)
    flushed.mockRestore()
    fsync.resolve()
    await cluster.run(logout)
  })

  test('a logout spreads by gossip while there is no primary, and is committed to the log once there is one, even after a crash', async () => {
    const cluster = await stockedCluster(2, { hasOwnVoters: true })
    const [one, two, ...voters] = cluster.hosts as [Host, Host, ...Host[]]
    const ids = Array.from({ length: 250 }, (_, number) => `token-${number}`)
    for (const voter of voters) voter.kill()
    await cluster.run(Promise.all(ids.map((id) => one.api.users.revoke(id, wallStartMs + dayMs))))
    await cluster.waitFor('all are notified', () => ids.every((id) => isRevoked(two.api.users, id)))
    for (const host of [one, two]) host.kill()
    one.start()
    const run = vi.spyOn(one.parts.log, 'propose')
    for (const voter of voters) voter.start()
    const isLogged = (): boolean => voters.every(({ api }) => ids.every((id) => isRevoked(api.users, id)))
    expect(await cluster.until(isLogged)).toBe(true)
    await cluster.runFor(10_000)
    const publish = vi.spyOn(one.parts.transport, 'publish')
    run.mockClear()
    await cluster.runFor(10_000)
    expect(publish.mock.calls.filter(([topic]) => topic === 'revocations')).toEqual([])
    expect(run.mock.calls.filter(([{ kind }]) => kind === 'tokens.revoke')).toEqual([])
  })

  test('a node ignores gossiped logouts that are expired or malformed, and stores any number of valid ones', async () => {
    const cluster = await startCluster({ nodes: 1 })
    const { api, parts } = cluster.host('n1')
    const hear = (...tokens: { id: string; expiresAtMs: number }[]) =>
      parts.rpc.validate('revocations', { tokens }, 'other' as MemberId)
    const laterMs = wallStartMs + dayMs
    expect(hear()).toBe('ignore')
    expect(hear({ id: 'a', expiresAtMs: wallStartMs - 10_000 })).toBe('ignore')
    expect(hear({ id: 'b', expiresAtMs: 1e300 })).toBe('ignore')
    expect(revocationsTopic.message.safeParse({ tokens: [{ id: '', expiresAtMs: laterMs }] }).success).toBe(
      false,
    )
    expect(isRevoked(api.users, 'b')).toBe(false)
    for (let batch = 0; batch < 300; batch += 1)
      hear(
        ...Array.from({ length: 100 }, (_, number) => ({
          id: `t-${batch}-${number}`,
          expiresAtMs: laterMs,
        })),
      )
    expect(isRevoked(api.users, 't-0-0')).toBe(true)
    expect(isRevoked(api.users, 't-299-99')).toBe(true)
  })

  test('expired revocations are purged after the grace period', async () => {
    const { cluster, users } = await begin()
    await cluster.run(users.revoke('token', wallStartMs + 1_000))
    cluster.setClusterTime(6 * dayMs)
    await cluster.fastForward(1_300_000)
    expect(isRevoked(users, 'token')).toBe(true)
    cluster.setClusterTime(8 * dayMs)
    await cluster.fastForward(1_300_000)
    expect(isRevoked(users, 'token')).toBe(false)
  })
})

describe('events', () => {
  test('a user’s events reach that user’s listeners until they unsubscribe', async () => {
    const cluster = await startCluster({ nodes: 1 })
    const ada = cluster.guest()
    const bob = cluster.guest()
    const { userEvents: events } = cluster.host('n1').parts
    const received: string[] = []
    const listener = (): void => void received.push('ada')
    const stops = [events.subscribe(ada, listener), events.subscribe(ada, listener)]
    events.subscribe(bob, () => received.push('bob'))
    const event = { kind: 'order', data: { id: 'o' } }
    events.emit(ada, event)
    expect(received).toEqual(['ada', 'ada'])
    for (const stop of [...stops, ...stops]) stop()
    expect(events.hasListener(ada)).toBe(false)
    events.emit(ada, event)
    events.stop()
    events.emit(bob, event)
    expect(received).toEqual(['ada', 'ada'])
  })

  test('if one listener throws, the other listeners still get the event, and the error is rethrown', async () => {
    const { userEvents: events } = (await startCluster({ nodes: 1 })).host('n1').parts
    const received: string[] = []
    const ada = 'gada' as UserId
    events.subscribe(ada, () => {
      throw new Error('a bug')
    })
    const stop = events.subscribe(ada, ({ kind }) => received.push(kind))
    const event = { kind: 'order', data: { id: 'o' } }
    expect(() => events.emit(ada, event)).toThrow('a bug')
    expect(received).toEqual(['order'])
    stop()
  })
})
