/** The security headers of every response, whichever part of the server has created it. */

import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import type { AppContext } from '#http/core/context.ts'

const policyName = 'Content-Security-Policy'
const noFraming = "frame-ancestors 'none'"
/** A year. The shop's domain may have subdomains without HTTPS, which Souk can't know of. */
const transportSecurity = 'max-age=31536000'
const adminTransportSecurity = `${transportSecurity}; includeSubDomains`

/** The headers for a response to input that is no request, as lines. */
export const commonHeaderLines = ['X-Content-Type-Options: nosniff', `${policyName}: ${noFraming}`]

/**
 * Returns a copy of `headers` with `nosniff`, `frame-ancestors` and, over HTTPS, Strict-Transport-Security.
 * No other part of the server sets the first or the last. The default policy restricts nothing else, because
 * that of a script's response also governs the service worker that it starts.
 */
export function withCommonHeaders(
  { clientIps, hosts }: AppContext,
  request: IncomingMessage,
  headers: OutgoingHttpHeaders | undefined,
): OutgoingHttpHeaders {
  const all: OutgoingHttpHeaders = { ...headers, 'X-Content-Type-Options': 'nosniff' }
  // The names of a `Headers` object are in lower case.
  const name = 'content-security-policy' in all ? 'content-security-policy' : policyName
  const policy = all[name]?.toString()
  if (policy === undefined) all[name] = noFraming
  else if (!policy.includes('frame-ancestors')) all[name] = `${policy}; ${noFraming}`
  if (clientIps.isSecure(request))
    all['Strict-Transport-Security'] = hosts.isAdmin(request.headers.host)
      ? adminTransportSecurity
      : transportSecurity
  return all
}
