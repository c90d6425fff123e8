/** Connects the certificates module to the real CA, DNS, network and files. */

import { once } from 'node:events'
import { get as getHttp, type ClientRequest, type IncomingMessage, type RequestOptions } from 'node:http'
import { get as getHttps } from 'node:https'
import { isIP } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { TLSSocket } from 'node:tls'
import type { DnsResolver } from '#node/core/network/address.ts'
import type { Certificate, HttpsPorts } from '#node/ops/certificates/port.ts'
import { UsageError } from '#server/flags/command-line.ts'
import type { HttpsConfig } from '#server/flags/https-flags.ts'
import { readBodyPrefix } from '#server/network/http-client.ts'
import { createCipher } from '#server/secrets/cipher.ts'
import type { Keyring } from '#server/secrets/keyring.ts'
import { isSoukError } from '#util/errors.ts'
import { createAcmeClient } from './acme.ts'
import { parseCertificate } from './certificate.ts'

/** The timeout of a probe. It is enough for TCP, TLS and a request between continents. */
const probeTimeoutMs = 1_500
const addressesMax = 32
/**
 * Debian's /etc/hosts maps the host's own name to this address. If the host has the same name as the shop's
 * domain, a lookup returns this address instead of the real ones, so it is ignored.
 */
const ownHostAddress = '127.0.1.1'

/**
 * Reads and validates the operator's certificate, or returns null if there is none.
 * @throws UsageError
 */
export function readOwnCertificate(
  config: HttpsConfig | null,
  readFile: (path: string, flag: string) => string,
): Certificate | null {
  if (config === null || config.files === null) return null
  const { files, name, otherNames } = config
  const refuse = (why: string) =>
    new UsageError(`--tls-cert-file ${files.chain}, --tls-key-file ${files.key}: ${why}`)
  const chain = readFile(files.chain, '--tls-cert-file')
  const key = readFile(files.key, '--tls-key-file')
  try {
    const certificate = parseCertificate(chain, key, name)
    for (const other of otherNames) parseCertificate(chain, key, other)
    const { notBeforeMs, notAfterMs } = certificate
    if (notAfterMs <= Date.now())
      throw refuse(`the certificate expired at ${new Date(notAfterMs).toISOString()}`)
    if (notBeforeMs > Date.now())
      throw refuse(`the certificate is not valid before ${new Date(notBeforeMs).toISOString()}`)
    return certificate
  } catch (error) {
    throw isSoukError(error) ? refuse(error.message) : error
  }
}

/**
 * Sends a GET on a new connection, and returns the result of `read` for a 200 response. Returns null for any
 * other outcome.
 */
async function probe(
  send: (options: RequestOptions) => ClientRequest,
  read: (response: IncomingMessage) => Promise<string> | string | null,
): Promise<string | null> {
  const request = send({ agent: false, signal: AbortSignal.timeout(probeTimeoutMs) })
  // Prevent an unhandled `error` event. An error after the response's headers also ends the body, so `read`
  // notices it.
  request.on('error', () => undefined)
  try {
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    return response.statusCode === 200 ? await read(response) : null
  } catch {
    return null
  } finally {
    request.destroy()
  }
}

function readNodeName({ socket, headers }: IncomingMessage): string | null {
  const notAfterMs = (socket as TLSSocket).getPeerX509Certificate()?.validToDate.getTime() ?? 0
  return notAfterMs > Date.now() ? (headers['souk-node']?.toString() ?? null) : null
}

/**
 * Returns the real implementations of what the certificates module needs: the CA, DNS and HTTP probes. `own`
 * returns the latest result of `readOwnCertificate`.
 */
export function createHttpsPorts(
  config: HttpsConfig,
  keyring: Keyring,
  dns: DnsResolver,
  own: () => Certificate | null,
): HttpsPorts {
  const { name, otherNames, files, redirect } = config
  const url = new URL(config.origin)
  const headers = { Host: url.host }
  // If the shop's URL has the standard HTTPS port, probe ports 443 and 80, even if a firewall forwards them
  // to other local ports.
  const [port, challengePort] = url.port === '' ? [443, 80] : [Number(url.port), redirect?.port]
  // Don't verify the certificate chain, because this host may not trust the shop's CA. That is safe: the
  // probe sends no secret, and its result only decides whether an impaired node closes its ports.
  const tls = { servername: isIP(name) === 0 ? name : '', rejectUnauthorized: false }
  const addresses = new Map<string, readonly string[]>()
  return {
    name,
    aliases: otherNames,
    source:
      files === null
        ? { acme: createAcmeClient(config), cipher: createCipher(keyring) }
        : { own: () => own()! },
    resolve: async (which) => {
      const lookup = dns.resolve(which).then((found) => {
        addresses.set(which, found.filter((address) => address !== ownHostAddress).slice(0, addressesMax))
      })
      await Promise.race([lookup, sleep(probeTimeoutMs, null, { ref: false })])
      return addresses.get(which) ?? []
    },
    fetchChallenge: (host, token) => {
      const path = `/.well-known/acme-challenge/${token}`
      return probe(
        (options) => getHttp({ ...options, host, port: challengePort, path, headers }),
        readBodyPrefix,
      )
    },
    findReadyNode: (host, { orders }) => {
      const path = orders ? '/readyz?orders' : '/readyz'
      return probe((options) => getHttps({ ...options, ...tls, host, port, path, headers }), readNodeName)
    },
  }
}
