/** Tells who sends a request: a shopper, an administrator or nobody. */
import { createHash, timingSafeEqual } from 'node:crypto'
import type { Context } from 'hono'
import { generateCookie, getCookie } from 'hono/cookie'
import type { CookieOptions } from 'hono/utils/cookie'
import { Fault } from '../../node/kit/faults.ts'
import type { Logger } from '../../node/kit/clock.ts'
import type { Replica } from '../../node/api.ts'
import { Allowances } from './allowances.ts'
import { incomingOf } from './clients.ts'
import type { Clients } from './clients.ts'
import { RareLog } from './rare-log.ts'
import { adminGuessWindowMs, adminGuessesMax } from '../kit/limits.ts'
import type { Keys } from './keys.ts'
import type { Role, Staff } from './staff.ts'
import { staffName, unnamed } from './staff.ts'
import { isSessionToken } from './tokens.ts'
import type { SessionClaims, SessionTokens } from './tokens.ts'

export const sessionCookie = 'souk_session'

/** Header values are Latin-1 (RFC 9110, section 5.5), so other letters are percent-encoded. */
function decodedName(raw: string): string | undefined {
  try {
    return decodeURIComponent(raw)
  } catch {
    return undefined
  }
}

export type Credentials =
  | { readonly kind: 'none' }
  | { readonly kind: 'invalid' }
  | { readonly kind: 'staff'; readonly staff: Staff }
  | ({ readonly kind: 'session' } & KnownShopper)

export type Shopper = { readonly token: string; readonly claims: SessionClaims }
/** `byCookie`: scripts of the page don't know the token, and no answer may tell it to them. */
export type KnownShopper = Shopper & { readonly byCookie: boolean }

const safeMethods = new Set(['GET', 'HEAD', 'OPTIONS'])

/** Undefined without the header, null for one that has no token. */
function bearerOf(context: Context): string | null | undefined {
  const authorization = context.req.header('authorization')
  if (authorization === undefined) return undefined
  return /^Bearer +(\S+) *$/i.exec(authorization)?.[1] ?? null
}

/** Fault `forbidden`. */
export function requireRole(staff: Staff, allowed: readonly Role[]): Staff {
  if (allowed.includes(staff.role)) return staff
  throw new Fault(
    'forbidden',
    `this needs a key with the role ${allowed.join(' or ')}; yours is ${staff.role}`,
  )
}

function sha256(text: string): Buffer {
  return createHash('sha256').update(text).digest()
}

export class Gate {
  readonly #replica: Replica
  readonly #tokens: SessionTokens
  readonly #keys: Keys
  #adminHash: Buffer
  readonly #clients: Clients
  readonly #publicHost: string | null
  readonly #now: () => number
  readonly #guesses = new Allowances(adminGuessWindowMs)
  readonly #guessed: RareLog

  constructor(
    replica: Replica,
    tokens: SessionTokens,
    options: {
      adminToken: string
      keys: Keys
      clients: Clients
      publicUrl: string | null
      now: () => number
      logger: Logger
    },
  ) {
    this.#replica = replica
    this.#tokens = tokens
    this.#keys = options.keys
    this.#adminHash = sha256(options.adminToken)
    this.#clients = options.clients
    this.#publicHost = options.publicUrl === null ? null : new URL(options.publicUrl).host
    this.#now = options.now
    this.#guessed = new RareLog(options.logger, 'somebody sends wrong keys for the back office')
  }

  /** The one before counts no more. */
  setAdminToken(token: string): void {
    this.#adminHash = sha256(token)
  }

