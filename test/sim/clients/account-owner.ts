/**
 * Somebody with an account and many devices. Whatever ends a session, every node refuses it for good; the others go on.
 */
import { dayMs } from '../../../node/kit/ids.ts'
import type { LogIndex, MemberId, UserId } from '../../../node/kit/ids.ts'
import type { Admitted } from '../../../node/accounts/account.ts'
import type { Client } from './client.ts'
import type { Cluster } from '../machines/cluster.ts'
import type { Host } from '../machines/host.ts'
import type { SeededRandom } from '../machines/random.ts'
import { wallStartMs } from '../machines/scheduler.ts'

/** The cause of a session's end: an entry of the log, or a log-off that is on this disk until the log has it. */
type End = 'log' | { readonly host: Host; readonly disk: MemberId }
type Session = {
  readonly id: string
  readonly user: UserId
  readonly since: LogIndex
  /** As its token has it, whatever the clock of the node says where it is logged off. */
  readonly expiresAtMs: number
  end: End | null
}

const email = 'owner@sim.test'

export class AccountOwner {
  readonly #cluster: Cluster
  readonly #client: Client
  readonly #random: SeededRandom
  readonly #sessions: Session[] = []
  #user: UserId | null = null
  /** The one that should be right, and the one that is if a change was not answered. */
  #passwords: [string, string] = ['correct horse', 'battery staple']

  constructor(cluster: Cluster, client: Client, random: SeededRandom) {
    this.#cluster = cluster
    this.#client = client
    this.#random = random
  }

  async live(goesOn: () => boolean): Promise<void> {
    while (goesOn()) {
      await this.#cluster.sleep(this.#random.between(300, 2_500))
      if (this.#user === null) await this.register()
      else await this.#act(this.#user)
    }
  }

  async #act(user: UserId): Promise<void> {
    const draw = this.#random.next()
    if (draw < 0.5) await this.#logOn()
    else if (draw < 0.8) await this.#logOff()
    else if (draw < 0.9) await this.logOffEverywhere(user)
    else await this.#changePassword(user)
  }

  #begin({ user, sessionsSince }: Pick<Admitted, 'user' | 'sessionsSince'>): Session {
    const id = `session-${this.#sessions.length + 1}`
    const expiresAtMs = wallStartMs + this.#cluster.nowMs + 30 * dayMs
    const session = { id, user: user.id, since: sessionsSince, expiresAtMs, end: null }
    this.#sessions.push(session)
    return session
  }

  #endAll(sessions: readonly Session[]): void {
    for (const session of sessions) session.end ??= 'log'
  }

  /** Creates the account with its first session. Returns its user, or null if that failed. */
  async register(): Promise<UserId | null> {
    const [password] = this.#passwords
    const { outcome } = await this.#client.anywhere((api) => api.users.register({ email, password }))
    if (outcome.kind === 'done') this.#user = this.#begin(outcome.value).user
    // An attempt that was not answered may have made it.
    else if ((await this.#logOn()) !== null) this.#user = this.#sessions.at(-1)?.user ?? null
    return this.#user
  }

  async #logOn(): Promise<Session | null> {
    const [password, other] = this.#passwords
    const { outcome } = await this.#client.anywhere((api) => api.users.logOn({ email, password }))
    if (outcome.kind === 'done') return this.#begin(outcome.value)
    if (outcome.kind === 'refused' && outcome.fault.code === 'unauthorized')
      this.#passwords = [other, password]
    return null
  }

  async #logOff(): Promise<void> {
    const open = this.#sessions.filter(({ end }) => end === null)
    if (open.length === 0) return
    const session = this.#random.pick(open)
    const { outcome } = await this.#client.anywhere(async ({ users, logTime }, host) => {
      users.revoke(session.id, session.expiresAtMs)
      // A clock that is weeks ahead has ended the session already.
      const isExpired = session.expiresAtMs <= logTime.nowMs()
      if (!isExpired && !users.isOver(session))
        this.#cluster.violation(`P10: ${host.name} takes ${session.id}, just logged off`)
      return { host, disk: host.id }
    })
    if (outcome.kind === 'done') {
      session.end = outcome.value
      this.#cluster.note(`the owner logs off ${session.id} at ${outcome.value.host.name}`)
    }
    this.#client.count(`log-offs ${outcome.kind}`)
  }

  /** Ends all sessions of the account. */
  async logOffEverywhere(user: UserId): Promise<void> {
    const before = [...this.#sessions]
    const { outcome } = await this.#client.anywhere((api) => api.users.logOffEverywhere(user))
    if (outcome.kind === 'done') this.#endAll(before)
    this.#client.count(`log-offs everywhere ${outcome.kind}`)
  }

  async #changePassword(user: UserId): Promise<void> {
    const before = [...this.#sessions]
    const [current, password] = this.#passwords
    const { outcome } = await this.#client.anywhere((api) =>
      api.users.changePassword({ user, current, password }),
    )
    this.#client.count(`password changes ${outcome.kind}`)
    if (outcome.kind !== 'done') return
    this.#endAll(before)
    this.#passwords = [password, current]
    this.#begin({ user: { id: user, kind: 'account' }, sessionsSince: outcome.value })
  }

  /** Everything has settled: a session that every node must refuse, and one does not; null when there is none. */
  survivor(): string | null {
    for (const { host, life } of this.#cluster.lives())
      for (const session of this.#sessions)
        if (isOverForGood(session) && !life.api.users.isOver(session))
          return `${host.name} takes ${session.id}`
    return null
  }

  /** A new session is taken everywhere. */
  async logOnAgain(): Promise<void> {
    if (this.#user === null) return
    const session = (await this.#logOn()) ?? (await this.#logOn())
    if (session === null)
      return this.#cluster.violation('progress: the owner can’t log on although all is well')
    for (const { host, life } of this.#cluster.lives())
      if (life.api.users.isOver(session))
        this.#cluster.violation(`progress: ${host.name} refuses ${session.id}, which has just begun`)
  }
}

/** A log-off may be gone with the disk that had it, if the log had not taken it yet. */
function isOverForGood({ end }: Session): boolean {
  if (end === null || end === 'log') return end === 'log'
  return !end.host.isRetired && end.host.id === end.disk
}
