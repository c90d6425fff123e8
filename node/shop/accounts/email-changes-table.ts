import { PublishingTable } from '#node/shop/events/events-table.ts'
import { normalizeEmail } from '#util/email.ts'
import type { UserId } from '#util/ids.ts'
import { previousEmailsMax, type accountEventTypes } from './account.ts'

/** Identifies a change of an email address. `number` counts the account's changes, and is never reused. */
export type EmailChangeId = { readonly account: UserId; readonly number: number }

/** Table `email_changes`: each account's most recent previous email addresses. */
export class EmailChangeTable extends PublishingTable<typeof accountEventTypes> {
  /** Records a change, appends its event, and deletes the account's oldest change beyond the limit. */
  append(account: UserId, previous: string, atMs: number): void {
    const connection = this.connection
    const number = connection.number('SELECT max(number) FROM email_changes WHERE account = ?', account) + 1
    const sql = 'INSERT INTO email_changes VALUES (?, ?, ?, ?, ?)'
    connection.run(sql, account, number, atMs, previous, normalizeEmail(previous))
    const trimSql = 'DELETE FROM email_changes WHERE account = ? AND number <= ?'
    connection.run(trimSql, account, number - previousEmailsMax)
    this.appendEvent('account.email-changed', account, number)
  }

  countSince(account: UserId, timeMs: number): number {
    const sql = 'SELECT count(*) FROM email_changes WHERE account = ? AND at_ms > ?'
    return this.connection.number(sql, account, timeMs)
  }

  /** Returns the address before a change, or null if it is no longer stored. */
  getPrevious({ account, number }: EmailChangeId): string | null {
    const sql = 'SELECT previous FROM email_changes WHERE account = ? AND number = ?'
    return this.connection.oneValue(sql, account, number)
  }

  /** Returns the account's previous addresses, oldest first. */
  listPrevious(account: UserId): string[] {
    const sql =
      'SELECT previous FROM email_changes WHERE account = ? AND previous IS NOT NULL ORDER BY number'
    return this.connection.column(sql, account)
  }

  /** Returns the email changes, of any account, whose previous address is `email`. */
  findByPrevious(email: string, limit: number): EmailChangeId[] {
    const sql = 'SELECT account, number FROM email_changes WHERE previous_key = ? LIMIT ?'
    return this.connection.all(sql, normalizeEmail(email), limit)
  }

  /**
   * Erases the previous address that is stored for a change. The row stays, so that its number is not reused:
   * the change's event refers to the row by that number.
   */
  erasePrevious({ account, number }: EmailChangeId): void {
    const sql =
      'UPDATE email_changes SET previous = NULL, previous_key = NULL WHERE account = ? AND number = ?'
    this.connection.run(sql, account, number)
  }

  deleteAll(account: UserId): void {
    this.connection.run('DELETE FROM email_changes WHERE account = ?', account)
  }
}
