import { randomUUID } from 'node:crypto'
import type { Context } from 'hono'
import { z } from 'zod'
import type { ClientIpResolver } from '#http/core/server/client-ip.ts'
import type { NodeApi, ApiKey, ApiKeys, People, Person } from '#node/api.ts'
import { descending } from '#util/comparators.ts'
import { dayMs, hourMs, minuteMs } from '#util/durations.ts'
import { SoukError } from '#util/errors.ts'
import type { UserId } from '#util/ids.ts'
import { toTokenStaff, type Role, type Staff } from './roles.ts'
import type { StaffTokens } from './staff-tokens.ts'
import type { TokenSigner } from './tokens.ts'

/** How long a login to the admin lasts, in cluster time. */
export const staffSessionLifetimeMs = 7 * dayMs

/**
 * Routes marked `isSensitive` require that the staff member has logged in, or authenticated again, within
 * this time.
 */
export const freshLoginMs = 15 * minuteMs
/**
 * How long a session lasts without a request, by role. A packer's session lasts a day, so that it survives
 * the night between two shifts.
 */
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
  // `proof` is a keyed signature of the admin token's hash, so a stolen cookie can't be used to guess the
  // admin token offline.
  z.object({ kind: z.literal('admin-token'), name: z.string(), proof: z.array(z.string()).readonly() }),
])
const claimsSchema = z.object({
  id: z.string(),
  loggedInAtMs: z.number(),
  issuedAtMs: z.number(),
  /**
   * The idle timeout of the role at login. It is stored in the token, so that a later change to a role with a
   * longer timeout can't revive an expired session.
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
  /** The time of the login, in cluster time. */
  readonly loggedInAtMs: number
}

/**
 * A session in the list of active sessions. `usedAtMs` is the time of its last request, but may lag by up to
 * five minutes.
 */
export type ListedSession = StaffSession & {
  readonly usedAtMs: number
  readonly address: string
  readonly browser: string
}

/** The services on which staff sessions depend. */
export type SessionDependencies = {
  readonly clientIps: ClientIpResolver
  readonly node: NodeApi
  readonly signer: TokenSigner
  readonly staffTokens: StaffTokens
  readonly people: People
  readonly apiKeys: ApiKeys
}

/** Returns the staff identity of a client that authenticates with this API key. */
export function toKeyStaff({ id, name, role, ends }: ApiKey): Staff {
  return { kind: 'key', id, name, role, ends }
}

/** Explains why API keys and people's logins are refused during a hold, and what to do. */
export const onHoldMessage =
  'the shop is on hold, because its data may be an old copy. API keys and people’s logins work again once your administrator has ended the hold with the command “souk recover”. Until then, use the admin token, for example at /admin/login'

/**
 * Requires this node's copy of the staff credentials to be up to date.
 * @throws `behind` if this node may have missed that a person was removed or a key revoked.
 */
export function requireCurrent({ records, isOnHold }: NodeApi): void {
  if (records.isCurrent()) return
  if (isOnHold()) throw new SoukError('behind', onHoldMessage, { isOnHold: true }, { retryAfterSeconds: 60 })
  const message =
    'this node cannot reach the primary, so it rejects API keys and people’s logins; use another node or the admin token'
  throw new SoukError('behind', message, {}, { retryAfterSeconds: 1 })
}

/**
 * Issues and verifies staff sessions in the admin. A session token only identifies who logged in. Each
 * request looks up whether that person or key still exists, and its current role.
 */
export class StaffSessions {
  readonly #deps: SessionDependencies
  readonly #getAdminHash: () => string

  constructor(deps: SessionDependencies, getAdminHash: () => string) {
    this.#deps = deps
    this.#getAdminHash = getAdminHash
  }

  /**
   * Returns a session token for a person. The token is valid only while the person's `version` is unchanged.
   * To issue a token for a new version without extending the session, pass the original `loggedInAtMs`.
   */
  issueForPerson({ id, version, role }: Person, loggedInAtMs?: number): string {
    return this.#issue({ kind: 'person', id, version }, role, loggedInAtMs)
  }

  /** Returns a session token for somebody who has logged in with an API key or the admin token. */
  issueForKey({ kind, id, name, role }: Staff): string {
    if (kind !== 'admin-token') return this.#issue({ kind: 'key', id }, role)
    return this.#issue({ kind, name, proof: this.proveAdminToken() }, role)
  }

  /**
   * Returns signatures of the current admin token. A session token or link that embeds them becomes invalid
   * when the admin token is replaced.
   */
  proveAdminToken(): readonly string[] {
    return this.#deps.signer.sign('staff', this.#getAdminHash())
  }

  /** Returns whether `proveAdminToken` returned `proof` for the current admin token. */
  isAdminTokenProof(proof: readonly string[]): boolean {
    return this.#deps.signer.verify('staff', this.#getAdminHash(), proof)
  }

  /**
   * Returns the session for a token, or null if it has ended. Unlike `use`, it does not reset the idle
   * timeout.
   * @throws `behind` if this node may have missed a revocation. Never thrown for a session of the admin
   * token.
   */
  find(token: string): StaffSession | null {
    const claims = this.#read(token)
    if (claims === null) return null
    if (claims.subject.kind !== 'admin-token') requireCurrent(this.#deps.node)
    return this.#resolve(claims)
  }

  /**
   * Like `find`, but also resets the session's idle timeout, unless the request is a page's automatic
   * polling.
   */
  use(context: Context, token: string): StaffSession | null {
    const { node, apiKeys, clientIps } = this.#deps
    const session = this.find(token)
    if (session === null) return null
    const isPoll = context.req.method === 'GET' && context.req.header('hx-request') !== undefined
    if (isPoll) return session
    const key = apiKeys.list().find((item) => item.id === session.staff.id)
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

  /**
   * Returns a token which proves that this session's user has just entered their credentials again. See
   * `isFresh`.
   */
  issueConfirmation({ id }: StaffSession): string {
    return this.#deps.staffTokens.sign('confirmation', { id, atMs: this.#deps.node.clusterTime.nowMs() })
  }

  /**
   * Returns whether the session's user has authenticated within the last `freshLoginMs`: either by logging
   * in, or again later, as proven by the token `confirmation`.
   */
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
    // Reuse the revocation list of shoppers' sessions, with a dummy user id. No shopper has the id `staff`,
    // so only a revocation of this session id can match.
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
      const key = apiKeys.list().find((item) => item.id === subject.id)
      if (key === undefined || apiKeys.isExpired(key) || people.requiresPasskeys()) return null
      return { staff: toKeyStaff(key), person: null }
    }
    const person = people.find(subject.id)
    if (person?.version !== subject.version) return null
    const { id, name, role } = person
    return { staff: { kind: 'person', id, name, role, ends: null }, person }
  }
}
