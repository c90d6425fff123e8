import { Table } from '#node/core/state/table.ts'
import { hashImageUrl } from '#node/shop/catalog/image-urls.ts'
import type { CatalogRows } from '#node/shop/catalog/rows.ts'
import type { Handle } from '#util/ids.ts'
import type { Message } from '#util/message.ts'
import { truncate } from '#util/unicode.ts'

/**
 * A product image on another host that is to be copied into the shop. `key` is the hash of its URL. Its state
 * is `pending` until it is downloaded, and then `stored`, with the local URL in `copy`. The row is deleted
 * once all products that used the remote URL have been rewritten to use `copy`.
 */
export type RemoteImage = {
  readonly id: number
  readonly key: string
  readonly url: string
  readonly host: string
  readonly state: 'pending' | 'stored' | 'failed'
  /** Failed attempts. */
  readonly attempts: number
  /**
   * The cluster time in milliseconds from which the next attempt is due. It is 0 for an image that was never
   * tried.
   */
  readonly dueMs: number
  readonly copy: string | null
  /** The reason of the last failure. */
  readonly failure: Message | null
}

/** The number of images in each state, and the work that an administrator has requested. */
type Progress = Readonly<Record<RemoteImage['state'], number>> & {
  /**
   * The number of images that were copied and whose products were all rewritten, since copying last started.
   */
  readonly copied: number
  /** The last handle that a scan of the whole catalog has read, or null if none is running. */
  readonly scanAfter: string | null
  readonly isRetrying: boolean
  readonly pauseReason: Message | null
}

/** The tables that this module's commands use. */
export type RemoteImageRows = CatalogRows & { readonly remoteImages: RemoteImageTable }

const noProgress: Progress = {
  pending: 0,
  stored: 0,
  failed: 0,
  copied: 0,
  scanAfter: null,
  isRetrying: false,
  pauseReason: null,
}
const select = 'SELECT id, key, url, host, state, attempts, due_ms AS dueMs, copy, failure FROM remote_images'

/** A row of `remote_images`, whose `failure` is a fixed sentence, or the JSON of a message with values. */
type Row = Omit<RemoteImage, 'failure'> & { readonly failure: string | null }

function toImage(row: Row): RemoteImage {
  return row.failure?.startsWith('{') ? { ...row, failure: JSON.parse(row.failure) as Message } : row
}

