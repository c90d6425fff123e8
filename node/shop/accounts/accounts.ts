import type { HomeLocation } from '#node/core/homes/homes.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { CartService } from '#node/shop/carts/carts.ts'
import {
  hasErrorCode,
  rethrowAfterSideEffect,
  SoukError,
  isSoukError,
  forbidden,
  rethrowUnexpected,
  rethrowUnless,
} from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { createAccountId, isGuest, type CommandId, type LogIndex, type UserId } from '#util/ids.ts'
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
  resetPassword,
  setPassword,
  setEmail,
  setName,
} from './commands.ts'
import { createGuests } from './guests.ts'
import { accountByEmail, accountById, accountOrSuccessor, accountsAfter, emailLengthMax } from './queries.ts'
import { followRevocations } from './revocation-puller.ts'
import { createSessions } from './sessions.ts'

/** Timeout of the linearizable read of a profile, after which a stale read is tried. */
const describeTimeoutMs = 1_000
const staleReadTimeoutMs = 500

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
type Sessions = ReturnType<typeof createSessions>
type CompleteLogin = ReturnType<typeof createGuests>['completeLogin']
type Registration = Credentials & { readonly name?: string; readonly id?: CommandId }

/** Returns an email address as accounts store it. Lookups normalize it further with `normalizeEmail`. */
export function cleanEmail(email: string): string {
  return email.trim().normalize('NFC').toLowerCase()
}

/** Manages guests, accounts and sessions. */
export function createUserService(context: AccountContext, carts: CartService) {
  const { homes, log, shop } = context
  const { accounts, emailChanges } = shop
  const sessions = createSessions(context)
  const { completeLogin, ...guests } = createGuests(context, carts)

  followRevocations(context, carts)
  log.handleQuery(accountByEmail, ({ email }) => accounts.byEmail(email))
  log.handleQuery(accountById, ({ user }) => accounts.get(user))
  log.handleQuery(accountOrSuccessor, ({ user }) => accounts.get(user) ?? accounts.getSuccessor(user))
  log.handleQuery(accountsAfter, ({ after }) =>
    accounts.after(after, accountsPerPage).map((account) => {
      const previousEmails = emailChanges.listPrevious(account.id)
      return accountSummarySchema.parse(
        previousEmails.length === 0 ? account : { ...account, previousEmails },
      )
    }),
  )

  return {
    ...guests,
    ...sessions,
    ...createLogins(context, completeLogin),
    ...createCredentialChanges(context, sessions),
    ...createPasswordResets(context, sessions, completeLogin),

    /**
     * Changes an account's name. An empty name removes it.
     * @throws `forbidden` for a guest, `unauthorized` if the account was deleted, `conflict` below feature
     * level 5, `no-primary`, `outcome-unknown`
     */
    async changeName(user: UserId, name: string): Promise<void> {
      if (isGuest(user)) throw forbidden('a guest has no account')
      await log.submit(setName, { user, ...(name !== '' && { name }) })
    },

    /**
     * Returns the next page of accounts, ordered by id; empty after the last.
     * @throws `no-primary`
     */
    async listAfter(after: UserId | null): Promise<AccountSummary[]> {
      return await log.query(accountsAfter, { after })
    },

    /**
     * Returns the user's profile and home assignment. If no voter responds, the profile has only the id and
     * kind.
     * @throws `unauthorized` if the account was deleted
     */
    async describe(user: UserId): Promise<{ user: UserInfo; assignment: HomeLocation }> {
      const [info, assignment] = await Promise.all([describeUser(context, user), homes.assign(user)])
      return { user: info, assignment }
    },
  }
}

/** The object that `createUserService` returns. */
export type UserService = ReturnType<typeof createUserService>

/** Registers accounts, and logs them in. */
function createLogins(context: AccountContext, completeLogin: CompleteLogin) {
  const { clusterTime, hasher, homes, log, random } = context
  async function newAccount(input: Registration): Promise<AccountRecord> {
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
      throw invalidRequest('not a valid email address or name')
    return account
  }

  /**
   * Creates the account and returns its id. A retry returns the first attempt's id, which may not be
   * `account.id`.
   */
  async function create(account: AccountRecord, id: CommandId): Promise<UserId> {
    const { user } = await log.propose(createAccount, id, { account }, { waitLocal: true })
    return user
  }

  /**
   * Handles a retried registration: logs in to the account that the first attempt created, or creates it
   * again if it has been erased since.
   */
  async function registerAgain(account: AccountRecord, input: Registration): Promise<AuthenticatedUser> {
    try {
      return await logIn(input)
    } catch (error) {
      rethrowUnless(error, 'unauthorized')
    }
    await create(account, log.freshCommandId())
    return await completeLogin(account, input.guest)
  }

  /**
   * Checks the credentials and merges the cart of `input.guest` into the account's.
   * @throws `unauthorized`, with the same message for an unknown email and a wrong password
   */
  async function logIn(input: Credentials): Promise<AuthenticatedUser> {
    const account = await findByEmail(context, cleanEmail(input.email))
    // Hash even for an unknown email, so that timing does not reveal accounts (OWASP).
    const isRight = await hasher.verify(input.password, account?.passwordHash || null)
    if (account === null || !isRight) throw new SoukError('unauthorized', 'wrong email address or password')
    return await completeLogin(account, input.guest)
  }

  return {
    logIn,

    /**
     * Creates an account and logs it in. Idempotent per `input.id`.
     * @throws `email-taken`, `no-primary`, `outcome-unknown`
     */
    async register(input: Registration): Promise<AuthenticatedUser> {
      const account = await newAccount(input)
      const user = await create(account, input.id ?? log.freshCommandId())
      return await (
        user === account.id ? completeLogin(account, input.guest) : registerAgain(account, input)
      ).catch((error: unknown) => {
        if (hasErrorCode(error, 'email-taken')) throw error
        return rethrowAfterSideEffect('the account was created', error)
      })
    },
  }
}