  /**
   * The holder of this key, or null. Many may share the administrator token, so `name` says who has it this time. Fault
   * `too-many-requests` for an address that has guessed too often, even if it is right now, and `behind` for a key that may
   * have been revoked without this node's knowledge.
   */
  staffWith(context: Context, token: string, name: () => string | null): Staff | null {
    const address = this.#clients.addressOf(incomingOf(context))
    this.#guesses.require(address, adminGuessesMax)
    if (this.#isAdminToken(token)) return { name: name() ?? unnamed, role: 'operator', ends: null }
    const key = this.#keys.find(token)
    if (key !== null) {
      if (!this.#keys.isCurrent())
        throw new Fault(
          'behind',
          'this node is out of touch with the primary, so it accepts no API keys; use another node, or the administrator token',
          {},
          { retryAfterSeconds: 1 },
        )
      this.#keys.noteUse(key)
      return { name: key.name, role: key.role, ends: key.ends }
    }
    const guess = `${address} ${sha256(token).toString('base64url')}`
    // A program that repeats an old token is not guessing.
    if (this.#guesses.used(guess) === 0) this.#guesses.use(address)
    this.#guesses.use(guess)
    this.#guessed.note({ address })
    return null
  }

  #isAdminToken(token: string): boolean {
    return timingSafeEqual(sha256(token), this.#adminHash)
  }

  /** Tells whether the key of this request still counts, for what goes on after it. */
  keyCheck(context: Context): () => boolean {
    const token = bearerOf(context) ?? ''
    const role = this.#keys.find(token)?.role
    return () =>
      this.#isAdminToken(token) ||
      (role !== undefined && this.#keys.isCurrent() && this.#keys.find(token)?.role === role)
  }

  /** Neither expired nor logged off. */
  isGood(claims: SessionClaims): boolean {
    const { users } = this.#replica
    return claims.expiresAtMs > this.#now() && !users.isOver(claims) && !users.isExpired(claims.user)
  }

  /** The Authorization header counts before the cookie. Fault `forbidden` for a form of another site. */
  credentials(context: Context): Credentials {
    const token = bearerOf(context)
    if (token !== undefined) {
      if (token === null) return { kind: 'invalid' }
      if (isSessionToken(token)) return this.#sessionOf(token, false)
      const staff = this.staffWith(context, token, () => this.#nameGiven(context))
      return staff === null ? { kind: 'invalid' } : { kind: 'staff', staff }
    }
    const cookie = getCookie(context, sessionCookie)
    if (cookie === undefined) return { kind: 'none' }
    this.requireSameOrigin(context)
    return this.#sessionOf(cookie, true)
  }

  #sessionOf(token: string, byCookie: boolean): Credentials {
    const claims = this.#tokens.read(token)
    if (claims === null || !this.isGood(claims)) return { kind: 'invalid' }
    return { kind: 'session', byCookie, token, claims }
  }

  /**
   * Browsers attach cookies by themselves, so a change that relies on one must come from our own pages. Browsers send
   * Sec-Fetch-Site or Origin; a client that sends neither is not a browser.
   */
  requireSameOrigin(context: Context): void {
    if (safeMethods.has(context.req.method)) return
    const site = context.req.header('sec-fetch-site')
    if (site === 'same-origin' || site === 'none') return
    const origin = context.req.header('origin')
    if (site === undefined && (origin === undefined || this.#isOwn(context, origin))) return
    throw new Fault('forbidden', 'a cookie is not taken from a page of another site; send a bearer token')
  }

  #isOwn(context: Context, origin: string): boolean {
    const host = URL.parse(origin)?.host
    if (host === undefined) return false
    // A proxy may have changed the Host; the browser still names the public address.
    return host === new URL(context.req.url).host || host === this.#publicHost
  }

  /** Faults `unauthorized`, and `forbidden` for the administrator, who has no cart. */
  shopper(context: Context): KnownShopper {
    const given = this.credentials(context)
    if (given.kind === 'session') return given
    if (given.kind === 'staff')
      throw new Fault('forbidden', 'a key of the staff has no cart and no orders; send a session token')
    const isMissing = given.kind === 'none'
    throw new Fault('unauthorized', isMissing ? 'this needs a session token' : 'the token is no longer valid')
  }

  /** No cookie gives access to the administration API. Fault `forbidden` for a role that is not among `allowed`. */
  staff(context: Context, allowed: readonly Role[]): Staff {
    const given = this.credentials(context)
    if (given.kind === 'staff') return requireRole(given.staff, allowed)
    if (given.kind === 'session') throw new Fault('forbidden', 'this is for administrators')
    const isMissing = given.kind === 'none'
    const why = isMissing
      ? 'this needs a key, or the administrator token'
      : 'this key is unknown, revoked or expired'
    throw new Fault('unauthorized', why)
  }

  /** In the header `Souk-Admin`. Fault `invalid-request`. */
  #nameGiven(context: Context): string | null {
    const raw = context.req.header('souk-admin')
    if (raw === undefined) return null
    const name = staffName(decodedName(raw))
    if (name !== null) return name
    throw new Fault('invalid-request', "Souk-Admin: 1 to 60 letters, digits, spaces and .,'_@-")
  }

  /** Set-Cookie with the session, for as long as it lasts; null deletes the cookie. */
  cookie(context: Context, shopper: Shopper | null): string {
    const restMs = shopper === null ? 0 : shopper.claims.expiresAtMs - this.#now()
    const maxAge = Math.max(0, Math.floor(restMs / 1_000))
    return this.#setCookie(context, sessionCookie, shopper?.token ?? '', {
      sameSite: 'Lax',
      path: '/',
      maxAge,
    })
  }

  /** Set-Cookie that only the back office gets; null deletes the cookie. Without `maxAge` it ends with the browser. */
  officeCookie(context: Context, name: string, value: string | null, maxAge?: number): string {
    const age = value === null ? { maxAge: 0 } : maxAge === undefined ? {} : { maxAge }
    return this.#setCookie(context, name, value ?? '', { sameSite: 'Strict', path: '/admin', ...age })
  }

  #setCookie(context: Context, name: string, value: string, options: CookieOptions): string {
    const secure = this.#clients.isSecure(incomingOf(context))
    return generateCookie(name, value, { httpOnly: true, secure, ...options })
  }
}
