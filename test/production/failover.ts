/**
 * Measures how long a shopper in Firefox or WebKit waits when the first of a domain's addresses fails. It
 * needs its own network and mount namespaces: see README.md.
 */

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, readlinkSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { createServer, type TLSSocket } from 'node:tls'
import { parseArgs } from 'node:util'
import { engines, fillInCheckout, navigate, press, query, visit, waitFor } from '#test/browser/engines.ts'
import type { Tab } from '#test/browser/webdriver.ts'
import { makeCertificate } from '#test/fixtures/certificate.ts'
import { withCluster, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { ada } from '#test/fixtures/shopper.ts'

/** Longer than Firefox tries to connect to one address. */
const patienceMs = 100_000
const productPath = '/products/hammered-copper-table-lamp'
const { values: chosen } = parseArgs({ options: { engine: { type: 'string' }, failure: { type: 'string' } } })
const run = (program: string, ...args: string[]): string => execFileSync(program, args, { encoding: 'utf8' })

/** Terminates TLS at an address, and relays each connection to a node. */
async function listen(cluster: TestCluster, node: string, address: string, domain: string) {
  const { key, certificate } = makeCertificate(cluster.directory, domain)
  const sockets = new Set<TLSSocket>()
  const server = createServer({ key: readFileSync(key), cert: readFileSync(certificate) }, (client) => {
    const upstream = connect(cluster.address(node).port, '127.0.0.1')
    sockets.add(client)
    client.pipe(upstream).pipe(client)
    client.on('error', () => upstream.destroy()).on('close', () => upstream.destroy())
    upstream.on('error', () => client.destroy())
  })
  run('ip', 'address', 'add', `${address}/32`, 'dev', 'lo')
  await once(server.listen(443, address), 'listening')
  const close = (): void => {
    server.close()
    for (const socket of sockets) socket.destroy()
  }
  return { address, sockets, close }
}
type Host = Awaited<ReturnType<typeof listen>>

const failures: { readonly [name: string]: (host: Host) => void } = {
  none: () => {},
  refused: (host) => host.close(),
  silent: ({ address }) => run('nft', `add rule ip test input ip daddr ${address} drop`),
}

async function openProduct(tab: Tab, url: string): Promise<void> {
  await visit(tab, url + productPath)
  await waitFor(tab, 'navigator.serviceWorker.controller')
}

async function openSearch(tab: Tab, url: string): Promise<void> {
  await navigate(tab, `${url}/products?q=copper`)
  await waitFor(tab, `location.href === '${url}/products?q=copper' && ${query('.product-card')}`, patienceMs)
}

/** Each prepares a shopper, and returns what she does after the failure. */
const situations: { readonly [name: string]: (tab: Tab, url: string) => Promise<() => Promise<void>> } = {
  'a new visitor': async (tab, url) => () => openSearch(tab, url),
  'opening the next page': async (tab, url) => {
    await openProduct(tab, url)
    return () => openSearch(tab, url)
  },
  'placing an order': async (tab, url) => {
    await openProduct(tab, url)
    await press(tab, '#add')
    await press(tab, '.added a[href="/checkout"]')
    await fillInCheckout(tab, ada)
    return async () => {
      await press(tab, '#order')
      await waitFor(tab, query('#order[data-status=placed]'), patienceMs)
    }
  },
}

let domainsCount = 0

/** Each measurement has a domain of its own, because a browser remembers the addresses that have failed. */
async function measure(cluster: TestCluster, tab: Tab, failure: string, situation: string): Promise<string> {
  const domain = `shop${(domainsCount += 1)}.test`
  const hosts: Host[] = []
  for (const at of [1, 2, 3])
    hosts.push(await listen(cluster, `n${at}`, `10.0.${domainsCount}.${at}`, domain))
  const lines = hosts.map(({ address }) => `${address} ${domain}\n`)
  writeFileSync('/etc/hosts', lines.join(''), { flag: 'a' })
  try {
    const act = await situations[situation]!(tab, `https://${domain}`)
    const [first, ...others] = hosts as [Host, ...Host[]]
    const usedCount = others.filter(({ sockets }) => sockets.size > 0).length
    assert.equal(usedCount, 0, 'the browser has used another address than the first')
    failures[failure]!(first)
    const startMs = performance.now()
    const error = await act().then(() => null, String)
    const seconds = `${((performance.now() - startMs) / 1_000).toFixed(1)} s`
    return error === null ? seconds : `nothing after ${seconds}: ${error}`
  } finally {
    for (const host of hosts) host.close()
  }
}

assert.notEqual(
  readlinkSync('/proc/self/ns/mnt'),
  readlinkSync(`/proc/${process.ppid}/ns/mnt`),
  'see README.md',
)
assert.equal(run('ip', '-o', 'link', 'show', 'up'), '', 'run this in new namespaces; see README.md')
run('ip', 'link', 'set', 'lo', 'up')
// Browsers look up no names on a machine that has only a loopback interface.
run('ip', 'link', 'add', 'eth0', 'up', 'type', 'bridge')
run('ip', 'address', 'add', '10.1.0.1/24', 'dev', 'eth0')
run('nft', 'add table ip test; add chain ip test input { type filter hook input priority 0; }')

await withCluster({ nodes: 3, sample: true }, async (cluster) => {
  const hostsFile = join(cluster.directory, 'hosts')
  writeFileSync(hostsFile, '127.0.0.1 localhost\n')
  run('mount', '--bind', hostsFile, '/etc/hosts')
  process.env['RESOLV_MULTI'] = 'on'
  for (const { name, launch } of engines.filter((one) => one.name === (chosen.engine ?? one.name))) {
    const tab = await launch()
    try {
      for (const failure of chosen.failure?.split(',') ?? Object.keys(failures))
        for (const situation of Object.keys(situations))
          console.log(`${name}, ${failure}, ${situation}: ${await measure(cluster, tab, failure, situation)}`)
    } finally {
      await tab.close()
    }
  }
  const response = await fetch(`${cluster.shop}/api/admin/orders`, { headers: cluster.adminHeaders() })
  console.log(`orders: ${((await response.json()) as { items: object[] }).items.length}`)
})
