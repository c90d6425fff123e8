import { randomUUID } from 'node:crypto'
import { z } from 'zod'
import type { NodeApi, ApiKey, ApiKeys, People, Person } from '../../../node/api.ts'
import { dayMs } from '../../../node/util/durations.ts'
import { SoukError } from '../../../node/util/errors.ts'
import type { UserId } from '../../../node/util/ids.ts'
import { toTokenStaff, type Staff } from './roles.ts'
import type { StaffTokens } from './staff-tokens.ts'
import type { TokenSigner } from './tokens.ts'

/** How long a login to the admin lasts, in cluster time. */
export const staffSessionLifetimeMs = 7 * dayMs

const subjectSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('person'), id: z.string(), version: z.int() }),
  z.object({ kind: z.literal('key'), id: z.string() }),
  // The proof is a signature of the admin token, so the cookie does not help to guess it.
  z.object({ kind: z.literal('admin-token'), name: z.string(), proof: z.array(z.string()).readonly() }),
])
const claimsSchema = z.object({ id: z.string(), loggedInAtMs: z.number(), subject: subjectSchema })
type Claims = z.infer<typeof claimsSchema>

/** A valid login to the admin. `person` is null for an API key and the admin token. */
export type StaffSession = {
  readonly staff: Staff
  readonly person: Person | null
  /** In cluster time. */
  readonly loggedInAtMs: number
}

type Dependencies = {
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
  issueForPerson({ id, version }: Person, loggedInAtMs?: number): string {
    return this.#issue({ kind: 'person', id, version }, loggedInAtMs)
  }

  /** Returns the token of a session for somebody who has shown an API key or the admin token. */
  issueForKey({ kind, id, name }: Staff): string {
    if (kind !== 'admin-token') return this.#issue({ kind: 'key', id })
    return this.#issue({ kind, name, proof: this.#deps.signer.sign('staff', this.#getAdminHash()) })
  }

  /**
   * Returns the session, or null if it has ended.
   * @throws `behind`, but never for the admin token
   */
  find(token: string): StaffSession | null {
    const { node, signer, people, apiKeys } = this.#deps
    const claims = this.#read(token)
    if (claims === null) return null
    const { subject, loggedInAtMs } = claims
    if (subject.kind === 'admin-token') {
      const isValid = signer.verify('staff', this.#getAdminHash(), subject.proof)
      return isValid ? { staff: toTokenStaff(subject.name), person: null, loggedInAtMs } : null
    }
    requireCurrent(node)
    if (subject.kind === 'key') {
      const key = apiKeys.list().find(({ id }) => id === subject.id)
      if (key === undefined || apiKeys.isExpired(key)) return null
      apiKeys.recordUse(key)
      return { staff: toKeyStaff(key), person: null, loggedInAtMs }
    }
    const person = people.find(subject.id)
    if (person?.version !== subject.version) return null
    const { id, name, role } = person
    return { staff: { kind: 'person', id, name, role, ends: null }, person, loggedInAtMs }
  }

  /** Ends a session on every node. Like a shopper's logout, it needs no primary. */
  async end(token: string): Promise<void> {
    const claims = this.#read(token)
    if (claims !== null)
      await this.#deps.node.users.revoke(claims.id, claims.loggedInAtMs + staffSessionLifetimeMs)
  }

  #issue(subject: Claims['subject'], loggedInAtMs = this.#deps.node.clusterTime.nowMs()): string {
    return this.#deps.staffTokens.sign('session', { id: randomUUID(), loggedInAtMs, subject })
  }

  #read(token: string): Claims | null {
    const { staffTokens, node } = this.#deps
    const claims = staffTokens.verify('session', claimsSchema, token)
    if (claims === null || claims.loggedInAtMs + staffSessionLifetimeMs <= node.clusterTime.nowMs())
      return null
    // No shopper has this user id, so only the revocation of the session's own id counts.
    return node.users.isRevoked({ id: claims.id, user: 'staff' as UserId, since: 0 }) ? null : claims
  }
}
