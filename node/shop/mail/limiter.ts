import { hash } from 'node:crypto'
import { hourMs } from '#util/durations.ts'
import { toComparableEmail } from '#util/email.ts'
import { LruMap } from '#util/lru.ts'
import { defaultMailLimits, type MailSettings } from './mail.ts'

/**
 * The most mailboxes, and the most clients, that a limiter tracks, at about 300 bytes each. With the default
 * limits, at most 4,800 mailboxes get an email in a day.
 */
const mailboxesMax = 50_000

/** When each counted email was sent, by its id, oldest first. */
type SlidingLog = Map<string, number>

/**
 * Returns a key that is the same for all aliases of a mailbox, such as `j.doe+shop@example.com` and
 * `jdoe@example.com`. The key is a hash, so it contains no address.
 */
function toMailboxKey(address: string): string {
  const email = toComparableEmail(address)
  const at = email.lastIndexOf('@')
  const local = email.slice(0, at).replaceAll(/\+.*|[."]/g, '')
  return hash('sha256', local + email.slice(at), 'base64url')
}

/** Drops the entries at or before `startMs` from `log`, and returns whether fewer than `max` remain. */
function hasCapacity(log: SlidingLog, startMs: number, max: number): boolean {
  for (const [id, atMs] of log) {
    if (atMs > startMs) break
    log.delete(id)
  }
  return log.size < max
}

/**
 * Limits the emails that an anonymous client can trigger for free. There is a limit per mailbox, and an
 * hourly limit on the total.
 *
 * Once the hourly limit is reached, a reserve of the same size remains for clients that have caused no email
 * in the last hour. So one client that floods the shop can't delay everybody else's emails.
 */
export function createMailLimiter(mailboxWindowMs: number) {
  const all: SlidingLog = new Map()
  const byMailbox = new LruMap<string, SlidingLog>(mailboxesMax)
  /** The id of each client's latest email. */
  const latestByClient = new LruMap<string, string>(mailboxesMax)

  function hasReserve(client: string | null, perHour: number): boolean {
    if (client === null || all.size >= 2 * perHour) return false
    return !all.has(latestByClient.peek(client) ?? '')
  }

  return {
    /**
     * Counts an email, once per `id` and mailbox. Returns false, and counts nothing, if it would exceed a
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
      const own = byMailbox.get(key) ?? new Map<string, number>()
      if (own.has(id)) return true
      const perAddress = settings.unverifiedPerAddressMax ?? defaultMailLimits.unverifiedPerAddressMax
      const perHour = settings.unverifiedPerHourMax ?? defaultMailLimits.unverifiedPerHourMax
      if (!hasCapacity(own, nowMs - mailboxWindowMs, perAddress)) return false
      if (!hasCapacity(all, nowMs - hourMs, perHour) && !hasReserve(client, perHour)) return false
      if (client !== null) latestByClient.set(client, id)
      byMailbox.set(key, own.set(id, nowMs))
      all.getOrInsert(id, nowMs)
      return true
    },

    /** Removes an email from the counts, so that it no longer uses up the limits. */
    release(id: string, to: string): void {
      all.delete(id)
      byMailbox.peek(toMailboxKey(to))?.delete(id)
    },
  }
}

/** The service that `createMailLimiter` returns. */
export type MailLimiter = ReturnType<typeof createMailLimiter>
