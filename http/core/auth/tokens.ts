/**
 * Signed tokens for sessions, order links, payment references, password resets and staff. Any node verifies
 * them locally.
 */

import { randomUUID } from 'node:crypto'
import { z } from 'zod'
import { sessionLifetimeMs } from '#http/core/limits.ts'
import type { Emitter } from '#util/emitter.ts'
import { compiled, nodeNameSchema, userIdSchema } from '#util/id-schemas.ts'
import { isGuest, type LogIndex, type NodeName, type UserId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'

/** The purposes of tokens, each with its version prefix. */
const versions = {
  session: 's1',
  payment: 'p1',
  order: 'o1',
  password: 'w1',
  staff: 'a1',
  extension: 'x1',
} as const
type Label = keyof typeof versions

/** Signs and verifies with the cluster's keyring. Signatures are base64url. */
export interface TokenSigner {
  /** Returns one signature per signing key. */
  sign(label: Label | 'key' | 'client' | 'registration' | 'gift-card', payload: string): readonly string[]
  /** Returns whether any of the signatures matches any signing key, in constant time. */
  verify(label: Label, payload: string, signatures: readonly string[]): boolean
  /** Emitted when the signing keys change. */
  readonly changed: Emitter
}

/** The contents of a session token. */
export type SessionClaims = {
  readonly id: string
  readonly user: UserId
  /** The log index of the account's last "revoke all sessions" when this session began; 0 for a guest. */
  readonly since: LogIndex
  /**
   * The id of the cluster that issued an account's session. Null for a guest, whose session survives a
   * restore.
   */
  readonly cluster: string | null
  /**
   * The node that served the user's cart (their home server) when the session began. It is only a routing
   * hint, and is null if the issuing node knew of none.
   */
  readonly home: NodeName | null
  readonly issuedAtMs: number
  readonly expiresAtMs: number
}

/** The most verified session tokens that are cached. Together they take a few megabytes. */
const verifiedMax = 10_000
/** The length limit of a token. Longer input is rejected without verification. */
export const tokenLengthMax = 2_000

/** Returns the token `VERSION.PAYLOAD.SIGNATURE…`, with one signature per signing key during a rotation. */
export function signToken(signer: TokenSigner, label: Label, payload: object): string {
  const signed = `${versions[label]}.${Buffer.from(JSON.stringify(payload)).toString('base64url')}`
  return [signed, ...signer.sign(label, signed)].join('.')
}

/** Returns the token's payload, or null if its version prefix or signature is invalid. */
export function verifyToken(signer: TokenSigner, label: Label, raw: string): unknown {
  if (raw.length > tokenLengthMax) return null
  const [given, payload, ...signatures] = raw.split('.')
  if (given !== versions[label] || !payload) return null
  if (!signer.verify(label, `${given}.${payload}`, signatures)) return null
  return JSON.parse(Buffer.from(payload, 'base64url').toString('utf8'))
}

/**
 * Returns whether `raw` has the prefix of a session token. An admin token can't be mistaken for one, because
 * a node refuses to use an admin token with this prefix.
 */
export function isSessionToken(raw: string): boolean {
  return raw.startsWith(`${versions.session}.`)
}

/** The payload of a session token: `SessionClaims` with one-letter keys, to keep the token short. */
const sessionSchema = z.object({
  t: z.string().min(1),
  u: userIdSchema,
  g: z.int().min(0),
  i: z.number(),
  e: z.number(),
  c: z.string().nullable(),
  h: nodeNameSchema.nullable(),
})

/** Issues and verifies stateless session tokens. */
export class SessionTokens {
  readonly #signer: TokenSigner
  readonly #now: () => number
  readonly #cluster: () => string
  readonly #getHome: (user: UserId) => NodeName | null
  /** Caches issued and verified tokens, because a shopper sends the same one with every request. */
  readonly #verified = new LruMap<string, SessionClaims>(verifiedMax)

  constructor(
    signer: TokenSigner,
    now: () => number,
    cluster: () => string,
    getHome: (user: UserId) => NodeName | null,
  ) {
    this.#signer = signer
    this.#now = now
    this.#cluster = cluster
    this.#getHome = getHome
    signer.changed.on(() => this.#verified.clear())
  }

  /**
   * Issues a token for a new session. `since` is the log index at which the account's sessions were last
   * revoked.
   */
  issue(user: UserId, since: LogIndex): { token: string; claims: SessionClaims } {
    const issuedAtMs = this.#now()
    const expiresAtMs = issuedAtMs + sessionLifetimeMs
    const cluster = isGuest(user) ? null : this.#cluster()
    const home = this.#getHome(user)
    const id = randomUUID()
    const payload = { t: id, u: user, g: since, i: issuedAtMs, e: expiresAtMs, c: cluster, h: home }
    const token = signToken(this.#signer, 'session', payload)
    const claims = { id, user, since, cluster, home, issuedAtMs, expiresAtMs }
    this.#verified.set(token, claims)
    return { token, claims }
  }

  /** Returns the token's claims, or null if it is forged or expired. The caller must check for revocation. */
  read(raw: string): SessionClaims | null {
    const claims = this.#verified.get(raw) ?? this.#verify(raw)
    return claims !== null && claims.expiresAtMs > this.#now() ? claims : null
  }

  #verify(raw: string): SessionClaims | null {
    const parsed = compiled(sessionSchema).safeParse(verifyToken(this.#signer, 'session', raw))
    if (!parsed.success) return null
    const { t, u, g, i, e, c: cluster, h: home } = parsed.data
    const claims = { id: t, user: u, since: g, cluster, home, issuedAtMs: i, expiresAtMs: e }
    this.#verified.set(raw, claims)
    return claims
  }
}
