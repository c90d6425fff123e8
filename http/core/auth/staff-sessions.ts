import { randomUUID } from 'node:crypto'
import type { Context } from 'hono'
import { z } from 'zod'
import type { ClientIpResolver } from '#http/core/server/client-ip.ts'
import type { NodeApi, ApiKey, ApiKeys, People, Person } from '#node/api.ts'
import { dayMs, hourMs, minuteMs } from '#util/durations.ts'
import { SoukError } from '#util/errors.ts'
import type { UserId } from '#util/ids.ts'
import { descending } from '#util/lists.ts'
import { toTokenStaff, type Role, type Staff } from './roles.ts'
import type { StaffTokens } from './staff-tokens.ts'
import type { TokenSigner } from './tokens.ts'

/** How long a login to the admin lasts, in cluster time. */
export const staffSessionLifetimeMs = 7 * dayMs

/** For how long after a login, or its confirmation, a session may use the routes with `isSensitive`. */
export const freshLoginMs = 15 * minuteMs
/** How long a session lasts without a request. A packer's outlasts the night between two shifts. */
export const idleTimeoutsMs: { readonly [role in Role]: number } = {
  owner: 2 * hourMs,
  operator: 2 * hourMs,
  manager: 8 * hourMs,
  catalog: 8 * hourMs,
  accountant: 8 * hourMs,
  orders: 8 * hourMs,
  reader: 8 * hourMs,
  packer: dayMs,
}
const browserLengthMax = 200

const subjectSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('person'), id: z.string(), version: z.int() }),
  z.object({ kind: z.literal('key'), id: z.string() }),
  // The proof is a signature of the admin token, so the cookie does not help to guess it.
  z.object({ kind: z.literal('admin-token'), name: z.string(), proof: z.array(z.string()).readonly() }),
])
const claimsSchema = z.object({
  id: z.string(),
  loggedInAtMs: z.number(),
  issuedAtMs: z.number(),
  /**
   * The timeout of the person's role at login. A later role with a longer timeout must not revive a session
   * that has expired.
   */
  idleTimeoutMs: z.number(),
  cluster: z.string(),
  subject: subjectSchema,
})
const confirmationSchema = z.object({ id: z.string(), atMs: z.number() })
type Claims = z.infer<typeof claimsSchema>

/** A valid login to the admin. `person` is null for an API key and the admin token. */
export type StaffSession = {
  readonly id: string
  readonly staff: Staff
  readonly person: Person | null
  /** In cluster time. */
  readonly loggedInAtMs: number
}

/** A session with its last recorded use, which is up to five minutes older than its last request. */
export type ListedSession = StaffSession & {
  readonly usedAtMs: number
  readonly address: string
  readonly browser: string
}

type Dependencies = {
  readonly clientIps: ClientIpResolver
  readonly node: NodeApi
  readonly signer: TokenSigner
  readonly staffTokens: StaffTokens
  readonly people: People
  readonly apiKeys: ApiKeys
}

/** Returns the identity of whoever has the key. */
export function toKeyStaff({ id, name, role, ends }: ApiKey): Staff {
  return { kind: 'key', id, name, role, ends }
}

/** @throws `behind` if this node may have missed that a person was removed or a key revoked */
export function requireCurrent({ records }: NodeApi): void {
  if (records.isCurrent()) return
  const message =
    'this node cannot reach the primary, so it rejects API keys and people’s logins; use another node or the admin token'
  throw new SoukError('behind', message, {}, { retryAfterSeconds: 1 })
}

/**
 * The sessions of the admin. A token names who logged in. Their role, and whether they still exist, is read
 * at each request.
 */
export class StaffSessions {
  readonly #deps: Dependencies
  readonly #getAdminHash: () => string

  constructor(deps: Dependencies, getAdminHash: () => string) {
    this.#deps = deps
    this.#getAdminHash = getAdminHash
  }

  /**
   * Returns the token of a person's session. Pass `loggedInAtMs` to continue a login at the person's new
   * version.
   */
  issueForPerson({ id, version, role }: Person, loggedInAtMs?: number): string {
    return this.#issue({ kind: 'person', id, version }, role, loggedInAtMs)
  }

  /** Returns the token of a session for somebody who has shown an API key or the admin token. */
  issueForKey({ kind, id, name, role }: Staff): string {
    if (kind !== 'admin-token') return this.#issue({ kind: 'key', id }, role)
    return this.#issue({ kind, name, proof: this.proveAdminToken() }, role)
  }

  /** Returns a value for a token that must end when the admin token is replaced. */
  proveAdminToken(): readonly string[] {
    return this.#deps.signer.sign('staff', this.#getAdminHash())
  }

  /** Returns whether `proveAdminToken` returned `proof` for the current admin token. */
  isAdminTokenProof(proof: readonly string[]): boolean {
    return this.#deps.signer.verify('staff', this.#getAdminHash(), proof)
  }

