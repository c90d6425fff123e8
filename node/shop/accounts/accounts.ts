import type { HomeLocation } from '#node/core/homes/homes.ts'
import type { CommandDefinition } from '#node/core/log/commands.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import { ignoreDiskFull } from '#node/core/sqlite/disk-full.ts'
import type { CartService } from '#node/shop/carts/carts.ts'
import { isExpiredGuest } from '#node/shop/carts/guest-expiry.ts'
import { logFailure, type CancelTimer } from '#util/clock.ts'
import {
  hasErrorCode,
  rethrowAfterSideEffect,
  SoukError,
  assert,
  isSoukError,
  forbidden,
  rethrowUnexpected,
  rethrowUnless,
} from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import {
  createAccountId,
  createGuestId,
  isGuest,
  type CommandId,
  type LogIndex,
  type UserId,
} from '#util/ids.ts'
import { backoffMs } from '#util/timing.ts'
import {
  accountRecordSchema,
  accountSummarySchema,
  accountsPerPage,
  type AccountRecord,
  type AccountSummary,
  type AuthenticatedUser,
  type UserInfo,
  isTrusted,
  toUserInfo,
} from './account.ts'
import type { AccountContext } from './accounts-table.ts'
import {
  createAccount,
  recordPasswordReset,
  linkGuest,
  resetPassword,
  revokeSessions,
  setPassword,
  setEmail,
} from './commands.ts'
import { accountByEmail, accountById, accountOrSuccessor, accountsAfter, emailLengthMax } from './queries.ts'
import { followRevocations } from './revocation-puller.ts'
import { createRevocations, type Revocations } from './revocations.ts'

/** Most guest cart merges that wait for a retry. */
const pendingMergesMax = 1_000
/**
 * Most attempts to merge a guest's cart into the account's cart after a login. With backoff they take about
 * ten minutes, after which this node stops retrying.
 */
const mergeAttemptsMax = 120
/** Timeout of the linearizable read of a profile, after which a stale read is tried. */
const describeTimeoutMs = 1_000
const staleReadTimeoutMs = 500
/** Characters of the cluster id that go into a session token. */
const clusterPrefixLength = 8

type Credentials = { readonly email: string; readonly password: string; readonly guest?: UserId }
/**
 * The input of a password reset. `since` is the account's `sessionsSince` (the log index of its last session
 * revocation) when the link was requested. A reset changes that value, so a link works only once.
 */
type PasswordReset = Omit<Credentials, 'email'> & {
  readonly user: UserId
  readonly since: LogIndex
  /** Whether the request comes from a session of that account, or from a browser that has had one. */
  readonly isLoggedIn: boolean
}
type PasswordChange = { readonly user: UserId; readonly current: string; readonly password: string }
type ResetRequest = {
  readonly email: string
  readonly id?: CommandId
  readonly client?: string
  readonly locale?: string
}
type Registration = Credentials & { readonly name?: string; readonly id?: CommandId }

/** Returns an e-mail address as accounts store it. Lookups normalize it further with `normalizeEmail`. */
export function cleanEmail(email: string): string {
  return email.trim().normalize('NFC').toLowerCase()
}

/** Manages guests, accounts and sessions. */
export class UserService {
  readonly #context: AccountContext
  readonly #carts: CartService
  readonly #revocations: Revocations
  readonly #mergeTimers = new Map<string, CancelTimer>()

  constructor(context: AccountContext, carts: CartService) {
    this.#context = context
    this.#carts = carts
    this.#revocations = createRevocations(context)
    followRevocations(context, carts)
    const { accounts, emailChanges } = context.shop
    context.log.handleQuery(accountByEmail, ({ email }) => accounts.byEmail(email))
    context.log.handleQuery(accountById, ({ user }) => accounts.get(user))
    context.log.handleQuery(
      accountOrSuccessor,
      ({ user }) => accounts.get(user) ?? accounts.getSuccessor(user),
    )
    context.log.handleQuery(accountsAfter, ({ after }) =>
      accounts.after(after, accountsPerPage).map((account) => {
        const previousEmails = emailChanges.listPrevious(account.id)
        return accountSummarySchema.parse(
          previousEmails.length === 0 ? account : { ...account, previousEmails },
        )
      }),
    )
  }

  start(): void {
    this.#revocations.start()
  }

  /**
   * Returns the next page of accounts, ordered by id; empty after the last.
   * @throws `no-primary`
   */
  async listAfter(after: UserId | null): Promise<AccountSummary[]> {
    return await this.#context.log.query(accountsAfter, { after })
  }

