/** Guests, accounts, log-on, log-off. */
import { topics } from '../../../node/messages.ts'
import { describe, expect, test, vi } from 'vitest'
import { Fault } from '../../../node/kit/faults.ts'
import type { CommandId, MemberId, UserId } from '../../../node/kit/ids.ts'
import { dayMs, guestId, isGuest } from '../../../node/kit/ids.ts'
import type { Replica } from '../../../node/api.ts'
import type { Host } from '../../sim/machines/host.ts'
import { wallStartMs } from '../../sim/machines/scheduler.ts'
import { startCluster, stockedCluster } from '../../worlds/simulated-cluster.ts'
import type { SimulatedCluster } from '../../worlds/simulated-cluster.ts'

const email = 'ada@example.test'
const password = 'correct horse'

type Users = Replica['users']

async function begin(nodes = 1): Promise<{ cluster: SimulatedCluster; users: Users }> {
  const cluster = await startCluster({ nodes })
  return { cluster, users: cluster.host('n1').api.users }
}

/** Of a user who logged off nothing else. */
function isRevoked(users: Users, id: string): boolean {
  return users.isOver({ id, user: 'gnobody' as UserId, since: 0 })
}

describe('guests', () => {
  test('get an id and a home', async () => {
    const cluster = await startCluster({ nodes: 2 })
    const { user, assignment } = await cluster.run(cluster.host('n1').api.users.createGuest())
    expect(user.kind).toBe('guest')
    expect(isGuest(user.id)).toBe(true)
    expect(assignment.serverSet).toContainEqual(assignment.home)
  })

  test('the id is drawn until a member of its set is alive, at most so often', async () => {
    const settings = { serverSetSize: 1 }
    const cluster = await stockedCluster(2, { hasOwnVoters: true, settings })
    const [dead, alive, asked] = cluster.hosts as [Host, Host, Host]
    dead.kill()
    await cluster.waitFor('its death is known', () => !asked.parts.presence.alive(dead.id))
    for (let count = 0; count < 20; count += 1) {
      const { assignment } = await cluster.run(asked.api.users.createGuest())
      expect(assignment.home.node).toBe(alive.name)
    }
    alive.kill()
    const { homes } = asked.parts
    const draw = vi.spyOn(homes, 'serverSet')
    await expect(cluster.run(asked.api.users.createGuest())).rejects.toMatchObject({ code: 'no-home' })
    expect(draw.mock.calls.length).toBeGreaterThan(1)
    expect(draw.mock.calls.length).toBeLessThan(200)
  })

  test('older ones than the limit have expired; accounts never do', async () => {
    const { cluster, users } = await begin()
    cluster.setLogTime(0)
    const bornDaysAgo = (days: number): UserId =>
      guestId(wallStartMs + cluster.nowMs - days * dayMs, cluster.random.bytes(12))
    expect([0, 30, 31, 400].map((days) => users.isExpired(bornDaysAgo(days)))).toEqual([
      false,
      false,
      true,
      true,
    ])
    expect(users.isExpired(cluster.account())).toBe(false)
  })
})

