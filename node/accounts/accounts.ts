import type { CartService } from '../carts/carts.ts'
import type { Homes, Assignment } from '../homes/homes.ts'
import { text, userIdSchema } from '../kit/id-schemas.ts'
import { z } from 'zod'
import { AccountNews } from './news.ts'
import { accountRecordSchema, accountSummarySchema, accountsPerPage } from './account.ts'
import type { AccountRecord, AccountSummary, Admitted, UserInfo } from './account.ts'
import { lowestLevel } from '../log/commands.ts'
import type { CommandBodyOf } from '../log/commands.ts'
import { belongingsLevel, erasureLevel } from './commands.ts'
import type { AccountContext } from './context.ts'
import { isExpiredGuest } from '../carts/guest-rules.ts'
import { instantText } from '../log/outcome.ts'
import { afterTheFact, Fault, assert, isFault } from '../kit/faults.ts'
import { accountId, guestId, isGuest, parseUserId } from '../kit/ids.ts'
import type { CommandId, LogIndex, UserId } from '../kit/ids.ts'
import { Revocations } from './log-offs.ts'
import type { CancelTimer } from '../kit/clock.ts'
import { backOffMs } from '../kit/waits.ts'
import { whileThereIsSpace } from '../sqlite/disk-full.ts'

/** With one live member of a hundred and sets of three, this many draws miss once in a hundred. */
const guestDrawsMax = 128
/** Guest carts that wait to be merged because a home could not be reached. */
const mergesWaitingMax = 1_000
/** With the back-off this is about ten minutes; the guest's cart stays where it is after that. */
const mergeAttemptsMax = 120
/** A page waits this long for a current read of the shopper's name. Then the newest known copy will do. */
const describeTimeoutMs = 1_000
const describeKnownTimeoutMs = 500
/** Digits of a cluster id that tell it from others, so that tokens stay short. */
const clusterNameLength = 8
/** Longest address that an account has (account.ts). */
const emailLengthMax = 254
const sessionsEnded = z.object({ sessionsSince: z.int().min(1) })

declare module '../log/reads.ts' {
  interface VoterQueries {
    'account-by-email': { email: string }
    account: { user: UserId }
    accounts: { after: UserId | null }
  }
}

type Credentials = { readonly email: string; readonly password: string; readonly guest?: UserId }
/** `since`: the account's `sessionsSince` when the password was forgotten. */
type PasswordReset = {
  readonly user: UserId
  readonly since: LogIndex
  readonly password: string
  readonly guest?: UserId
}
type Registration = Credentials & { readonly name?: string; readonly id?: CommandId }

type UserCarts = Pick<CartService, 'absorbGuest' | 'erase'>

/** One spelling of an address: without surrounding space, in lower case, in one Unicode form. */
function normalEmail(email: string): string {
  return email.trim().normalize('NFC').toLowerCase()
}

/** Guests, accounts and their sessions. */
export class UserService {
  readonly #context: AccountContext
  readonly #homes: Pick<Homes, 'assign' | 'serverSet'>
  readonly #carts: UserCarts
  readonly #revocations: Revocations
  readonly #news: AccountNews
  readonly #mergeTimers = new Map<string, CancelTimer>()
  readonly erased: AccountNews['erased']

  constructor(context: AccountContext, homes: Pick<Homes, 'assign' | 'serverSet'>, carts: UserCarts) {
    this.#context = context
    this.#homes = homes
    this.#carts = carts
    this.#revocations = new Revocations(context)
    this.#news = new AccountNews(context, (user) => carts.erase(user))
    this.erased = this.#news.erased
    const { accounts } = context.stores.shop
    const byEmail = z.object({ email: text().max(emailLengthMax) })
    context.log.answer('account-by-email', byEmail, ({ email }) => accounts.byEmail(email))
    context.log.answer('account', z.object({ user: userIdSchema }), ({ user }) => accounts.get(user))
    context.log.answer('accounts', z.object({ after: userIdSchema.nullable() }), ({ after }) =>
      accounts.after(after, accountsPerPage).map((account) => accountSummarySchema.parse(account)),
    )
  }

  start(): void {
    this.#revocations.start()
    this.#news.start()
  }

  /** The next accounts in the order of their ids; none after the last one. Fault `no-primary`. */
  async listAfter(after: UserId | null): Promise<AccountSummary[]> {
    const found = await this.#context.log.query({ kind: 'accounts', after })
    return z.array(accountSummarySchema).max(accountsPerPage).parse(found)
  }

