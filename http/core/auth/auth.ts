import { hash, timingSafeEqual } from 'node:crypto'
import type { Context } from 'hono'
import type { CookieOptions } from 'hono/utils/cookie'
import { createThrottledLog } from '#http/core/limits.ts'
import { getIncoming } from '#http/core/routes/input.ts'
import type { Hosts } from '#http/core/server/hosts.ts'
import { WindowCounter } from '#http/core/server/rate-limits/window-counter.ts'
import type { ApiKey } from '#node/api.ts'
import type { Logger } from '#util/clock.ts'
import { SoukError, forbidden, rethrowUnexpected } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import type { UserId } from '#util/ids.ts'
import type { ThrottledLog } from '#util/throttled-log.ts'
import { AccessLog } from './access-log.ts'
import type { Cookies } from './cookies.ts'
import { parseStaffName, toTokenStaff, roles, type Role, type Staff } from './roles.ts'
import { requireCurrent, StaffSessions, toKeyStaff, type SessionDependencies } from './staff-sessions.ts'
import { isSessionToken, type SessionClaims, type SessionTokens } from './tokens.ts'

/** The limit of wrong admin tokens and API keys per IP address in `adminGuessWindowMs`. */
export const adminGuessesMax = 30
/** The window in which wrong admin tokens and API keys are counted. */
const adminGuessWindowMs = 60_000

/** The name of the cookie that holds a shopper's session token. */
export const sessionCookie = 'souk_session'
/**
 * The name of the cookie that holds the shopper's display name, which `shop.js` inserts into cached pages. It
 * grants no access.
 */
const nameCookie = 'souk_account'
/** The name of the cookie that holds the session token of a staff member. */
export const adminCookie = 'souk_admin'
/** The beginning of every API key. */
export const apiKeyPrefix = 'souk_'

/** Returns a name's first 50 characters, more than the header shows. Browsers ignore a cookie above 4 kB. */
function shortenName(name: string | null): string {
  return Array.from(name ?? '')
    .slice(0, 50)
    .join('')
}

function isTls(context: Context): boolean {
  return getIncoming(context)?.socket.encrypted === true
}

/**
 * Decodes a staff name from a header. It is percent-encoded, because header values are Latin-1 (RFC 9110,
 * section 5.5).
 */
function decodeName(raw: string): string | undefined {
  try {
    return decodeURIComponent(raw)
  } catch {
    return undefined
  }
}

/** The result of authenticating a request. */
export type Credentials =
  | { readonly kind: 'none' }
  | { readonly kind: 'invalid' }
  | { readonly kind: 'staff'; readonly staff: Staff }
  | ({ readonly kind: 'session' } & AuthenticatedShopper)

/** A shopper's session token with its verified claims. */
export type Shopper = { readonly token: string; readonly claims: SessionClaims }
/**
 * An authenticated shopper. If `byCookie`, the token came from an HttpOnly cookie, so no response may show
 * it.
 */
export type AuthenticatedShopper = Shopper & { readonly byCookie: boolean }

const safeMethods = new Set(['GET', 'HEAD', 'OPTIONS'])

/** Returns the bearer token: undefined without an Authorization header, null if the header is malformed. */
function readBearerToken(context: Context): string | null | undefined {
  const authorization = context.req.header('authorization')
  if (authorization === undefined) return undefined
  return /^Bearer +(\S+) *$/i.exec(authorization)?.[1] ?? null
}

/**
 * Returns `staff`.
 * @throws `forbidden` if its role is not in `allowed`.
 */
export function requireRole(staff: Staff, allowed: readonly Role[]): Staff {
  if (allowed.includes(staff.role)) return staff
  throw forbidden(`this requires an API key with the role ${allowed.join(' or ')}; yours is ${staff.role}`)
}

function sha256(text: string): Buffer {
  return hash('sha256', text, 'buffer')
}

type Dependencies = SessionDependencies & {
  readonly tokens: SessionTokens
  readonly publicUrl: string | null
  readonly hosts: Hosts
  readonly cookies: Cookies
  readonly logger: Logger
}

/** Authenticates requests as a shopper or as staff, checks for CSRF, and creates session cookies. */
export class Authenticator {
  readonly staffSessions: StaffSessions
  readonly accessLog: AccessLog
  readonly #deps: Dependencies
  #adminHash: Buffer
  readonly #publicHost: string | null
  readonly #guesses = new WindowCounter(adminGuessWindowMs)
  readonly #log: ThrottledLog

