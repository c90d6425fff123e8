import type { AuthenticatedUser } from '#node/shop/accounts/account.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import { wallStartMs } from '#test/sim/machines/scheduler.ts'
import { dayMs } from '#util/durations.ts'
import type { LogIndex, MemberId, UserId } from '#util/ids.ts'
import type { Client } from './client.ts'

/**
 * How a session was revoked: by a log entry, or by a logout that only one disk holds until it is committed.
 */
type Revocation = 'log' | { readonly host: Host; readonly disk: MemberId }
type Session = {
  readonly id: string
  readonly user: UserId
  readonly since: LogIndex
  /** The expiry in the session's token, independent of the clock of the node that revokes it. */
  readonly expiresAtMs: number
  end: Revocation | null
}

const email = 'owner@sim.test'

/**
 * A client with one account and many sessions. Checks that every node rejects a revoked session permanently
 * (P10).
 */
export class AccountOwner {
  readonly #cluster: Cluster
  readonly #client: Client
  readonly #random: SeededRandom
  readonly #sessions: Session[] = []
  #user: UserId | null = null
  /** The expected password, and the alternative in case a password change had an unknown outcome. */
  #passwords: [string, string] = ['correct horse', 'battery staple']

  constructor(cluster: Cluster, client: Client, random: SeededRandom) {
    this.#cluster = cluster
    this.#client = client
    this.#random = random
  }

  async run(shouldContinue: () => boolean): Promise<void> {
    while (shouldContinue()) {
      await this.#cluster.sleep(this.#random.between(300, 2_500))
      if (this.#user === null) await this.register()
      else await this.#act(this.#user)
    }
  }

  async #act(user: UserId): Promise<void> {
    const draw = this.#random.next()
    if (draw < 0.5) await this.#logIn()
    else if (draw < 0.8) await this.#logOut()
    else if (draw < 0.9) await this.logOutEverywhere(user)
    else await this.#changePassword(user)
  }

  #addSession({ user, sessionsSince }: Pick<AuthenticatedUser, 'user' | 'sessionsSince'>): Session {
    const id = `session-${this.#sessions.length + 1}`
    const expiresAtMs = wallStartMs + this.#cluster.nowMs + 30 * dayMs
    const session = { id, user: user.id, since: sessionsSince, expiresAtMs, end: null }
    this.#sessions.push(session)
    return session
  }

  #revokeAll(sessions: readonly Session[]): void {
    for (const session of sessions) session.end ??= 'log'
  }

  /** Creates the account with its first session. Returns its user, or null if that failed. */
  async register(): Promise<UserId | null> {
    const [password] = this.#passwords
    const { outcome } = await this.#client.callAnyNode((api) => api.users.register({ email, password }))
    if (outcome.kind === 'done') this.#user = this.#addSession(outcome.value).user
    // An attempt with an unknown outcome may have created the account.
    else if ((await this.#logIn()) !== null) this.#user = this.#sessions.at(-1)?.user ?? null
    return this.#user
  }

  async #logIn(): Promise<Session | null> {
    const [password, other] = this.#passwords
    const { outcome } = await this.#client.callAnyNode((api) => api.users.logIn({ email, password }))
    if (outcome.kind === 'done') return this.#addSession(outcome.value)
    if (outcome.kind === 'refused' && outcome.fault.code === 'unauthorized')
      this.#passwords = [other, password]
    return null
  }

  async #logOut(): Promise<void> {
    const open = this.#sessions.filter(({ end }) => end === null)
    if (open.length === 0) return
    const session = this.#random.pick(open)
    const { outcome } = await this.#client.callAnyNode(async ({ users, clusterTime }, host) => {
      await users.revoke(session.id, session.expiresAtMs)
      // On a node whose clock is weeks ahead, the session has already expired.
      const isExpired = session.expiresAtMs <= clusterTime.nowMs()
      if (!isExpired && !users.isRevoked(session))
        this.#cluster.violation(`P10: ${host.name} accepts ${session.id} right after its logout`)
      return { host, disk: host.id }
    })
    if (outcome.kind === 'done') {
      session.end = outcome.value
      this.#cluster.note(`the owner logs out of ${session.id} at ${outcome.value.host.name}`)
    }
    this.#client.count(`logouts ${outcome.kind}`)
  }

  /** Revokes all sessions of the account. */
  async logOutEverywhere(user: UserId): Promise<void> {
    const before = [...this.#sessions]
    const { outcome } = await this.#client.callAnyNode((api) => api.users.logOutEverywhere(user))
    if (outcome.kind === 'done') this.#revokeAll(before)
    this.#client.count(`logouts everywhere ${outcome.kind}`)
  }

  async #changePassword(user: UserId): Promise<void> {
    const before = [...this.#sessions]
    const [current, password] = this.#passwords
    const { outcome } = await this.#client.callAnyNode((api) =>
      api.users.changePassword({ user, current, password }),
    )
    this.#client.count(`password changes ${outcome.kind}`)
    if (outcome.kind !== 'done') return
    this.#revokeAll(before)
    this.#passwords = [password, current]
    this.#addSession({ user: { id: user, kind: 'account' }, sessionsSince: outcome.value })
  }

  /** Describes a revoked session that some node still accepts, or returns null. Call it after convergence. */
  findAcceptedRevokedSession(): string | null {
    for (const { host, incarnation } of this.#cluster.incarnations())
      for (const session of this.#sessions)
        if (isDurablyRevoked(session) && !incarnation.api.users.isRevoked(session))
          return `${host.name} accepts ${session.id}`
    return null
  }

  /** Logs in and checks that every node accepts the new session. */
  async checkNewLogin(): Promise<void> {
    if (this.#user === null) return
    const session = (await this.#logIn()) ?? (await this.#logIn())
    if (session === null)
      return this.#cluster.violation('progress: the owner can’t log in in a healthy cluster')
    for (const { host, incarnation } of this.#cluster.incarnations())
      if (incarnation.api.users.isRevoked(session))
        this.#cluster.violation(`progress: ${host.name} rejects the new ${session.id}`)
  }
}

/**
 * Whether the revocation must have survived. An uncommitted logout may be lost with the disk that held it.
 */
function isDurablyRevoked({ end }: Session): boolean {
  if (end === null || end === 'log') return end === 'log'
  return !end.host.isRetired && end.host.id === end.disk
}