  /**
   * Creates a guest and assigns its home server (the node that serves its cart).
   * @throws `no-home`
   */
  async createGuest(): Promise<AuthenticatedUser> {
    const { clusterTime, homes, random } = this.#context
    const { user, location } = await homes.create(() => createGuestId(clusterTime.nowMs(), random.bytes(12)))
    return { user: { id: user, kind: 'guest' }, assignment: location, sessionsSince: 0 }
  }

  /** Returns whether the user is a guest older than `--guest-cart-days`. */
  isExpired(user: UserId): boolean {
    const { clusterTime, nodeConfig } = this.#context
    return isExpiredGuest(user, clusterTime.nowMs(), nodeConfig.guestCartDays)
  }

  /**
   * Creates an account and logs it in. Idempotent per `input.id`.
   * @throws `email-taken`, `no-primary`, `outcome-unknown`
   */
  async register(input: Registration): Promise<AuthenticatedUser> {
    const account = await this.#newAccount(input)
    const user = await this.#create(account, input.id ?? this.#context.log.freshCommandId())
    return await (
      user === account.id ? this.#completeLogin(account, input.guest) : this.#registerAgain(account, input)
    ).catch((error: unknown) => {
      if (hasErrorCode(error, 'email-taken')) throw error
      return rethrowAfterSideEffect('the account was created', error)
    })
  }