  // ---------------------------------------------------------------- guests

  /** Draws ids until one has a live member in its set, so that a new shopper meets no dead home. Fault `no-home`. */
  async createGuest(): Promise<Admitted> {
    const { logTime, random } = this.#context
    let id = guestId(logTime.nowMs(), random.bytes(12))
    for (let draw = 1; draw < guestDrawsMax && !this.#hasLiveHome(id); draw += 1) {
      id = guestId(logTime.nowMs(), random.bytes(12))
    }
    return { user: { id, kind: 'guest' }, assignment: await this.#homes.assign(id, true), sessionsSince: 0 }
  }

  #hasLiveHome(user: UserId): boolean {
    return this.#homes.serverSet(user).some((member) => this.#context.draining.isTaking(member))
  }

  /** Drops a guest id that is older than --guest-cart-days. */
  isExpired(user: UserId): boolean {
    const { logTime, settings } = this.#context
    return isExpiredGuest(user, logTime.nowMs(), settings.guestCartDays)
  }

  // ---------------------------------------------------------------- accounts

  /** Faults: `email-taken`, `no-primary`, `outcome-unknown`. A retry with the same `id` gets the same account. */
  async register(input: Registration): Promise<Admitted> {
    const account = await this.#newAccount(input)
    const user = await this.#create(account, input.id ?? this.#context.log.freshCommandId())
    return await (
      user === account.id ? this.#admit(account, input.guest) : this.#registerAgain(account, input)
    ).catch((error: unknown) => {
      if (isFault(error) && error.code === 'email-taken') throw error
      return afterTheFact('the account was made', error)
    })
  }

