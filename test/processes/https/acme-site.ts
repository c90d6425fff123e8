/** A site that gets its certificates from Pebble, a real ACME server. */

import { type RequestOptions } from 'node:https'
import { onTestFinished } from 'vitest'
import { pebbleRequirements, startPebble, type PebbleOptions } from '#test/fixtures/pebble.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { isListening, requestTls } from '#test/fixtures/tls-client.ts'
import { linux, needs } from '#test/harness/requirements.ts'
import { createSite, type SiteHost } from './site.ts'

/** What a test with such a site needs. */
export const withPebble = needs(linux, ...pebbleRequirements)

/** Starts Pebble, and prepares three hosts without starting them. */
export async function createAcmeSite(domain: string, options: PebbleOptions = {}) {
  const site = await createSite(domain, 3)
  const pebble = await startPebble({ httpPort: site.redirectPort, ...options })
  onTestFinished(pebble.close)
  Object.assign(site.env, { NODE_EXTRA_CA_CERTS: pebble.caFile, SOUK_ACME_URL: pebble.directoryUrl })
  const get = (host: string, more: RequestOptions = {}) =>
    requestTls({ host, port: site.port, servername: site.name, ca: pebble.root, ...more })
  const waitForPort = ({ address }: SiteHost, isOpen = true) =>
    until(
      `${address} is ${isOpen ? 'open' : 'closed'}`,
      async () => (await isListening(site.port, address)) === isOpen,
    )
  return { ...site, hosts: site.hosts as [SiteHost, SiteHost, SiteHost], pebble, get, waitForPort }
}