  /**
   * Returns the session, or null if it has ended. This does not count as a use.
   * @throws `behind`, but never for the admin token
   */
  find(token: string): StaffSession | null {
    const claims = this.#read(token)
    if (claims === null) return null
    if (claims.subject.kind !== 'admin-token') requireCurrent(this.#deps.node)
    return this.#resolve(claims)
  }

  /** Like `find`, and keeps the session from becoming idle, unless the request is a page's polling. */
  use(context: Context, token: string): StaffSession | null {
    const { node, apiKeys, clientIps } = this.#deps
    const session = this.find(token)
    if (session === null) return null
    const isPoll = context.req.method === 'GET' && context.req.header('hx-request') !== undefined
    if (isPoll) return session
    const key = apiKeys.list().find(({ id }) => id === session.staff.id)
    if (key !== undefined) apiKeys.recordUse(key)
    node.sessionUses.record({
      id: session.id,
      claims: JSON.stringify(this.#read(token)),
      usedAtMs: node.clusterTime.nowMs(),
      address: clientIps.of(context),
      browser: (context.req.header('user-agent') ?? '').replace(/[^ -~]/g, '').slice(0, browserLengthMax),
    })
    return session
  }

  /** Returns the sessions that have not ended, the last used first. */
  list(): ListedSession[] {
    const listed = this.#deps.node.sessionUses.list().flatMap(({ claims: json, ...use }) => {
      const { data: claims } = claimsSchema.safeParse(JSON.parse(json))
      const session = claims !== undefined && this.#isOpen(claims) ? this.#resolve(claims) : null
      return session === null ? [] : [{ ...use, ...session }]
    })
    return listed.toSorted(descending(({ usedAtMs }) => usedAtMs))
  }

  /** Returns a token that says that the session's holder has just shown their credentials again. */
  issueConfirmation({ id }: StaffSession): string {
    return this.#deps.staffTokens.sign('confirmation', { id, atMs: this.#deps.node.clusterTime.nowMs() })
  }

  /** Returns whether the login, or the `confirmation` of this session, is younger than `freshLoginMs`. */
  isFresh({ id, loggedInAtMs }: StaffSession, confirmation: string): boolean {
    const { staffTokens, node } = this.#deps
    const confirmed = staffTokens.verify('confirmation', confirmationSchema, confirmation)
    return node.clusterTime.nowMs() - (confirmed?.id === id ? confirmed.atMs : loggedInAtMs) < freshLoginMs
  }

  /** Ends the session with this token, like `revoke`. */
  async end(token: string): Promise<void> {
    const claims = this.#read(token)
    if (claims !== null) await this.revoke(claims)
  }

  /** Ends a session on every node. Like a shopper's logout, it needs no primary. */
  async revoke({ id, loggedInAtMs }: Pick<StaffSession, 'id' | 'loggedInAtMs'>): Promise<void> {
    await this.#deps.node.users.revoke(id, loggedInAtMs + staffSessionLifetimeMs)
  }

  #issue(subject: Claims['subject'], role: Role, loggedInAtMs?: number): string {
    const { staffTokens, node } = this.#deps
    const issuedAtMs = node.clusterTime.nowMs()
    const times = {
      loggedInAtMs: loggedInAtMs ?? issuedAtMs,
      issuedAtMs,
      idleTimeoutMs: idleTimeoutsMs[role],
    }
    return staffTokens.sign('session', { id: randomUUID(), cluster: node.users.cluster(), ...times, subject })
  }

  #read(token: string): Claims | null {
    const claims = this.#deps.staffTokens.verify('session', claimsSchema, token)
    return claims !== null && this.#isOpen(claims) ? claims : null
  }

  #isOpen({ id, cluster, loggedInAtMs }: Claims): boolean {
    const { users, clusterTime } = this.#deps.node
    if (cluster !== users.cluster() || loggedInAtMs + staffSessionLifetimeMs <= clusterTime.nowMs())
      return false
    // No shopper has this user id, so only the revocation of the session's own id counts.
    return !users.isRevoked({ id, user: 'staff' as UserId, since: 0 })
  }

  #resolve({ id, subject, loggedInAtMs, issuedAtMs, idleTimeoutMs }: Claims): StaffSession | null {
    const { sessionUses, clusterTime } = this.#deps.node
    const holder = this.#findHolder(subject)
    if (holder === null) return null
    const idleMs = clusterTime.nowMs() - Math.max(issuedAtMs, sessionUses.lastUsedAtMs(id))
    const isIdle = idleMs >= Math.min(idleTimeoutMs, idleTimeoutsMs[holder.staff.role])
    return isIdle ? null : { id, ...holder, loggedInAtMs }
  }

  #findHolder(subject: Claims['subject']): Pick<StaffSession, 'staff' | 'person'> | null {
    const { people, apiKeys } = this.#deps
    if (subject.kind === 'admin-token')
      return this.isAdminTokenProof(subject.proof)
        ? { staff: toTokenStaff(subject.name), person: null }
        : null
    if (subject.kind === 'key') {
      const key = apiKeys.list().find(({ id }) => id === subject.id)
      if (key === undefined || apiKeys.isExpired(key) || people.requiresPasskeys()) return null
      return { staff: toKeyStaff(key), person: null }
    }
    const person = people.find(subject.id)
    if (person?.version !== subject.version) return null
    const { id, name, role } = person
    return { staff: { kind: 'person', id, name, role, ends: null }, person }
  }
}
