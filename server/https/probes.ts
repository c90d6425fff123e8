/** Requests to the hosts' public ports, made as a shopper or a certificate authority would make them. */

import { once } from 'node:events'
import { get as getHttp, type ClientRequest, type IncomingMessage, type RequestOptions } from 'node:http'
import { get as getHttps } from 'node:https'
import { isIP } from 'node:net'
import { createSecureContext, type TLSSocket } from 'node:tls'
import type { HostState, ProbeResult } from '#node/ops/balancer/port.ts'
import type { HttpsConfig } from '#server/flags/https-flags.ts'
import { readBodyPrefix } from '#server/network/http-client.ts'

/** The timeout of a probe. It is enough for TCP, TLS and a request between continents. */
export const probeTimeoutMs = 1_500

/** Sends a GET on a new connection, and returns the result of `read`. Returns null if that fails. */
async function probe<Result>(
  request: ClientRequest,
  read: (response: IncomingMessage) => Promise<Result | null> | Result | null,
): Promise<Result | null> {
  // Prevent an unhandled `error` event. An error after the response's headers also ends the body, so `read`
  // notices it.
  request.on('error', () => undefined)
  try {
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    return await read(response)
  } catch {
    return null
  } finally {
    request.destroy()
  }
}

/**
 * Returns the options of a request to each public port. If the shop's URL has the standard HTTPS port, these
 * are ports 443 and 80, even if a firewall forwards them to other local ports.
 */
function toRequests({ origin, redirect }: HttpsConfig): Record<'https' | 'http', RequestOptions> {
  const url = new URL(origin)
  const common = { agent: false, headers: { Host: url.host } }
  const [port, redirectPort] = url.port === '' ? [443, 80] : [Number(url.port), redirect?.port]
  return { https: { ...common, port }, http: { ...common, port: redirectPort } }
}

function toResult({ headers }: IncomingMessage, state: HostState): ProbeResult | null {
  const node = headers['souk-node']?.toString().slice(0, 100)
  return node === undefined ? null : { node, state }
}

/** Reads the response to `/readyz?orders`. Shoppers can't use a host whose certificate has expired. */
async function readReadiness(response: IncomingMessage): Promise<ProbeResult | null> {
  const notAfterMs = (response.socket as TLSSocket).getPeerX509Certificate()?.validToDate.getTime() ?? 0
  if (notAfterMs <= Date.now()) return toResult(response, 'responds')
  if (response.statusCode === 200) return toResult(response, 'takes-orders')
  const { type } = JSON.parse(await readBodyPrefix(response)) as { type?: string }
  return toResult(response, type?.endsWith('/no-primary') ? 'ready' : 'responds')
}

/** Returns a function that finds out which node responds at a host, and what it does for shoppers. */
export function createHostProbe(config: HttpsConfig): (host: string) => Promise<ProbeResult | null> {
  const { https, http } = toRequests(config)
  // Don't verify the certificate chain, because this host may not trust the shop's CA. That is safe: the
  // probe sends no secret, and goes only to the addresses in the shop's DNS records and to those of members.
  const tls = {
    servername: isIP(config.name) === 0 ? config.name : '',
    rejectUnauthorized: false,
    secureContext: createSecureContext({ ca: [] }),
  }
  return async (host) => {
    const signal = AbortSignal.timeout(probeTimeoutMs)
    const result = await probe(
      getHttps({ ...https, ...tls, host, path: '/readyz?orders', signal }),
      readReadiness,
    )
    if (result !== null || signal.aborted || config.redirect === null) return result
    // A node without a certificate has only port 80 open, which is all that the CA needs.
    return await probe(getHttp({ ...http, host, signal }), (response) => toResult(response, 'responds'))
  }
}

/** Requests an HTTP-01 challenge from one host. Returns the body, or null on failure. */
export function fetchChallenge(config: HttpsConfig, host: string, token: string): Promise<string | null> {
  const path = `/.well-known/acme-challenge/${token}`
  const signal = AbortSignal.timeout(probeTimeoutMs)
  return probe(getHttp({ ...toRequests(config).http, host, path, signal }), (response) =>
    response.statusCode === 200 ? readBodyPrefix(response) : null,
  )
}
