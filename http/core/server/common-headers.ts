/** The security headers of every response, whichever part of the server has created it. */

import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import type { AppContext } from '#http/core/context.ts'

const policyName = 'Content-Security-Policy'
const noFraming = "frame-ancestors 'none'"
/**
 * HSTS for one year. It omits `includeSubDomains`, because the shop's domain may have subdomains without
 * HTTPS.
 */
const transportSecurity = 'max-age=31536000'
const adminTransportSecurity = `${transportSecurity}; includeSubDomains`

/** The common headers as raw lines, for the response to input that can't be parsed as an HTTP request. */
export const commonHeaderLines = ['X-Content-Type-Options: nosniff', `${policyName}: ${noFraming}`]

/**
 * Returns a copy of `headers` with `nosniff`, `frame-ancestors` and, over HTTPS, Strict-Transport-Security.
 * Only this function sets `nosniff` and Strict-Transport-Security.
 *
 * A response without a Content-Security-Policy gets a policy that only forbids framing. A stricter default
 * would break service workers, which are bound by the policy that is sent with their script.
 */
export function withCommonHeaders(
  { clientIps, hosts }: AppContext,
  request: IncomingMessage,
  headers: OutgoingHttpHeaders | undefined,
): OutgoingHttpHeaders {
  const all: OutgoingHttpHeaders = { ...headers, 'X-Content-Type-Options': 'nosniff' }
  // Look for the lowercase name too, because headers copied from a `Headers` object are in lower case.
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
