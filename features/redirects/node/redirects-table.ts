import { CachedMax } from '#node/core/sqlite/cached-max.ts'
import { Table } from '#node/core/state/table.ts'
import type { SettingRows } from '#node/shop/settings/settings-table.ts'
import type { LogIndex } from '#util/ids.ts'
import { toRedirectId, type Redirect, type RedirectRow } from './redirect.ts'

/** The tables that redirects need. */
export type RedirectRows = SettingRows & { readonly redirects: RedirectTable }

/** The table `redirects`, which every node has. */
export class RedirectTable extends Table {
  readonly #newest = new CachedMax(this.connection, 'SELECT max(revision) FROM redirects')

  get(id: string): Redirect | null {
    return (
      this.connection.one<Redirect>('SELECT * FROM redirects WHERE id = ? AND target IS NOT NULL', id) ?? null
    )
  }

  /** Returns the target of a canonical path, or null. */
  readonly findTarget = (path: string): string | null => this.get(toRedirectId(path))?.target ?? null

  /** Returns the path of a redirect, even of a deleted one. */
  findPath(id: string): string | null {
    return this.connection.oneValue('SELECT path FROM redirects WHERE id = ?', id)
  }

  /** Returns the redirects whose paths follow `after`, in order. */
  page(after: string, limit: number): Redirect[] {
    const sql = 'SELECT * FROM redirects WHERE target IS NOT NULL AND path > ? ORDER BY path LIMIT ?'
    return this.connection.all(sql, after, limit)
  }

  /**
   * Returns the number of redirects. The count is stored only on voters, so don't call this on other nodes.
   */
  count(): number {
    return this.meta.get('redirect_count', 0)
  }

  /** Sets the target of a canonical path, in a command. Null deletes the redirect. */
  set(path: string, target: string | null, revision: LogIndex): void {
    const before = this.findTarget(path)
    if (before === target) return
    this.put({ id: toRedirectId(path), path, target, revision })
    this.meta.set('redirect_count', this.count() + Number(before === null) - Number(target === null))
  }

  put({ id, path, target, revision }: RedirectRow): void {
    const sql = 'INSERT OR REPLACE INTO redirects (id, path, target, revision) VALUES (?, ?, ?, ?)'
    this.connection.run(sql, id, path, target, revision)
    this.#newest.invalidate()
  }

  newestIndex(): LogIndex {
    return this.#newest.get()
  }

  since(afterIndex: LogIndex, limit: number): RedirectRow[] {
    const sql = 'SELECT * FROM redirects WHERE revision > ? ORDER BY revision, id LIMIT ?'
    return this.connection.all(sql, afterIndex, limit)
  }
}
