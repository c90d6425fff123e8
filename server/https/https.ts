/** Connects the certificates module to the real CA, DNS, network and files. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { DnsResolver } from '#node/core/network/address.ts'
import { addressesMax } from '#node/ops/balancer/port.ts'
import type { Certificate, HttpsPorts } from '#node/ops/certificates/port.ts'
import { UsageError } from '#server/flags/command-line.ts'
import type { HttpsConfig } from '#server/flags/https-flags.ts'
import { createCipher } from '#server/secrets/cipher.ts'
import type { Keyring } from '#server/secrets/keyring.ts'
import { isSoukError } from '#util/errors.ts'
import { createAcmeClient } from './acme.ts'
import { parseCertificate } from './certificate.ts'
import { createHostProbe, fetchChallenge, probeTimeoutMs } from './probes.ts'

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
 * Returns the real implementations of what the certificates module needs: the CA, DNS and HTTP probes. `own`
 * returns the latest result of `readOwnCertificate`.
 */
export function createHttpsPorts(
  config: HttpsConfig,
  keyring: Keyring,
  dns: DnsResolver,
  own: () => Certificate | null,
): HttpsPorts {
  const { name, otherNames, files } = config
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
    fetchChallenge: (host, token) => fetchChallenge(config, host, token),
    probe: createHostProbe(config),
  }
}