describe('accounts', () => {
  test('one per address, whatever its spelling; log-on at another node', async () => {
    const cluster = await startCluster({ nodes: 2 })
    const [one, two] = cluster.hosts.map(({ api }) => api.users) as [Users, Users]
    const { user } = await cluster.run(one.register({ email: ' Ada@Example.test ', password, name: ' Ada ' }))
    expect(user).toEqual({ id: user.id, kind: 'account', email: 'ada@example.test', name: 'Ada' })
    await expect(
      cluster.run(two.register({ email: 'ADA@example.TEST', password: 'another one' })),
    ).rejects.toMatchObject({ code: 'email-taken' })
    const again = await cluster.run(two.logOn({ email: 'ada@EXAMPLE.test', password }))
    expect(again.user).toEqual(user)
    expect((await cluster.run(two.describe(user.id))).user).toEqual(user)
  })

  test('decomposed and composed letters are one address', async () => {
    const { cluster, users } = await begin()
    await cluster.run(users.register({ email: 'rene\u0301@example.test', password }))
    await expect(
      cluster.run(users.register({ email: 'ren\u00e9@example.test', password })),
    ).rejects.toMatchObject({ code: 'email-taken' })
  })

  test('a retry with the same id gets the same account', async () => {
    const { cluster, users } = await begin()
    const input = { email, password, id: 'account:1' as CommandId }
    const first = await cluster.run(users.register(input))
    expect((await cluster.run(users.register(input))).user).toEqual(first.user)
  })

  test('a retry after the account was erased makes another one, once; after another password it is refused', async () => {
    const { cluster, users } = await begin()
    const input = { email, password, id: 'account:1' as CommandId }
    const erased = (await cluster.run(users.register(input))).user.id
    await cluster.run(users.deleteAccount({ user: erased, password }))
    const { user } = await cluster.run(users.register(input))
    expect(user.id).not.toBe(erased)
    expect((await cluster.run(users.register(input))).user).toEqual(user)
    await cluster.run(users.changePassword({ user: user.id, current: password, password: 'battery staple' }))
    await expect(cluster.run(users.register(input))).rejects.toMatchObject({ code: 'email-taken' })
  })

  test('that were made and found no home are no refusal: a retry gets the same account', async () => {
    const { cluster, users } = await begin(3)
    const input = { email, password, id: 'register-1' as CommandId }
    const { homes } = cluster.host('n1').parts
    const assign = vi.spyOn(homes, 'assign').mockRejectedValue(new Fault('no-home', 'nobody'))
    await expect(cluster.run(users.register(input))).rejects.toMatchObject({ code: 'outcome-unknown' })
    assign.mockRestore()
    const { user } = await cluster.run(users.register(input))
    expect((await cluster.run(users.logOn({ email: input.email, password }))).user).toEqual(user)
  })

  test('what no log entry may hold never gets there', async () => {
    const { cluster, users } = await begin()
    const run = vi.spyOn(cluster.host('n1').parts.log, 'run')
    for (const wrong of ['x', `${'x'.repeat(260)}@example.test`]) {
      await expect(cluster.run(users.register({ email: wrong, password }))).rejects.toMatchObject({
        code: 'invalid-request',
      })
    }
    expect(run.mock.calls).toEqual([])
  })

  test('a wrong address can’t be told from a wrong password', async () => {
    const { cluster, users } = await begin()
    await cluster.run(users.register({ email, password }))
    const verify = vi.spyOn(cluster.host('n1').parts.hasher, 'verify')
    const failing = async (address: string, given: string): Promise<unknown> => {
      verify.mockClear()
      const end = cluster.run(users.logOn({ email: address, password: given })).catch((one: unknown) => one)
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

  test('without a majority: no log-on; a known account is described from the newest copy', async () => {
    const { cluster, users } = await begin(2)
    const { user } = await cluster.run(users.register({ email, password }))
    await cluster.votersSettle()
    cluster.host('n2').kill()
    await expect(cluster.run(users.logOn({ email, password }))).rejects.toMatchObject({
      code: 'no-primary',
    })
    expect((await cluster.run(users.describe(user.id))).user).toEqual(user)
  })

  test('an account that is gone', async () => {
    const cluster = await startCluster({ nodes: 1 })
    const user = cluster.account()
    await expect(cluster.run(cluster.host('n1').api.users.describe(user))).rejects.toMatchObject({
      code: 'unauthorized',
    })
  })
})

describe('an account that changes', () => {
  test('takes a new password for the old one, and for nothing else', async () => {
    const cluster = await startCluster({ nodes: 2 })
    const [one, two] = cluster.hosts.map(({ api }) => api.users) as [Users, Users]
    const { user } = await cluster.run(one.register({ email, password }))
    const change = (current: string): Promise<number> =>
      cluster.run(two.changePassword({ user: user.id, current, password: 'battery staple' }))
    await expect(change('wrong')).rejects.toMatchObject({ code: 'forbidden' })
    await change(password)
    await expect(change(password)).rejects.toMatchObject({ code: 'forbidden' })
    await expect(cluster.run(one.logOn({ email, password }))).rejects.toMatchObject({
      code: 'unauthorized',
    })
    await cluster.run(one.logOn({ email, password: 'battery staple' }))
  })

  test('of two changes at once one is refused', async () => {
    const { cluster, users } = await begin()
    const { user } = await cluster.run(users.register({ email, password }))
    const change = (by: string) =>
      users.changePassword({ user: user.id, current: password, password: `battery ${by}` })
    const outcomes = await cluster.run(Promise.allSettled([change('one'), change('other')]))
    expect(outcomes).toMatchObject([{ status: 'fulfilled' }, { reason: { code: 'conflict' } }])
  })

  test('is erased with its password only, and its address is free again', async () => {
    const { cluster, users } = await begin(2)
    const { user } = await cluster.run(users.register({ email, password }))
    await expect(
      cluster.run(users.deleteAccount({ user: user.id, password: 'wrong' })),
    ).rejects.toMatchObject({
      code: 'forbidden',
    })
    await cluster.run(users.deleteAccount({ user: user.id, password }))
    await expect(cluster.run(users.describe(user.id))).rejects.toMatchObject({ code: 'unauthorized' })
    await expect(cluster.run(users.deleteAccount({ user: user.id, password }))).rejects.toMatchObject({
      code: 'unauthorized',
    })
    const again = await cluster.run(users.register({ email, password }))
    expect(again.user.id).not.toBe(user.id)
  })

  test('is not a guest', async () => {
    const { cluster, users } = await begin()
    await expect(
      cluster.run(users.changePassword({ user: cluster.guest(), current: password, password })),
    ).rejects.toMatchObject({ code: 'forbidden' })
  })
})

describe('a guest’s cart', () => {
  async function absorbing() {
    const cluster = await startCluster({ nodes: 1 })
    cluster.setLogTime(0)
    const { api, parts } = cluster.host('n1')
    const absorbs = vi.spyOn(parts.carts, 'absorbGuest').mockResolvedValue()
    return { cluster, users: api.users, absorbs }
  }

  test('goes to the account, at registration and at log-on; an expired one does not', async () => {
    const { cluster, users, absorbs } = await absorbing()
    const [first, second] = [cluster.guest(), cluster.guest()]
    const old = guestId(wallStartMs - 31 * dayMs, cluster.random.bytes(12))
    const { user } = await cluster.run(users.register({ email, password, guest: first }))
    await cluster.run(users.logOn({ email, password, guest: second }))
    await cluster.run(users.logOn({ email, password, guest: old }))
    expect(absorbs.mock.calls).toEqual([
      [first, user.id],
      [second, user.id],
    ])
  })

  test('whose home is away is merged later; the log-on succeeds', async () => {
    const { cluster, users, absorbs } = await absorbing()
    absorbs.mockRejectedValue(new Fault('no-home', 'away'))
    const guest = cluster.guest()
    const { user } = await cluster.run(users.register({ email, password, guest }))
    await cluster.runFor(20_000)
    absorbs.mockReset().mockResolvedValue()
    expect(await cluster.until(() => absorbs.mock.calls.length > 0)).toBe(true)
    await cluster.runFor(60_000)
    expect(absorbs.mock.calls).toEqual([[guest, user.id]])
  })
})

describe('log-off', () => {
  test('is known here at once, after a restart, and told to others', async () => {
    const cluster = await startCluster({ nodes: 2 })
    const [one, two] = cluster.hosts as [Host, Host]
    one.api.users.revoke('token', wallStartMs + dayMs)
    expect([one, two].map(({ api }) => isRevoked(api.users, 'token'))).toEqual([true, false])
    await cluster.waitFor('the other knows', () => isRevoked(two.api.users, 'token'))
    for (const host of cluster.hosts) {
      host.kill()
      expect(isRevoked(host.start().api.users, 'token')).toBe(true)
    }
    expect(isRevoked(one.api.users, 'other')).toBe(false)
  })

  test('without a primary all are told by gossip in turn; the log gets each of them once there is one, also after a crash', async () => {
    const cluster = await stockedCluster(2, { hasOwnVoters: true })
    const [one, two, ...voters] = cluster.hosts as [Host, Host, ...Host[]]
    const ids = Array.from({ length: 250 }, (_, number) => `token-${number}`)
    for (const voter of voters) voter.kill()
    for (const id of ids) one.api.users.revoke(id, wallStartMs + dayMs)
    await cluster.waitFor('all are told', () => ids.every((id) => isRevoked(two.api.users, id)))
    for (const host of [one, two]) host.kill()
    one.start()
    const run = vi.spyOn(one.parts.log, 'run')
    for (const voter of voters) voter.start()
    const isLogged = (): boolean => voters.every(({ api }) => ids.every((id) => isRevoked(api.users, id)))
    expect(await cluster.until(isLogged)).toBe(true)
    await cluster.runFor(10_000)
    const publish = vi.spyOn(one.parts.transport, 'publish')
    run.mockClear()
    await cluster.runFor(10_000)
    expect(publish.mock.calls.filter(([topic]) => topic === 'revocations')).toEqual([])
    expect(run.mock.calls.filter(([, { kind }]) => kind === 'tokens.revoke')).toEqual([])
  })

  test('nonsense is neither kept nor passed on; of all others none is forgotten, however many they are', async () => {
    const cluster = await startCluster({ nodes: 1 })
    const { api, parts } = cluster.host('n1')
    const hear = (...tokens: { id: string; expiresAtMs: number }[]) =>
      parts.peers.judge('revocations', { tokens }, 'other' as MemberId)
    const laterMs = wallStartMs + dayMs
    expect(hear()).toBe('ignore')
    expect(hear({ id: 'a', expiresAtMs: wallStartMs - 10_000 })).toBe('ignore')
    expect(hear({ id: 'b', expiresAtMs: 1e300 })).toBe('ignore')
    expect(topics.revocations.safeParse({ tokens: [{ id: '', expiresAtMs: laterMs }] }).success).toBe(false)
    expect(isRevoked(api.users, 'b')).toBe(false)
    for (let batch = 0; batch < 300; batch += 1)
      hear(
        ...Array.from({ length: 100 }, (_, number) => ({ id: `t-${batch}-${number}`, expiresAtMs: laterMs })),
      )
    expect(['t-0-0', 't-299-99'].map((id) => isRevoked(api.users, id))).toEqual([true, true])
  })

  test('what has expired leaves the disk after days of grace', async () => {
    const { cluster, users } = await begin()
    users.revoke('token', wallStartMs + 1_000)
    cluster.setLogTime(6 * dayMs)
    await cluster.runFor(1_300_000)
    expect(isRevoked(users, 'token')).toBe(true)
    cluster.setLogTime(8 * dayMs)
    expect(await cluster.until(() => !isRevoked(users, 'token'), 1_300_000)).toBe(true)
  })
})

describe('events', () => {
  test('reach who listens for the user, until they stop listening', async () => {
    const cluster = await startCluster({ nodes: 1 })
    const [ada, bob] = [cluster.guest(), cluster.guest()]
    const { events } = cluster.host('n1').parts
    const heard: string[] = []
    const listener = (): void => void heard.push('ada')
    const stops = [events.onUser(ada, listener), events.onUser(ada, listener)]
    events.onUser(bob, () => heard.push('bob'))
    const event = { kind: 'order', data: { id: 'o' } } as never
    events.user(ada, event)
    expect(heard).toEqual(['ada', 'ada'])
    for (const stop of [...stops, ...stops]) stop()
    expect(events.hasListener(ada)).toBe(false)
    events.user(ada, event)
    events.stop()
    events.user(bob, event)
    expect(heard).toEqual(['ada', 'ada'])
  })

  test('a listener that fails does not keep others from hearing; the bug comes out', async () => {
    const { events } = (await startCluster({ nodes: 1 })).host('n1').parts
    const heard: string[] = []
    const ada = 'gada' as UserId
    events.onUser(ada, () => {
      throw new Error('a bug')
    })
    const stop = events.onUser(ada, ({ kind }) => heard.push(kind))
    const event = { kind: 'order', data: { id: 'o' } } as never
    expect(() => events.user(ada, event)).toThrow('a bug')
    expect(heard).toEqual(['order'])
    stop()
  })
})
