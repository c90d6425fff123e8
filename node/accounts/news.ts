import type { PeerResponseOf } from '../network/messages.ts'
import type { AccountContext } from './context.ts'
import type { LogIndex, OrderId, UserId } from '../kit/ids.ts'
import { Signal } from '../kit/signal.ts'
import { NoticeFeed, pageEnd } from '../log/notices.ts'

/** Accounts of each kind in one answer: with their guests, at most 3 MB in all. */
const accountsPerPageMax = 500
/** The newest linked guests, whose sessions end with their account's. Earlier ones expire (carts/guest-rules.ts). */
const guestsPerAccountMax = 50
/** Entries with up to a hundred sessions each in one answer: 350 kB. */
const revokedPerPageMax = 50
/** Entries with up to 200 guests and orders each in one response: 400 kB. */
const erasuresPerPageMax = 20
/** A node that starts waits this long for the news. After that it serves shoppers without them. */
const newsWaitMs = 10_000

type Page = PeerResponseOf<'accounts-since'>

/** Tells every member which sessions are over and which accounts were erased, though only voters have the accounts. */
export class AccountNews {
  readonly #context: AccountContext
  readonly #erase: (user: UserId) => Promise<void>
  readonly #feed: NoticeFeed<Page>
  /** This node has nothing any more of an erased user, or has heard that an order is erased. */
  readonly erased = new Signal<[id: UserId | OrderId]>()

  /** `erase` deletes for ever all that this node holds of an account. */
  constructor(context: AccountContext, erase: (user: UserId) => Promise<void>) {
    this.#context = context
    this.#erase = erase
    this.#feed = new NoticeFeed<Page>(context, {
      title: 'news of accounts',
      watermark: () => context.stores.local.endedSessions.watermark(),
      ownPage: (afterIndex) => this.#ownPage(afterIndex),
      ask: (member, afterIndex, options) =>
        context.peers.ask(member, { kind: 'accounts-since', afterIndex }, options),
      take: (page) => this.#take(page),
    })
    context.replication.register('revocations', this.#feed)
    const { consensus, announcer, members, readiness, clock } = context
    consensus.applied.on((batch) => {
      const { accounts } = context.stores.shop
      // A change of an order may complete an erasure.
      const hasErased = accounts.erasedIndex() >= (batch[0]?.index ?? Infinity)
      if (!hasErased && !batch.some(({ outcome }) => outcome?.sessionsEnded === true)) return
      this.#feed.heardOf(accounts.newestIndex())
      announcer.soon()
    })
    announcer.heard.on(({ accountsIndex }) => this.#feed.heardOf(accountsIndex))
    members.heard.on(({ accountsIndex }) => this.#feed.heardOf(accountsIndex))
    const createdAtMs = clock.monotonicMs()
    readiness.add(() => {
      const isWaiting = clock.monotonicMs() - createdAtMs < newsWaitMs
      return isWaiting && this.#feed.isBehind() ? 'is learning which sessions are over' : null
    })
    context.peers.answer({ 'accounts-since': async (_from, { afterIndex }) => this.#ownPage(afterIndex) })
  }

  /** A primary hears no announcement, and its rows may be ahead of what it refuses: after a crash, or a restore. */
  start(): void {
    this.#feed.heardOf(this.#context.stores.shop.accounts.newestIndex())
  }

  async #take({ loggedOff, revoked, erased, erasures = [], throughIndex }: Page): Promise<void> {
    const { local } = this.#context.stores
    // First, because erasing may have to wait for a cart, and a stolen session must end now.
    if (loggedOff.length > 0 || revoked.length > 0)
      local.transaction(() => {
        for (const { user, index } of loggedOff) local.endedSessions.endBefore(user, index)
        for (const { tokens } of revoked) local.endedSessions.revoke(tokens, { isInLog: true })
      })
    const users = [...new Set(erased.map(({ user }) => user))]
    await Promise.all(users.map((user) => this.#erase(user)))
    for (const id of [...users, ...erasures.flatMap(({ orders }) => orders)]) this.erased.tell(id)
    const erasedIndex = [...erased, ...erasures].reduce((newest, { index }) => Math.max(newest, index), 0)
    if (erasedIndex > local.endedSessions.erasedIndex()) local.endedSessions.setErasedIndex(erasedIndex)
    local.endedSessions.setWatermark(throughIndex)
  }

  #ownPage(afterIndex: LogIndex): Page {
    const { shop } = this.#context.stores
    const newest = shop.accounts.newestIndex()
    const loggedOff = shop.accounts.loggedOffSince(afterIndex, accountsPerPageMax)
    const erased = shop.accounts.erasedSince(afterIndex, accountsPerPageMax)
    const revoked = shop.accounts.revokedSince(afterIndex, revokedPerPageMax)
    const erasures = shop.erasures.since(afterIndex, erasuresPerPageMax)
    const throughIndex = pageEnd(newest, [
      { rows: erasures, limit: erasuresPerPageMax },
      { rows: loggedOff, limit: accountsPerPageMax },
      { rows: erased, limit: accountsPerPageMax },
      { rows: revoked, limit: revokedPerPageMax },
    ])
    const withGuests = (accounts: Page['erased']): Page['erased'] =>
      accounts.flatMap(({ index, user: account }) =>
        [account, ...shop.belongings.guestsOf(account, guestsPerAccountMax)].map((user) => ({ index, user })),
      )
    const named = erasures.flatMap(({ index, guests: users }) => users.map((user) => ({ index, user })))
    return {
      loggedOff: withGuests(loggedOff),
      erased: [...withGuests(erased), ...named],
      erasures: erasures.map(({ index, orders }) => ({ index, orders })),
      revoked: revoked as Page['revoked'],
      throughIndex,
    }
  }
}