  /** An earlier attempt made the account. If it was erased since, its address is free again. */
  async #registerAgain(account: AccountRecord, input: Registration): Promise<Admitted> {
    try {
      return await this.logOn(input)
    } catch (error) {
      if (!isFault(error) || error.code !== 'unauthorized') throw error
    }
    await this.#create(account, this.#context.log.freshCommandId())
    return await this.#admit(account, input.guest)
  }

  async #newAccount(input: Registration): Promise<AccountRecord> {
    const { clock, random, hasher } = this.#context
    const email = normalEmail(input.email)
    const name = input.name?.trim()
    const account: AccountRecord = {
      id: accountId(random.bytes(16)),
      email,
      ...(name === undefined || name === '' ? {} : { name }),
      passwordHash: await hasher.hash(input.password, 'stranger'),
      createdAt: instantText(clock.wallMs()),
    }
    // Voters can't apply a log entry that does not parse, so it must not get there.
    if (!accountRecordSchema.safeParse(account).success)
      throw new Fault('invalid-request', 'not a valid e-mail address or name')
    return account
  }

  /** The id of the account. It differs from the given one when the command was run before. */
  async #create(account: AccountRecord, id: CommandId): Promise<UserId> {
    const value = await this.#context.log.run(id, { kind: 'account.create', account }, { waitLocal: true })
    return parseUserId((value as { user: unknown }).user)
  }

  /** Merges the cart of `guest`. Fault `unauthorized`, with one message for a wrong address and a wrong password. */
  async logOn(input: Credentials): Promise<Admitted> {
    const { hasher } = this.#context
    const account = await this.#accountByEmail(normalEmail(input.email))
    // An unknown address takes as long as a known one (OWASP, authentication).
    const isRight = await hasher.verify(input.password, account?.passwordHash ?? null)
    if (account === null || !isRight) throw new Fault('unauthorized', 'wrong e-mail address or password')
    return await this.#admit(account, input.guest)
  }

  async #accountByEmail(email: string): Promise<AccountRecord | null> {
    if (email.length > emailLengthMax) return null
    const found = await this.#context.log.query({ kind: 'account-by-email', email })
    return accountRecordSchema.nullable().parse(found ?? null)
  }

  async #admit(account: AccountRecord, guest: UserId | undefined): Promise<Admitted> {
    const { id, sessionsSince = 0 } = account
    const assignment = await this.#homes.assign(id, false)
    if (guest !== undefined && isGuest(guest) && !this.isExpired(guest)) await this.#merge(guest, id, 1)
    return { user: userInfo(account), assignment, sessionsSince }
  }

  /** Fault `unauthorized` when the account is gone. Without a voter the answer has only what the token says. */
  async describe(user: UserId): Promise<{ user: UserInfo; assignment: Assignment }> {
    const [info, assignment] = await Promise.all([this.#describeUser(user), this.#homes.assign(user, false)])
    return { user: info, assignment }
  }

  async #describeUser(user: UserId): Promise<UserInfo> {
    if (isGuest(user)) return { id: user, kind: 'guest' }
    const { log, logger } = this.#context
    const query = { kind: 'account', user } as const
    try {
      const found = accountRecordSchema
        .nullable()
        .parse((await log.query(query, { timeoutMs: describeTimeoutMs })) ?? null)
      if (found === null) throw goneAccount()
      return userInfo(found)
    } catch (error) {
      // A minority that is cut off goes on serving the users it knows (P8).
      if (!isFault(error) || error.code === 'unauthorized') throw error
      logger.debug({ code: error.code }, 'no majority could describe an account')
    }
    try {
      const known = await log.query(query, { current: false, timeoutMs: describeKnownTimeoutMs })
      const found = accountRecordSchema.nullable().parse(known ?? null)
      // An old copy can't prove that there is no such account.
      return found === null ? { id: user, kind: 'account' } : userInfo(found)
    } catch (error) {
      if (!isFault(error)) throw error
      logger.debug({ code: error.code }, 'no voter could describe an account')
      return { id: user, kind: 'account' }
    }
  }

  // ---------------------------------------------------------------- an account changes, and ends

  /**
   * Ends every session of the account, too; resolves with the `sessionsSince` of the next one. Faults: `forbidden` for a
   * wrong current password, `unauthorized` when the account is gone, `conflict`.
   */
  async changePassword({
    user,
    current,
    password,
  }: {
    user: UserId
    current: string
    password: string
  }): Promise<LogIndex> {
    const previousHash = await this.#checkedHash(user, current)
    const passwordHash = await this.#context.hasher.hash(password, 'owner')
    return await this.#endSessions({ kind: 'account.password', user, previousHash, passwordHash })
  }

  /**
   * Has the feed say that the password of this address was forgotten, so that a program can mail a link. Says and takes the same
   * without such an account. Requests with one `id` are one. Faults `no-primary`, `outcome-unknown`, `conflict` during an upgrade.
   */
  async forgetPassword({ email, id }: { email: string; id?: CommandId }): Promise<void> {
    const { log, random } = this.#context
    const account = await this.#accountByEmail(normalEmail(email))
    // An unknown address costs the same, so that nobody can tell it from a known one.
    const user = account?.id ?? accountId(random.bytes(16))
    await log.run(id ?? log.freshCommandId(), { kind: 'account.password-forgotten', user })
  }

  /**
   * The shopper came by the link, which is good for one new password. Every session ends. Faults `forbidden` for a link that was
   * used, `unauthorized` when the account is gone, `conflict`.
   */
  async resetPassword({ user, since, password, guest }: PasswordReset): Promise<Admitted> {
    const { hasher } = this.#context
    const account = await this.#accountById(user)
    if ((account.sessionsSince ?? 0) !== since) {
      // An earlier attempt may have set this password, and its answer was lost.
      if (await hasher.verify(password, account.passwordHash)) return await this.#admit(account, guest)
      throw new Fault('forbidden', 'this link was used already')
    }
    const passwordHash = await hasher.hash(password, 'owner')
    const change = {
      kind: 'account.password',
      user,
      previousHash: account.passwordHash,
      passwordHash,
    } as const
    const sessionsSince = await this.#endSessions(change)
    return await this.#admit({ ...account, sessionsSince }, guest)
  }

  /** Erases the account with all its personal data, at every node. Open orders keep theirs until they are closed. Faults as `changePassword`. */
  async deleteAccount({ user, password }: { user: UserId; password: string }): Promise<void> {
    const previousHash = await this.#checkedHash(user, password)
    const kind = lowestLevel(this.#context.members.list()) < erasureLevel ? 'account.delete' : 'account.erase'
    await this.#endSessions({ kind, user, previousHash })
  }

  /** Ends every session of the account, through the log. Faults: `no-primary`, `outcome-unknown`. */
  async logOffEverywhere(user: UserId): Promise<void> {
    await this.#endSessions({ kind: 'account.log-off', user })
  }

  /** This node refuses the old sessions before it answers. The others hear of it by the news of accounts. */
  async #endSessions(
    body: CommandBodyOf<'account.password' | 'account.delete' | 'account.erase' | 'account.log-off'>,
  ): Promise<LogIndex> {
    const { log, stores, logger } = this.#context
    const value = await log.run(log.freshCommandId(), body, { waitLocal: true })
    const { sessionsSince } = sessionsEnded.parse(value)
    whileThereIsSpace(logger, 'sessions that are over are refused here once there is', () =>
      stores.local.endedSessions.endBefore(body.user, sessionsSince),
    )
    return sessionsSince
  }

  /** The hash that this password was checked against, so that applying can tell whether it is still the account's. */
  async #checkedHash(user: UserId, password: string): Promise<string> {
    if (isGuest(user)) throw new Fault('forbidden', 'a guest has no account')
    const { passwordHash } = await this.#accountById(user)
    if (!(await this.#context.hasher.verify(password, passwordHash)))
      throw new Fault('forbidden', 'the current password is wrong')
    return passwordHash
  }

  async #accountById(user: UserId): Promise<AccountRecord> {
    const found = await this.#context.log.query({ kind: 'account', user })
    const account = accountRecordSchema.nullable().parse(found ?? null)
    if (account === null) throw goneAccount()
    return account
  }

  // ---------------------------------------------------------------- a guest's cart at log-on

  /** Log-on must not fail because the guest's home is away, so the merge is then done later. */
  async #merge(guest: UserId, account: UserId, attempt: number): Promise<void> {
    assert(!isGuest(account), 'only an account takes a guest’s cart')
    try {
      await Promise.all([this.#carts.absorbGuest(guest, account), this.#adopt(guest, account)])
    } catch (error) {
      if (!isFault(error)) throw error
      const { logger } = this.#context
      if (attempt >= mergeAttemptsMax || this.#mergeTimers.size >= mergesWaitingMax) {
        logger.warn({ code: error.code, reason: error.message }, 'a guest’s cart could not be merged')
        return
      }
      logger.info({ code: error.code, attempt }, 'a guest’s cart will be merged later')
      this.#mergeLater(guest, account, attempt)
    }
  }

  /** The account gets the guest's orders. */
  async #adopt(guest: UserId, account: UserId): Promise<void> {
    const { log, members } = this.#context
    if (lowestLevel(members.list()) < belongingsLevel) return
    await log.run(log.freshCommandId(), { kind: 'guest.adopt', guest, account })
  }

  #mergeLater(guest: UserId, account: UserId, attempt: number): void {
    const { clock, random, logger } = this.#context
    const name = `${guest} ${account}`
    this.#mergeTimers.get(name)?.()
    const cancel = clock.timer(backOffMs(attempt, random.next()), () => {
      this.#mergeTimers.delete(name)
      this.#merge(guest, account, attempt + 1).catch((error: unknown) => {
        logger.error({ reason: String(error) }, 'merging a guest’s cart failed')
      })
    })
    this.#mergeTimers.set(name, cancel)
  }

  // ---------------------------------------------------------------- log-off

  /** Refused at this node at once, at connected nodes within a second, at the others when they are back. */
  revoke(tokenId: string, expiresAtMs: number): void {
    this.#revocations.revoke({ id: tokenId, expiresAtMs })
  }

  /** Names the cluster in which sessions begin now. */
  cluster(): string {
    return (this.#context.stores.local.clusterId() ?? '').slice(0, clusterNameLength)
  }

  /**
   * Logged off (alone or with all of its account's), or its account was erased, or the shop was restored since. `since` and
   * `cluster` are as its token has them.
   */
  isOver(session: { id: string; user: UserId; since: LogIndex; cluster?: string | null }): boolean {
    const { cluster = null } = session
    return (
      (cluster !== null && !this.#continues(cluster)) || this.#context.stores.local.endedSessions.has(session)
    )
  }

  /** A restored shop has forgotten which sessions ended after its back-up. A recovered one has not. */
  #continues(cluster: string): boolean {
    if (cluster === this.cluster()) return true
    return this.#context.stores.log.successions().some(({ from }) => from.startsWith(cluster))
  }
}

function goneAccount(): Fault {
  return new Fault('unauthorized', 'this account does not exist any more')
}

function userInfo({ id, email, name }: AccountRecord): UserInfo {
  return { id, kind: 'account', email, ...(name === undefined ? {} : { name }) }
}