/** Returns the scheme, host and port of an absolute URL, without credentials. */
function getOrigin(url: string): string {
  const [scheme = '', , authority = ''] = url.split(/[/\\?#]/, 3)
  return truncate(`${scheme}//${authority.slice(authority.lastIndexOf('@') + 1)}`, 300)
}

/**
 * The tables of the remote images that are to be copied. A "use" is a row that links an image to a product
 * that contains its URL. An image is deleted when its last use is deleted.
 */
export class RemoteImageTable extends Table {
  progress(): Progress {
    return this.meta.get('remote_images', noProgress)
  }

  setProgress(change: Partial<Progress>): void {
    this.meta.set('remote_images', { ...this.progress(), ...change })
  }

  #count(name: RemoteImage['state'] | 'copied', difference: number): void {
    this.setProgress({ [name]: this.progress()[name] + difference })
  }

  get(key: string): RemoteImage | undefined {
    const row = this.connection.one<Row>(`${select} WHERE key = ?`, key)
    return row && toImage(row)
  }

  /** Records that a product uses a URL. Returns the image, which is pending if it is new. */
  addUse(handle: Handle, url: string): RemoteImage {
    const key = hashImageUrl(url)
    const insert = 'INSERT OR IGNORE INTO remote_images (key, url, host) VALUES (?, ?, ?)'
    this.#count('pending', this.connection.run(insert, key, url, getOrigin(url)))
    const image = this.get(key) as RemoteImage
    this.connection.run(
      'INSERT OR IGNORE INTO remote_image_uses (handle, image) VALUES (?, ?)',
      handle,
      image.id,
    )
    return image
  }

  deleteUse(handle: Handle, { id, state }: RemoteImage): void {
    this.connection.run('DELETE FROM remote_image_uses WHERE handle = ? AND image = ?', handle, id)
    if (this.listProducts(id, 1).length > 0) return
    this.connection.run('DELETE FROM remote_images WHERE id = ?', id)
    this.#count(state, -1)
    if (state === 'stored') this.#count('copied', 1)
  }

  update(image: RemoteImage, change: Partial<Omit<RemoteImage, 'id' | 'key' | 'url' | 'host'>>): void {
    const { id, state, attempts, dueMs, copy, failure } = { ...image, ...change }
    const stored = failure === null || typeof failure === 'string' ? failure : JSON.stringify(failure)
    const sql =
      'UPDATE remote_images SET state = ?, attempts = ?, due_ms = ?, copy = ?, failure = ? WHERE id = ?'
    this.connection.run(sql, state, attempts, dueMs, copy, stored, id)
    this.#count(image.state, -1)
    this.#count(state, 1)
  }

  listImages(handle: Handle): RemoteImage[] {
    const sql = `${select} WHERE id IN (SELECT image FROM remote_image_uses WHERE handle = ?) ORDER BY id`
    return this.connection.all<Row>(sql, handle).map(toImage)
  }

  listProducts(image: number, limit: number): Handle[] {
    return this.connection.column(
      'SELECT handle FROM remote_image_uses WHERE image = ? ORDER BY handle LIMIT ?',
      image,
      limit,
    )
  }

  /**
   * Returns the products that need rewriting: those that use an image that has been stored, and those that
   * changed since their uses were recorded. It reads up to `limit` uses of each kind.
   */
  listOutdatedProducts(limit: number): Set<Handle> {
    const stored = `SELECT handle FROM remote_images CROSS JOIN remote_image_uses ON image = id
      WHERE state = 'stored' ORDER BY id, handle LIMIT ?`
    const changed = 'SELECT handle FROM remote_image_uses WHERE is_stale = 1 ORDER BY handle LIMIT ?'
    return new Set([stored, changed].flatMap((sql) => this.connection.column<Handle>(sql, limit)))
  }

  /**
   * Marks a product's recorded image uses as up to date. A trigger marks them as stale again whenever the
   * product changes.
   */
  markCurrent(handle: Handle): void {
    this.connection.run('UPDATE remote_image_uses SET is_stale = 0 WHERE handle = ?', handle)
  }

  /**
   * Returns the first host with pending images that sorts after `host`, or else the first of all. Null if
   * there is none.
   */
  nextHost(host: string): string | null {
    const sql = `SELECT host FROM remote_images WHERE state = 'pending' AND host > ? ORDER BY host LIMIT 1`
    const next = this.connection.oneValue<string>(sql, host)
    return next ?? (host === '' ? null : this.nextHost(''))
  }

  /**
   * Returns a host's pending images that are due by `nowMs`, except those in `skipped`. Untried images come
   * first.
   */
  listDue(host: string, nowMs: number, limit: number, skipped: readonly string[] = []): RemoteImage[] {
    const sql = `${select} WHERE state = 'pending' AND host = ? AND due_ms <= ?
      AND key NOT IN (SELECT value FROM json_each(?)) ORDER BY due_ms, id LIMIT ?`
    return this.connection.all<Row>(sql, host, nowMs, JSON.stringify(skipped), limit).map(toImage)
  }

  /** Returns the images after the id `after` whose last attempt failed. */
  listFailures(after: number, limit: number): RemoteImage[] {
    const sql = `${select} INDEXED BY remote_images_failing WHERE failure IS NOT NULL AND id > ?
      ORDER BY id LIMIT ?`
    return this.connection.all<Row>(sql, after, limit).map(toImage)
  }
}
