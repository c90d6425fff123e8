import { hash } from 'node:crypto'
import { hourMs } from '#util/durations.ts'
import { toComparableEmail } from '#util/email.ts'
import { LruMap } from '#util/lru.ts'
import { defaultMailLimits, type MailSettings } from './mail.ts'

/**
 * The most mailboxes, and clients, that are counted, at about 300 bytes each. The default limits reach 4,800
 * in a day.
 */
const mailboxesMax = 50_000

/** When each counted e-mail was sent, by its id, oldest first. */
type SlidingLog = Map<string, number>

/**
 * Returns a key that is equal for the aliases of a mailbox, which differ in dots or after a `+`. It holds no
 * address.
 */
function toMailboxKey(address: string): string {
  const email = toComparableEmail(address)
  const at = email.lastIndexOf('@')
  const local = email.slice(0, at).replaceAll(/\+.*|[."]/g, '')
  return hash('sha256', local + email.slice(at), 'base64url')
}

/** Drops the entries up to `startMs`, and returns whether fewer than `max` remain. */
function hasCapacity(log: SlidingLog, startMs: number, max: number): boolean {
  for (const [id, atMs] of log) {
    if (atMs > startMs) break
    log.delete(id)
  }
  return log.size < max
}

/**
 * Limits e-mails that an anonymous client can cause for free: for each mailbox, and per hour in all. Beyond
 * the hourly limit, as many again are reserved for clients that have none among the counted ones, so that one
 * client can't delay everybody else.
 */
export class MailLimiter {
  readonly #mailboxWindowMs: number
  readonly #all: SlidingLog = new Map()
  readonly #byMailbox = new LruMap<string, SlidingLog>(mailboxesMax)
  /** The id of each client's latest e-mail. */
  readonly #latestByClient = new LruMap<string, string>(mailboxesMax)

  constructor(mailboxWindowMs: number) {
    this.#mailboxWindowMs = mailboxWindowMs
  }

  /**
   * Counts an e-mail, once per `id` and mailbox. Returns false, and counts nothing, if it would exceed a
   * limit.
   */
  acquire(
    id: string,
    to: string,
    settings: MailSettings,
    nowMs: number,
    client: string | null = null,
  ): boolean {
    const key = toMailboxKey(to)
    const own = this.#byMailbox.get(key) ?? new Map<string, number>()
    if (own.has(id)) return true
    const perAddress = settings.unverifiedPerAddressMax ?? defaultMailLimits.unverifiedPerAddressMax
    const perHour = settings.unverifiedPerHourMax ?? defaultMailLimits.unverifiedPerHourMax
    if (!hasCapacity(own, nowMs - this.#mailboxWindowMs, perAddress)) return false
    if (!hasCapacity(this.#all, nowMs - hourMs, perHour) && !this.#hasReserve(client, perHour)) return false
    if (client !== null) this.#latestByClient.set(client, id)
    this.#byMailbox.set(key, own.set(id, nowMs))
    this.#all.getOrInsert(id, nowMs)
    return true
  }

  #hasReserve(client: string | null, perHour: number): boolean {
    if (client === null || this.#all.size >= 2 * perHour) return false
    return !this.#all.has(this.#latestByClient.peek(client) ?? '')
  }

  /** Stops counting an e-mail. */
  release(id: string, to: string): void {
    this.#all.delete(id)
    this.#byMailbox.peek(toMailboxKey(to))?.delete(id)
  }
}