  constructor(deps: Dependencies, adminToken: string) {
    this.#deps = deps
    this.accessLog = new AccessLog(deps)
    this.#adminHash = sha256(adminToken)
    this.staffSessions = new StaffSessions(deps, () => this.#adminHash.toString('hex'))
    this.#publicHost = deps.publicUrl === null ? null : new URL(deps.publicUrl).host
    this.#log = createThrottledLog(deps.logger)
  }

  /** Replaces the admin token. The previous token and its sessions stop working immediately. */
  setAdminToken(token: string): void {
    this.#adminHash = sha256(token)
  }

  /**
   * Returns the staff identity for an API key or the admin token, or null if `token` is neither. Several
   * people may share the admin token, so the callback `name` supplies the name of the person who uses it.
   * @throws `too-many-requests` after too many wrong tokens from this IP address, even if `token` is valid.
   * `behind` if this node may have missed the key's revocation. `forbidden` if a restore has suspended the
   * key.
   */
  authenticateStaff(context: Context, token: string, name: () => string | null): Staff | null {
    const address = this.#deps.clientIps.of(context)
    this.#guesses.requireBelow(address, adminGuessesMax)
    if (this.#isAdminToken(token)) return toTokenStaff(name())
    const key = this.#findKey(token)
    if (key !== null) {
      this.#deps.apiKeys.recordUse(key)
      return toKeyStaff(key)
    }
    const guess = `${address} ${sha256(token).toString('base64url')}`
    // Count each distinct wrong token once: a client that retries a revoked token is not guessing.
    if (this.#guesses.count(guess) === 0) this.#guesses.increment(address)
    this.#guesses.increment(guess)
    // During a hold, an unknown key may have been created after the snapshot, and return with the recovery.
    // Name the hold, so that the key's integration retries instead of giving up.
    if (token.startsWith(apiKeyPrefix) && this.#deps.node.isOnHold()) requireCurrent(this.#deps.node)
    this.#log.log('warn', { address }, 'received invalid API keys or admin tokens')
    this.accessLog.failed(context, null, 'token')
    return null
  }

  /**
   * Returns the API key with this secret, or null.
   * @throws `behind` or `forbidden` if the key may have been revoked without this node's knowledge
   */
  #findKey(token: string): ApiKey | null {
    const { apiKeys, node, people } = this.#deps
    const key = apiKeys.find(token)
    if (key === null) return null
    requireCurrent(node)
    if (!people.listSuspendedKeys().some(({ id }) => id === key.id)) return key
    throw forbidden(
      'the shop was restored or recovered, so this API key is suspended. It works again once an owner or the admin token has confirmed the staff and the keys at /admin/staff',
    )
  }

  #isAdminToken(token: string): boolean {
    return timingSafeEqual(sha256(token), this.#adminHash)
  }

  /**
   * Returns a function that checks whether the request's API key or staff session is still valid and still
   * has the same role. Long-lived event streams use it to notice a revocation.
   */
  createStaffCheck(context: Context): () => boolean {
    const token = readBearerToken(context)
    const findRole = (): Role | undefined => {
      try {
        if (typeof token !== 'string') return this.#findCookieRole(context)
        if (this.#isAdminToken(token)) return 'operator'
        return this.#findKey(token)?.role
      } catch (error) {
        rethrowUnexpected(error)
        return undefined
      }
    }
    const role = findRole()
    return () => role !== undefined && findRole() === role
  }

  /** Returns whether the session is neither expired nor revoked. */
  isSessionValid(claims: SessionClaims): boolean {
    const { users, clusterTime } = this.#deps.node
    return (
      claims.expiresAtMs > clusterTime.nowMs() && !users.isRevoked(claims) && !users.isExpired(claims.user)
    )
  }

  /**
   * Authenticates a request. The Authorization header takes precedence over the cookie.
   *
   * @throws `forbidden` for a cross-site write that relies on the cookie (CSRF).
   */
  authenticate(context: Context): Credentials {
    // An in-process request carries its staff identity in `context.env`. A request from the network can't set
    // that field.
    const own = (context.env as { readonly staff?: Staff } | undefined)?.staff
    if (own !== undefined) return { kind: 'staff', staff: own }
    const token = readBearerToken(context)
    if (token !== undefined) {
      if (token === null) return { kind: 'invalid' }
      if (isSessionToken(token)) return this.#authenticateSession(token, false)
      const staff = this.authenticateStaff(context, token, () => this.#readAdminName(context))
      return staff === null ? { kind: 'invalid' } : { kind: 'staff', staff }
    }
    const cookie = this.#deps.cookies.read(context, sessionCookie)
    if (cookie === undefined) return { kind: 'none' }
    this.requireSameOrigin(context)
    return this.#authenticateSession(cookie, true)
  }

  /** Like `authenticate`, but returns `invalid` where that throws a SoukError. */
  tryAuthenticate(context: Context): Credentials {
    try {
      return this.authenticate(context)
    } catch (error) {
      rethrowUnexpected(error)
      return { kind: 'invalid' }
    }
  }

  /** Returns the shopper whose valid session the request has, if any. */
  findUser(context: Context): UserId | undefined {
    const credentials = this.tryAuthenticate(context)
    return credentials.kind === 'session' ? credentials.claims.user : undefined
  }

  #authenticateSession(token: string, byCookie: boolean): Credentials {
    const claims = this.#deps.tokens.read(token)
    if (claims === null || !this.isSessionValid(claims)) return { kind: 'invalid' }
    if (claims.home !== null) this.#deps.node.hintHome(claims.user, claims.home)
    return { kind: 'session', byCookie, token, claims }
  }

  /**
   * Protects against CSRF: an unsafe request must be same-origin according to Sec-Fetch-Site or Origin. A
   * client that sends neither header is not a browser, and passes.
   *
   * @throws `forbidden` for a cross-origin request.
   */
  requireSameOrigin(context: Context): void {
    if (safeMethods.has(context.req.method)) return
    const site = context.req.header('sec-fetch-site')
    if (site === 'same-origin' || site === 'none') return
    const origin = context.req.header('origin')
    if (site === undefined && (origin === undefined || this.#isOwnOrigin(context, origin))) return
    throw forbidden('cookies are not accepted in cross-site requests; send a bearer token')
  }

  #isOwnOrigin(context: Context, origin: string): boolean {
    const host = URL.parse(origin)?.host
    if (host === undefined || (isTls(context) && !origin.startsWith('https:'))) return false
    if (host === new URL(context.req.url).host) return true
    // Also accept the host of `--public-url` as the origin, because a proxy may have rewritten the Host
    // header. That does not apply to requests for the admin's own host name.
    return host === this.#publicHost && this.#deps.hosts.findSide(context) !== 'admin'
  }

  /**
   * Returns the request's shopper.
   * @throws `unauthorized` without a valid session, `forbidden` for staff credentials.
   */
  requireShopper(context: Context): AuthenticatedShopper {
    const credentials = this.authenticate(context)
    if (credentials.kind === 'session') return credentials
    if (credentials.kind === 'staff')
      throw forbidden('an API key has no cart or orders; send a session token')
    if (credentials.kind === 'none') throw new SoukError('unauthorized', 'this requires a session token')
    throw new SoukError('unauthorized', 'the token is no longer valid')
  }

  /**
   * Returns the request's staff identity. Only bearer tokens count.
   *
   * @throws `unauthorized` without a valid key, `forbidden` for a shopper or a role that is not in `allowed`.
   */
  requireStaff(context: Context, allowed: readonly Role[]): Staff {
    const credentials = this.authenticate(context)
    if (credentials.kind === 'staff') return this.authorize(context, credentials.staff, allowed)
    if (credentials.kind === 'session') throw forbidden('this requires staff credentials')
    if (credentials.kind === 'none')
      throw new SoukError('unauthorized', 'this requires an API key or the admin token')
    throw new SoukError('unauthorized', 'this key is unknown, revoked or expired')
  }

  /** Like `requireRole`, but also records a refusal in the audit log. */
  authorize(context: Context, staff: Staff, allowed: readonly Role[]): Staff {
    if (!allowed.includes(staff.role)) this.accessLog.refused(context, staff)
    return requireRole(staff, allowed)
  }

  /**
   * Requires staff of any role, by bearer token or by the admin's cookie. It does not check for CSRF, so use
   * it only for reads.
   *
   * @throws `unauthorized` without a valid key, `forbidden` for a shopper's bearer token.
   */
  requireViewer(context: Context): void {
    if (readBearerToken(context) !== undefined) return void this.requireStaff(context, roles)
    if (this.#findCookieRole(context) === undefined)
      throw new SoukError('unauthorized', 'this requires an API key or the admin token')
  }

  /**
   * Returns the staff session token from the admin cookie. Returns '' if there is no such cookie, or if the
   * admin has its own host name and the request went to the storefront's.
   */
  readStaffToken(context: Context): string {
    const { hosts, cookies } = this.#deps
    return hosts.findSide(context) === 'storefront' ? '' : (cookies.read(context, adminCookie) ?? '')
  }

  /**
   * Returns the role of the staff session in the cookie. Returns undefined without a valid session, and for a
   * person who must first register a passkey.
   * @throws `behind` if this node may have missed a revocation.
   */
  #findCookieRole(context: Context): Role | undefined {
    const session = this.staffSessions.find(this.readStaffToken(context))
    return session?.person && this.#deps.people.mustEnroll(session.person) ? undefined : session?.staff.role
  }

  /**
   * Returns the name in the Souk-Admin header, or null without one.
   * @throws `invalid-request` if it is malformed.
   */
  #readAdminName(context: Context): string | null {
    const raw = context.req.header('souk-admin')
    if (raw === undefined) return null
    const name = parseStaffName(decodeName(raw))
    if (name !== null) return name
    throw invalidRequest("Souk-Admin: 1 to 60 letters, digits, spaces and .,'_@-")
  }

  /**
   * Returns the Set-Cookie value for a session, which expires with it. A null `shopper` deletes the cookie.
   */
  createSessionCookie(context: Context, shopper: Shopper | null): string {
    return this.createShopperCookie(context, shopper, sessionCookie, shopper?.token ?? '')
  }

  /**
   * Returns the Set-Cookie value with the name of the shopper's account. A null `name` deletes the cookie.
   */
  createNameCookie(context: Context, shopper: Shopper | null, name: string | null): string {
    return this.createScriptCookie(context, name === null ? null : shopper, nameCookie, shortenName(name))
  }

  /** Like `createShopperCookie`, for a cookie that scripts read. It must grant nothing. */
  createScriptCookie(context: Context, shopper: Shopper | null, name: string, value: string): string {
    return this.#deps.cookies.create(context, name, value, {
      ...this.#getSessionOptions(shopper),
      httpOnly: false,
    })
  }

  /**
   * Returns whether the request's display-name cookie already contains `name`. A null `name` matches a
   * missing cookie.
   */
  hasNameCookie(context: Context, name: string | null): boolean {
    return (this.#deps.cookies.read(context, nameCookie) ?? '') === shortenName(name)
  }

  /** Returns whether the request has a display-name cookie, although its session has ended. */
  hasOutdatedName(context: Context): boolean {
    const isNamed = context.req.header('cookie')?.includes(nameCookie) && !this.hasNameCookie(context, null)
    return isNamed === true && this.tryAuthenticate(context).kind !== 'session'
  }

  /**
   * Returns the Set-Cookie value of a cookie that only the server reads, and that expires with the shopper's
   * session.
   */
  createShopperCookie(context: Context, shopper: Shopper | null, name: string, value: string): string {
    return this.#deps.cookies.create(context, name, value, this.#getSessionOptions(shopper))
  }

  #getSessionOptions(shopper: Shopper | null): CookieOptions {
    const restMs = shopper === null ? 0 : shopper.claims.expiresAtMs - this.#deps.node.clusterTime.nowMs()
    return { sameSite: 'Lax', path: '/', maxAge: Math.max(0, Math.floor(restMs / 1_000)) }
  }

  /**
   * Returns a Set-Cookie value for the admin. Without HTTPS, it is scoped to /admin. Without `maxAge`
   * (seconds), it lasts until the browser closes.
   */
  createAdminCookie(context: Context, name: string, value: string, maxAge?: number): string {
    const age = maxAge === undefined ? {} : { maxAge }
    return this.#deps.cookies.create(context, name, value, { sameSite: 'Strict', path: '/admin', ...age })
  }

  /** Returns the Set-Cookie values that delete an admin cookie. */
  deleteAdminCookie(context: Context, name: string): string[] {
    return [this.createAdminCookie(context, name, '', 0)]
  }
}