/** Changes the password and the email address of an account whose owner knows the password. */
function createCredentialChanges(context: AccountContext, { endSessions }: Sessions) {
  const { hasher } = context
  /**
   * Verifies the password and returns the account, so that a later command can check that its hash has not
   * changed since.
   */
  async function verifyPassword(user: UserId, password: string): Promise<AccountRecord> {
    if (isGuest(user)) throw forbidden('a guest has no account')
    const account = await requireAccount(context, user, accountById)
    if (!(await hasher.verify(password, account.passwordHash)))
      throw forbidden('the current password is wrong')
    return account
  }

  return {
    verifyPassword,

    /**
     * Changes the password and revokes all sessions. Returns the `sessionsSince` for the next session token.
     * @throws `forbidden` for a wrong current password, `unauthorized` if the account was deleted, `conflict`
     */
    async changePassword({ user, current, password }: PasswordChange): Promise<LogIndex> {
      const { passwordHash: previousHash } = await verifyPassword(user, current)
      const passwordHash = await hasher.hash(password, 'owner')
      return await endSessions(setPassword, { user, previousHash, passwordHash })
    },

    /**
     * Changes the email address after verifying the password, and revokes all sessions and reset links.
     * Returns the `sessionsSince` for the next session token.
     *
     * @throws `email-taken`, `too-many-requests`
     */
    async changeEmail(user: UserId, change: Omit<Credentials, 'guest'>, locale?: string): Promise<LogIndex> {
      const email = cleanEmail(change.email)
      if (!accountRecordSchema.shape.email.safeParse(email).success)
        throw invalidRequest('not a valid email address')
      const { passwordHash: previousHash } = await verifyPassword(user, change.password)
      return await endSessions(setEmail, { user, previousHash, email, locale })
    },
  }
}

/** Resets forgotten passwords. */
function createPasswordResets(
  context: AccountContext,
  { endSessions }: Sessions,
  completeLogin: CompleteLogin,
) {
  const { hasher, homes, log, random } = context
  /** Handles a used link. If the account has the new password, the request is a repetition, and logs in. */
  async function resetAgain(account: AccountRecord, password: string, guest: UserId | undefined) {
    if (await hasher.verify(password, account.passwordHash || null))
      return await completeLogin(account, guest)
    throw forbidden('this link has already been used')
  }

  return {
    /**
     * Records a password reset request as an event, which causes the reset link to be mailed. Idempotent per
     * `id`. `client` identifies the requester, for the rate limits on outgoing email.
     *
     * @throws `no-primary`, `outcome-unknown`
     */
    async requestPasswordReset({ email, id, client, locale }: ResetRequest): Promise<void> {
      const account = await findByEmail(context, cleanEmail(email))
      // Commit a log entry even for an unknown email address, with a made-up account id. Otherwise the
      // response time would reveal which addresses have an account.
      const user = account?.id ?? createAccountId(random.bytes(16))
      await log.propose(recordPasswordReset, id, { user, client, locale })
    },

    /**
     * Sets a new password through a single-use reset link, revokes all sessions and logs the user in. The
     * reset may replace an unverified account with a new, empty account: see the command `resetPassword`.
     *
     * @throws `forbidden` for a used link, `unauthorized` if the account was deleted, `conflict`
     */
    async resetPassword({ password, guest, ...link }: PasswordReset): Promise<AuthenticatedUser> {
      const account = await requireAccount(context, link.user)
      if (account.id !== link.user || (account.sessionsSince ?? 0) !== link.since)
        return await resetAgain(account, password, guest)
      const passwordHash = await hasher.hash(password, 'owner')
      const successor = homes.drawUser(() => createAccountId(random.bytes(16)))
      try {
        await endSessions(resetPassword, { ...link, passwordHash, successor })
      } catch (error) {
        // A second copy of the request may have used the link while this one was hashing.
        rethrowUnless(error, 'forbidden')
        return await resetAgain(await requireAccount(context, link.user), password, guest)
      }
      try {
        return await completeLogin(await requireAccount(context, link.user), guest)
      } catch (error) {
        return rethrowAfterSideEffect('the password was reset', error)
      }
    },

    /**
     * Returns an account's email address, and whether a reset keeps the account whoever makes it.
     * @throws `unauthorized` if the account was deleted, `no-primary`
     */
    async previewReset(user: UserId): Promise<{ email: string; isTrusted: boolean }> {
      const account = await requireAccount(context, user)
      return { email: account.email, isTrusted: isTrusted(account) }
    },
  }
}

async function findByEmail({ log }: AccountContext, email: string): Promise<AccountRecord | null> {
  if (email.length > emailLengthMax) return null
  return await log.query(accountByEmail, { email })
}

async function describeUser({ log, logger }: AccountContext, user: UserId): Promise<UserInfo> {
  if (isGuest(user)) return { id: user, kind: 'guest' }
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
    return found ? toUserInfo(found) : { id: user, kind: 'account' }
  } catch (error) {
    rethrowUnexpected(error)
    logger.debug({ code: error.code }, 'no voter returned a profile')
    return { id: user, kind: 'account' }
  }
}

async function requireAccount(
  { log }: AccountContext,
  user: UserId,
  lookup = accountOrSuccessor,
): Promise<AccountRecord> {
  const account = await log.query(lookup, { user })
  if (account === null) throw accountDeletedError()
  return account
}

function accountDeletedError(): SoukError {
  return new SoukError('unauthorized', 'this account no longer exists')
}
