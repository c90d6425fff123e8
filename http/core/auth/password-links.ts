import { z } from 'zod'
import type { ShopEvent } from '#node/api.ts'
import { userIdSchema } from '#util/id-schemas.ts'
import type { LogIndex, UserId } from '#util/ids.ts'
import { signToken, verifyToken, type TokenSigner } from './tokens.ts'

/** How long a password reset link is valid. It is short, because someone else may read the mailbox later. */
const passwordLinkLifetimeMs = 3_600_000

/**
 * The claims of a password reset token. `since` is the log index at which the account's sessions were last
 * revoked. Setting a new password advances that index, so the token works only once.
 */
export type PasswordClaims = { readonly user: UserId; readonly since: LogIndex }
type PasswordLink = { readonly url: string; readonly expiresAt: string }

const claimsSchema = z.object({ u: userIdSchema, g: z.int().min(0), e: z.number() })

/** Issues and verifies password reset links. A link is a bearer credential. */
export class PasswordLinks {
  readonly #signer: TokenSigner
  readonly #shopUrl: string
  readonly #now: () => number

  /** `shopUrl` must come from configuration: taking it from a request would allow Host header injection. */
  constructor(signer: TokenSigner, shopUrl: string, now: () => number) {
    this.#signer = signer
    this.#shopUrl = shopUrl
    this.#now = now
  }

  /**
   * Returns the reset link for a password reset event, or null for other events and after expiry. It is
   * signed on each call, so the token is never stored. `toPath` adds the prefix of the email's language.
   */
  forEvent({ subject, at, sessionsSince }: ShopEvent, toPath = (path: string) => path): PasswordLink | null {
    const expiresAtMs = Date.parse(at) + passwordLinkLifetimeMs
    if (sessionsSince === undefined || expiresAtMs <= this.#now()) return null
    const token = signToken(this.#signer, 'password', { u: subject, g: sessionsSince, e: expiresAtMs })
    return {
      url: `${this.#shopUrl}${toPath('/new-password')}?token=${token}`,
      expiresAt: new Date(expiresAtMs).toISOString(),
    }
  }

  /**
   * Returns the token's claims, or null if it is forged or expired. Does not check whether it was already
   * used.
   */
  verify(token: string): PasswordClaims | null {
    const parsed = claimsSchema.safeParse(verifyToken(this.#signer, 'password', token))
    if (!parsed.success || parsed.data.e <= this.#now()) return null
    return { user: parsed.data.u, since: parsed.data.g }
  }
}
