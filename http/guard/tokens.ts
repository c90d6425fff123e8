/** Signed tokens: sessions, references to orders that are to be paid, and links for a new password. Any node verifies them by itself. */
import { randomUUID } from 'node:crypto'
import { z } from 'zod'
import type { LogIndex, UserId } from '../../node/kit/ids.ts'
import type { Signal } from '../../node/kit/signal.ts'
import { isGuest } from '../../node/kit/ids.ts'
import { LruMap } from '../../node/kit/lru.ts'
import { userIdSchema } from '../../node/kit/id-schemas.ts'
import { sessionLifetimeMs } from '../kit/limits.ts'

/** The purposes of tokens, each with its version prefix. */
const versions = { session: 's1', payment: 'p1', password: 'w1' } as const
type Label = keyof typeof versions

/** The keyring. Signatures have only letters, digits, - and _. */
export interface TokenSigner {
  /** One signature by each key of the ring. */
  sign(label: Label | 'key', payload: string): readonly string[]
  /** One of the signatures is by one of the keys. Takes constant time. */
  verify(label: Label, payload: string, signatures: readonly string[]): boolean
  /** The keys have changed. */
  readonly changed: Signal
}

export type SessionClaims = {
  readonly id: string
  readonly user: UserId
  /** The account's `sessionsSince` when this session began; 0 for a guest. */
  readonly since: LogIndex
  /** The cluster in which an account's session began; null for a guest, and in tokens of earlier releases. */
  readonly cluster: string | null
  readonly issuedAtMs: number
  readonly expiresAtMs: number
}

/** Sessions that are remembered as verified: a few megabytes. */
const verifiedMax = 10_000
/** No valid token is longer. */
const tokenLengthMax = 2_000

/** `VERSION.PAYLOAD.SIGNATURE…`. While the secret is being changed, there is a signature by each key. */
export function seal(signer: TokenSigner, label: Label, payload: object): string {
  const signed = `${versions[label]}.${Buffer.from(JSON.stringify(payload)).toString('base64url')}`
  return [signed, ...signer.sign(label, signed)].join('.')
}

/** Null without a valid signature. */
export function unseal(signer: TokenSigner, label: Label, raw: string): unknown {
  if (raw.length > tokenLengthMax) return null
  const [given, payload, ...signatures] = raw.split('.')
  if (given !== versions[label] || !payload) return null
  if (!signer.verify(label, `${given}.${payload}`, signatures)) return null
  return JSON.parse(Buffer.from(payload, 'base64url').toString('utf8'))
}

/** True also for an invalid one. An administrator's token never looks like this (node/main.ts). */
export function isSessionToken(raw: string): boolean {
  return raw.startsWith(`${versions.session}.`)
}

const sessionSchema = z.object({
  t: z.string().min(1),
  u: userIdSchema,
  k: z.enum(['guest', 'account']),
  g: z.int().min(0),
  i: z.number(),
  e: z.number(),
  c: z.string().optional(),
})

export class SessionTokens {
  readonly #signer: TokenSigner
  readonly #now: () => number
  readonly #cluster: () => string
  /** Shoppers send the same token again and again. */
  readonly #verified = new LruMap<string, SessionClaims>(verifiedMax)

  constructor(signer: TokenSigner, now: () => number, cluster: () => string) {
    this.#signer = signer
    this.#now = now
    this.#cluster = cluster
    signer.changed.on(() => this.#verified.clear())
  }

  /** `since` is the account's `sessionsSince`. */
  issue(user: UserId, since: LogIndex): { token: string; claims: SessionClaims } {
    const issuedAtMs = this.#now()
    const expiresAtMs = issuedAtMs + sessionLifetimeMs
    const cluster = isGuest(user) ? null : this.#cluster()
    const claims = { id: randomUUID(), user, since, cluster, issuedAtMs, expiresAtMs }
    return { token: this.#write(claims), claims }
  }

  #write(claims: SessionClaims): string {
    const kind = isGuest(claims.user) ? 'guest' : 'account'
    const { id: t, user: u, since: g, issuedAtMs: i, expiresAtMs: e, cluster } = claims
    return seal(this.#signer, 'session', {
      t,
      u,
      k: kind,
      g,
      i,
      e,
      ...(cluster === null ? {} : { c: cluster }),
    })
  }

  /** Null when forged or expired. Only the replica knows whether it was revoked. */
  read(raw: string): SessionClaims | null {
    const claims = this.#verified.get(raw) ?? this.#verify(raw)
    return claims !== null && claims.expiresAtMs > this.#now() ? claims : null
  }

  #verify(raw: string): SessionClaims | null {
    const parsed = sessionSchema.safeParse(unseal(this.#signer, 'session', raw))
    if (!parsed.success) return null
    const { t, u, g, i, e, c: cluster = null } = parsed.data
    const claims = { id: t, user: u, since: g, cluster, issuedAtMs: i, expiresAtMs: e }
    this.#verified.set(raw, claims)
    return claims
  }
}
