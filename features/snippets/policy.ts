/** The headers of a page with snippets. */

import { listHashes } from './inspect.ts'
import type { Snippet } from './schemas.ts'

/**
 * The length limit of the Content-Security-Policy header. By default, nginx refuses a response whose headers
 * exceed 4 kB.
 */
export const policyLengthMax = 3_000

/** Returns the content security policy that allows the origins and inline scripts of `snippets`. */
export function createPolicy(snippets: readonly Snippet[], frameAncestors: "'none'" | "'self'"): string {
  const sources = ["'self'", ...new Set(snippets.flatMap(({ origins }) => origins))].join(' ')
  return [
    `default-src ${sources} data: blob:`,
    `script-src ${[sources, ...new Set(snippets.flatMap(listHashes))].join(' ')}`,
    // Allow inline styles, because third-party widgets generate them at run time, so their hashes can't be
    // known in advance.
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
    // Use a different opener policy than all other pages, which have `same-origin`. Windows with different
    // policies can't access each other even at the same origin, so a snippet can't open and read an admin
    // page.
    'Cross-Origin-Opener-Policy': 'same-origin-allow-popups',
    // Send the shop's origin as the referrer, because third-party widgets check which site embeds them.
    'Referrer-Policy': 'strict-origin-when-cross-origin',
  }
}

/**
 * Returns the headers of the iframe on the order confirmation page. Its sandbox omits `allow-same-origin`, so
 * snippets in the frame can't read the surrounding page.
 */
export function createFrameHeaders(snippets: readonly Snippet[]) {
  const sandbox = 'sandbox allow-scripts allow-forms allow-popups allow-popups-to-escape-sandbox'
  return {
    'Content-Security-Policy': `${createPolicy(snippets, "'self'")}; ${sandbox}`,
    'X-Frame-Options': 'SAMEORIGIN',
    'Cache-Control': 'no-cache',
  }
}
