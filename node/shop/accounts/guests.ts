import type { CartService } from '#node/shop/carts/carts.ts'
import { isExpiredGuest } from '#node/shop/carts/guest-expiry.ts'
import { logFailure, type CancelTimer } from '#util/clock.ts'
import { assert, rethrowUnexpected } from '#util/errors.ts'
import { createGuestId, isGuest, type UserId } from '#util/ids.ts'
import { backoffMs } from '#util/timing.ts'
import { type AccountRecord, type AuthenticatedUser, toUserInfo } from './account.ts'
import type { AccountContext } from './accounts-table.ts'
import { linkGuest } from './commands.ts'

/** Most guest cart merges that wait for a retry. */
const pendingMergesMax = 1_000
/**
 * Most attempts to merge a guest's cart into the account's cart after a login. With backoff they take about
 * ten minutes, after which this node stops retrying.
 */
const mergeAttemptsMax = 120

/** Creates guests, and gives their carts and orders to the accounts that they log in to. */
export function createGuests(context: AccountContext, carts: CartService) {
  const { clock, clusterTime, homes, log, logger, nodeConfig, random } = context
  const mergeTimers = new Map<string, CancelTimer>()

  /** Returns whether the user is a guest older than `--guest-cart-days`. */
  function isExpired(user: UserId): boolean {
    return isExpiredGuest(user, clusterTime.nowMs(), nodeConfig.guestCartDays)
  }

  /**
   * Gives a guest's cart and orders to an account. Retries failures in the background, so that the login
   * succeeds.
   */
  async function merge(guest: UserId, account: UserId, attempt: number): Promise<void> {
    assert(!isGuest(account), 'a guest cart merges only into an account')
    try {
      const merged = carts.mergeGuest(guest, account)
      await Promise.all([merged, log.submit(linkGuest, { guest, account })])
    } catch (error) {
      rethrowUnexpected(error)
      if (attempt >= mergeAttemptsMax || mergeTimers.size >= pendingMergesMax) {
        logger.warn(
          { code: error.code, reason: error.message },
          'stopped retrying to merge a guest’s cart into their account’s cart',
        )
        return
      }
      logger.info({ code: error.code, attempt }, 'postponed merging a guest cart')
      mergeLater(guest, account, attempt)
    }
  }

  function mergeLater(guest: UserId, account: UserId, attempt: number): void {
    const name = `${guest} ${account}`
    mergeTimers.get(name)?.()
    const cancel = clock.timer(backoffMs(attempt, random.next()), () => {
      mergeTimers.delete(name)
      merge(guest, account, attempt + 1).catch(logFailure(logger, 'error', 'failed to merge a guest cart'))
    })
    mergeTimers.set(name, cancel)
  }

  async function completeLogin(
    account: AccountRecord,
    guest: UserId | undefined,
  ): Promise<AuthenticatedUser> {
    const { id, sessionsSince = 0 } = account
    const assignment = await homes.assign(id, { mayMove: true })
    if (guest !== undefined && isGuest(guest) && !isExpired(guest)) await merge(guest, id, 1)
    return { user: toUserInfo(account), assignment, sessionsSince }
  }

  return {
    isExpired,
    completeLogin,

    /**
     * Creates a guest and assigns its home server (the node that serves its cart).
     * @throws `no-home`
     */
    async createGuest(): Promise<AuthenticatedUser> {
      const { user, location } = await homes.create(() =>
        createGuestId(clusterTime.nowMs(), random.bytes(12)),
      )
      return { user: { id: user, kind: 'guest' }, assignment: location, sessionsSince: 0 }
    },
  }
}