  /**
   * Handles a retried registration: logs in to the account that the first attempt created, or creates it
   * again if it has been erased since.
   */
  async #registerAgain(account: AccountRecord, input: Registration): Promise<AuthenticatedUser> {
    try {
      return await this.logIn(input)
    } catch (error) {
      rethrowUnless(error, 'unauthorized')
    }
    await this.#create(account, this.#context.log.freshCommandId())
    return await this.#completeLogin(account, input.guest)
  }

  async #newAccount(input: Registration): Promise<AccountRecord> {
    const { clusterTime, homes, random, hasher } = this.#context
    const email = cleanEmail(input.email)
    const name = input.name?.trim()
    const account: AccountRecord = {
      id: homes.drawUser(() => createAccountId(random.bytes(16))),
      email,
      ...(name && { name }),
      passwordHash: await hasher.hash(input.password, 'anonymous'),
      createdAt: formatInstant(clusterTime.calendarMs()),
    }
    // Validate before proposing: voters can't apply a log entry that does not parse.
    if (!accountRecordSchema.safeParse(account).success)
      throw invalidRequest('not a valid e-mail address or name')
    return account
  }

  /**
   * Creates the account and returns its id. A retry returns the first attempt's id, which may not be
   * `account.id`.
   */
  async #create(account: AccountRecord, id: CommandId): Promise<UserId> {
    const { user } = await this.#context.log.propose(createAccount, id, { account }, { waitLocal: true })
    return user
  }

  /**
   * Checks the credentials and merges the cart of `input.guest` into the account's.
   * @throws `unauthorized`, with the same message for an unknown e-mail and a wrong password
   */
  async logIn(input: Credentials): Promise<AuthenticatedUser> {
    const account = await this.#accountByEmail(cleanEmail(input.email))
    // Hash even for an unknown e-mail, so that timing does not reveal accounts (OWASP).
    const isRight = await this.#context.hasher.verify(input.password, account?.passwordHash || null)
    if (account === null || !isRight) throw new SoukError('unauthorized', 'wrong e-mail address or password')
    return await this.#completeLogin(account, input.guest)
  }

  async #accountByEmail(email: string): Promise<AccountRecord | null> {
    if (email.length > emailLengthMax) return null
    return await this.#context.log.query(accountByEmail, { email })
  }

  async #completeLogin(account: AccountRecord, guest: UserId | undefined): Promise<AuthenticatedUser> {
    const { id, sessionsSince = 0 } = account
    const assignment = await this.#context.homes.assign(id, { mayMove: true })
    if (guest !== undefined && isGuest(guest) && !this.isExpired(guest)) await this.#merge(guest, id, 1)
    return { user: toUserInfo(account), assignment, sessionsSince }
  }

  /**
   * Returns the user's profile and home assignment. If no voter responds, the profile has only the id and
   * kind.
   * @throws `unauthorized` if the account was deleted
   */
  async describe(user: UserId): Promise<{ user: UserInfo; assignment: HomeLocation }> {
    const [info, assignment] = await Promise.all([this.#describeUser(user), this.#context.homes.assign(user)])
    return { user: info, assignment }
  }

  async #describeUser(user: UserId): Promise<UserInfo> {
    if (isGuest(user)) return { id: user, kind: 'guest' }
    const { log, logger } = this.#context
    try {
      const found = await log.query(accountById, { user }, { timeoutMs: describeTimeoutMs })
      if (found === null) throw accountDeletedError()
      return toUserInfo(found)
    } catch (error) {
      // Fall back to a stale read: a partitioned minority keeps serving (guarantee P8).
      if (!isSoukError(error) || error.code === 'unauthorized') throw error
      logger.debug({ code: error.code }, 'no quorum confirmed a profile; falling back to a stale read')
    }
    try {
      const staleRead = { isLinearizable: false, timeoutMs: staleReadTimeoutMs }
      const found = await log.query(accountById, { user }, staleRead)
      // If the stale read finds no account, return a minimal profile, because the replica may only be
      // lagging.
      return found === null ? { id: user, kind: 'account' } : toUserInfo(found)
    } catch (error) {
      rethrowUnexpected(error)
      logger.debug({ code: error.code }, 'no voter returned a profile')
      return { id: user, kind: 'account' }
    }
  }

  /**
   * Changes the password and revokes all sessions. Returns the `sessionsSince` for the next session token.
   * @throws `forbidden` for a wrong current password, `unauthorized` if the account was deleted, `conflict`
   */
  async changePassword({ user, current, password }: PasswordChange): Promise<LogIndex> {
    const { passwordHash: previousHash } = await this.verifyPassword(user, current)
    const passwordHash = await this.#context.hasher.hash(password, 'owner')
    return await this.endSessions(setPassword, { user, previousHash, passwordHash })
  }

  /**
   * Changes the e-mail address after verifying the password, and revokes all sessions and reset links.
   * Returns the `sessionsSince` for the next session token.
   *
   * @throws `email-taken`, `too-many-requests`
   */
  async changeEmail(user: UserId, change: Omit<Credentials, 'guest'>, locale?: string): Promise<LogIndex> {
    const email = cleanEmail(change.email)
    if (!accountRecordSchema.shape.email.safeParse(email).success)
      throw invalidRequest('not a valid e-mail address')
    const { passwordHash: previousHash } = await this.verifyPassword(user, change.password)
    return await this.endSessions(setEmail, { user, previousHash, email, locale })
  }

  /**
   * Records a password reset request as an event, which causes the reset link to be mailed. Idempotent per
   * `id`. `client` identifies the requester, for the rate limits on outgoing e-mail.
   *
   * @throws `no-primary`, `outcome-unknown`
   */
  async requestPasswordReset({ email, id, client, locale }: ResetRequest): Promise<void> {
    const { log, random } = this.#context
    const account = await this.#accountByEmail(cleanEmail(email))
    // Commit a log entry even for an unknown e-mail address, with a made-up account id. Otherwise the
    // response time would reveal which addresses have an account.
    const user = account?.id ?? createAccountId(random.bytes(16))
    await log.propose(recordPasswordReset, id, { user, client, locale })
  }

  /**
   * Sets a new password through a single-use reset link, revokes all sessions and logs the user in. The reset
   * may replace an unverified account with a new, empty account: see the command `resetPassword`.
   *
   * @throws `forbidden` for a used link, `unauthorized` if the account was deleted, `conflict`
   */
  async resetPassword({ password, guest, ...link }: PasswordReset): Promise<AuthenticatedUser> {
    const { hasher, homes, random } = this.#context
    const account = await this.#requireAccount(link.user)
    if (account.id !== link.user || (account.sessionsSince ?? 0) !== link.since)
      return await this.#resetAgain(account, password, guest)
    const passwordHash = await hasher.hash(password, 'owner')
    const successor = homes.drawUser(() => createAccountId(random.bytes(16)))
    try {
      await this.endSessions(resetPassword, { ...link, passwordHash, successor })
    } catch (error) {
      // A second copy of the request may have used the link while this one was hashing.
      rethrowUnless(error, 'forbidden')
      return await this.#resetAgain(await this.#requireAccount(link.user), password, guest)
    }
    try {
      return await this.#completeLogin(await this.#requireAccount(link.user), guest)
    } catch (error) {
      return rethrowAfterSideEffect('the password was reset', error)
    }
  }

  /** Handles a used link. If the account has the new password, the request is a repetition, and logs in. */
  async #resetAgain(account: AccountRecord, password: string, guest: UserId | undefined) {
    if (await this.#context.hasher.verify(password, account.passwordHash || null))
      return await this.#completeLogin(account, guest)
    throw forbidden('this link has already been used')
  }

  /**
   * Returns an account's e-mail address, and whether a reset keeps the account whoever makes it.
   * @throws `unauthorized` if the account was deleted, `no-primary`
   */
  async previewReset(user: UserId): Promise<{ email: string; isTrusted: boolean }> {
    const account = await this.#requireAccount(user)
    return { email: account.email, isTrusted: isTrusted(account) }
  }

  async #requireAccount(user: UserId, lookup = accountOrSuccessor): Promise<AccountRecord> {
    const account = await this.#context.log.query(lookup, { user })
    if (account === null) throw accountDeletedError()
    return account
  }

  /**
   * Revokes all sessions of the account.
   * @throws `no-primary`, `outcome-unknown`
   */
  async logOutEverywhere(user: UserId): Promise<void> {
    await this.endSessions(revokeSessions, { user })
  }

  /**
   * Proposes a command that revokes an account's sessions, and returns the account's new `sessionsSince`.
   * This node rejects those sessions as soon as the promise resolves. Other nodes reject them once they have
   * fetched the revocation from the replicated log.
   */
  async endSessions<Body extends { readonly user: UserId }>(
    command: CommandDefinition<never, Body, { sessionsSince: LogIndex }>,
    body: NoInfer<Body>,
  ): Promise<LogIndex> {
    const { log, stores, logger } = this.#context
    const { sessionsSince } = await log.submit(command, body, { waitLocal: true })
    ignoreDiskFull(logger, 'this node may accept revoked sessions until it has space again', () =>
      stores.local.revocations.revokeBefore(body.user, sessionsSince),
    )
    return sessionsSince
  }

  /**
   * Verifies the password and returns the account, so that a later command can check that its hash has not
   * changed since.
   */
  async verifyPassword(user: UserId, password: string): Promise<AccountRecord> {
    if (isGuest(user)) throw forbidden('a guest has no account')
    const account = await this.#requireAccount(user, accountById)
    if (!(await this.#context.hasher.verify(password, account.passwordHash)))
      throw forbidden('the current password is wrong')
    return account
  }

  /**
   * Gives a guest's cart and orders to an account. Retries failures in the background, so that the login
   * succeeds.
   */
  async #merge(guest: UserId, account: UserId, attempt: number): Promise<void> {
    assert(!isGuest(account), 'a guest cart merges only into an account')
    const { log, logger } = this.#context
    try {
      const merged = this.#carts.mergeGuest(guest, account)
      await Promise.all([merged, log.submit(linkGuest, { guest, account })])
    } catch (error) {
      rethrowUnexpected(error)
      if (attempt >= mergeAttemptsMax || this.#mergeTimers.size >= pendingMergesMax) {
        logger.warn(
          { code: error.code, reason: error.message },
          'stopped retrying to merge a guest’s cart into their account’s cart',
        )
        return
      }
      logger.info({ code: error.code, attempt }, 'postponed merging a guest cart')
      this.#mergeLater(guest, account, attempt)
    }
  }

  #mergeLater(guest: UserId, account: UserId, attempt: number): void {
    const { clock, random, logger } = this.#context
    const name = `${guest} ${account}`
    this.#mergeTimers.get(name)?.()
    const cancel = clock.timer(backoffMs(attempt, random.next()), () => {
      this.#mergeTimers.delete(name)
      this.#merge(guest, account, attempt + 1).catch(
        logFailure(logger, 'error', 'failed to merge a guest cart'),
      )
    })
    this.#mergeTimers.set(name, cancel)
  }

  /**
   * Revokes one session. This node rejects the session by the time the promise resolves. Connected nodes
   * reject it within a second, and disconnected nodes after they reconnect.
   */
  async revoke(tokenId: string, expiresAtMs: number): Promise<void> {
    await this.#revocations.revoke({ id: tokenId, expiresAtMs })
  }

  /** Returns the prefix of the cluster id that new session tokens carry. */
  cluster(): string {
    return (this.#context.stores.local.clusterId() ?? '').slice(0, clusterPrefixLength)
  }

  /**
   * Returns whether a session is invalid: logged out, of an erased account, or issued before the shop was
   * restored from a backup. `since` and `cluster` come from the session token.
   */
  isRevoked(session: { id: string; user: UserId; since: LogIndex; cluster?: string | null }): boolean {
    const { cluster = null } = session
    if (cluster !== null && !this.#acceptsTokensFrom(cluster)) return true
    return this.#context.stores.local.revocations.has(session)
  }

  /**
   * Returns whether session tokens issued under the cluster id `cluster` are valid. `souk recover` and `souk
   * restore` both give the shop a new cluster id. Older tokens stay valid after a recovery. They are invalid
   * after a restore, which loses the logouts made after the backup.
   */
  #acceptsTokensFrom(cluster: string): boolean {
    if (cluster === this.cluster()) return true
    const timelines = this.#context.shop.timelines.all()
    const recoveries = timelines.slice(timelines.findLastIndex(({ isRecovery }) => !isRecovery) + 1)
    return recoveries.some(({ parent }) => parent.startsWith(cluster))
  }
}

function accountDeletedError(): SoukError {
  return new SoukError('unauthorized', 'this account no longer exists')
}
