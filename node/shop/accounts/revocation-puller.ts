import { pageEnd } from '#node/core/log/change-puller.ts'
import type { ResponseOf } from '#node/core/network/messages.ts'
import { writeDurably } from '#node/core/sqlite/group-commit.ts'
import type { LogIndex, UserId } from '#util/ids.ts'
import type { AccountContext } from './accounts-table.ts'
import { revocationsMemberList, revocationChanges } from './messages.ts'

/**
 * Most logged-out accounts, and most erased accounts, in one page of revocations: at most 3 MB with their
 * guests.
 */
const accountsPerPageMax = 500
/**
 * Most linked guests that a page of revocations lists per erased account, newest first. Further guests appear
 * in later pages, once the background job that erases the account's orders reaches them.
 */
const guestsPerAccountMax = 50
/** Most token revocation entries in one page of revocations. With up to 100 tokens each, that is 350 kB. */
const revokedPerPageMax = 50
/** Most erasure entries in one page of revocations. With up to 200 guests and orders each, that is 400 kB. */
const erasuresPerPageMax = 20
/** How long a starting node delays readiness to catch up on revocations. */
const catchUpTimeoutMs = 10_000

type Page = ResponseOf<typeof revocationChanges.rpc>
type Stores = AccountContext['stores']
type Eraser = {
  /** Permanently deletes all local data of a user. */
  erase(user: UserId): Promise<void>
}

/**
 * Makes this node fetch session revocations and erasures continuously, and apply them to its local database.
 * Every member needs them, including non-voters, which store no accounts.
 */
export function followRevocations(context: AccountContext, eraser: Eraser): void {
  const { changes, fields, members, readiness, stores } = context
  const puller = changes.follow(revocationChanges, {
    newestIndex: () => stores.shop.accounts.newestIndex(),
    watermark: () => stores.local.revocations.watermark(),
    request: (afterIndex) => ({ afterIndex }),
    since: ({ afterIndex }) => readPage(stores, afterIndex),
    store: (page) => applyPage(stores, page, eraser),
  })
  fields.provide(revocationsMemberList, () => ({ revocationsIndex: stores.local.revocations.watermark() }))
  members.received.on((list) => puller.pullThrough(revocationsMemberList.read(list).revocationsIndex))
  readiness.add(() => {
    const isWaiting = readiness.uptimeMs() < catchUpTimeoutMs
    return isWaiting && puller.isBehind() ? 'is catching up on revoked sessions' : null
  })
}

async function applyPage({ local }: Stores, page: Page, eraser: Eraser): Promise<void> {
  const { loggedOut, revoked, erased, erasures, throughIndex } = page
  // Revoke sessions before erasing users: erasing may wait for a cart's lock, and a stolen session must end
  // at once.
  if (loggedOut.length > 0 || revoked.length > 0)
    await writeDurably(local, () => {
      for (const { user, index } of loggedOut) local.revocations.revokeBefore(user, index)
      for (const { tokens } of revoked) local.revocations.revoke(tokens, { isInLog: true })
    })
  const users = [...new Set(erased.map(({ user }) => user))]
  await Promise.all(users.map((user) => eraser.erase(user)))
  const erasedIndex = [...erased, ...erasures].reduce((newest, { index }) => Math.max(newest, index), 0)
  await writeDurably(local, () => {
    if (erasedIndex > local.revocations.erasedIndex()) local.revocations.setErasedIndex(erasedIndex)
    local.revocations.setWatermark(throughIndex)
  })
}

function readPage({ shop }: Stores, afterIndex: LogIndex): Page {
  const newest = shop.accounts.newestIndex()
  const loggedOut = shop.accounts.loggedOutSince(afterIndex, accountsPerPageMax)
  const erased = shop.accounts.erasedSince(afterIndex, accountsPerPageMax)
  const revoked = shop.accounts.revokedSince(afterIndex, revokedPerPageMax)
  const erasures = shop.erasures.since(afterIndex, erasuresPerPageMax)
  const throughIndex = pageEnd(newest, [
    { rows: erasures, limit: erasuresPerPageMax },
    { rows: loggedOut, limit: accountsPerPageMax },
    { rows: erased, limit: accountsPerPageMax },
    { rows: revoked, limit: revokedPerPageMax },
  ])
  // Drop the rows after `throughIndex`, which a later page will contain. Otherwise, while one long list is
  // being paged through, every page would repeat the first rows of the other lists.
  const inPage = <Row extends { readonly index: LogIndex }>(rows: readonly Row[]): Row[] =>
    rows.filter(({ index }) => index <= throughIndex)
  const erasedAccounts = inPage(erased).flatMap(({ index, user: account }) => {
    const users = [account, ...shop.addresses.listGuests(account, guestsPerAccountMax)]
    return users.map((user) => ({ index, user }))
  })
  const erasedGuests = inPage(erasures).flatMap(({ index, guests }) =>
    guests.map((user) => ({ index, user })),
  )
  return {
    loggedOut: inPage(loggedOut),
    erased: [...erasedAccounts, ...erasedGuests],
    erasures: inPage(erasures).map(({ index, orders }) => ({ index, orders })),
    revoked: inPage(revoked) as Page['revoked'],
    throughIndex,
  }
}
