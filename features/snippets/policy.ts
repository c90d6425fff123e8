/** The headers of a page with snippets. */

import { listHashes } from './inspect.ts'
import type { Snippet } from './schemas.ts'

/** The length limit of the policy. By default, nginx refuses a response whose headers exceed 4 kB. */
export const policyLengthMax = 3_000

/** Returns the content security policy that allows the origins and inline scripts of `snippets`. */
export function createPolicy(snippets: readonly Snippet[], frameAncestors: "'none'" | "'self'"): string {
  const sources = ["'self'", ...new Set(snippets.flatMap(({ origins }) => origins))].join(' ')
  return [
    `default-src ${sources} data: blob:`,
    `script-src ${[sources, ...new Set(snippets.flatMap(listHashes))].join(' ')}`,
    // Widgets create their styles while they run, so no hash is known.
    `style-src ${sources} 'unsafe-inline'`,
    `form-action ${sources}`,
    "img-src 'self' data: blob: https: http:",
    "object-src 'none'",
    "base-uri 'none'",
    `frame-ancestors ${frameAncestors}`,
  ].join('; ')
}

/** Returns the headers of a page on which `snippets` run. */
export function createPageHeaders(snippets: readonly Snippet[]) {
  return {
    'Content-Security-Policy': createPolicy(snippets, "'none'"),
    // All other pages have `same-origin`. A window with another value is out of reach, even at the same
    // origin.
    'Cross-Origin-Opener-Policy': 'same-origin-allow-popups',
    // Widgets check which site embeds them.
    'Referrer-Policy': 'strict-origin-when-cross-origin',
  }
}

/**
 * Returns the headers of the confirmation's frame. Without `allow-same-origin`, it can't read the page around
 * it.
 */
export function createFrameHeaders(snippets: readonly Snippet[]) {
  const sandbox = 'sandbox allow-scripts allow-forms allow-popups allow-popups-to-escape-sandbox'
  return {
    'Content-Security-Policy': `${createPolicy(snippets, "'self'")}; ${sandbox}`,
    'X-Frame-Options': 'SAMEORIGIN',
    'Cache-Control': 'no-cache',
  }
}
