import type { Result } from 'hono/router'
import { TrieRouter } from 'hono/router/trie-router'

/**
 * Hono's trie router, with a cache of the match for each route without parameters. Hono's faster RegExpRouter
 * is not usable, because it rejects a literal path that a route with parameters also matches.
 */
export class CachingRouter<Handler> extends TrieRouter<Handler> {
  /**
   * The matches by path and method. Only registered routes have an entry, which is null until their first
   * request.
   */
  readonly #matches = new Map<string, Map<string, Result<Handler> | null>>()

  /** Adds a route. Add all routes before the first `match`. */
  override add(method: string, path: string, handler: Handler): void {
    super.add(method, path, handler)
    this.#matches.getOrInsert(path, new Map()).set(method, null)
  }

  override match(method: string, path: string): Result<Handler> {
    const byMethod = this.#matches.get(path)
    if (byMethod?.get(method) === null) byMethod.set(method, super.match(method, path))
    return byMethod?.get(method) ?? super.match(method, path)
  }
}
