/**
 * `npm run test:delegation`: follows the guide with a delegated name and a real DNS, breaks a host in each
 * way, and measures what new visitors get. `--visitors` is their number for each client, name and fault.
 */

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { setDefaultCACertificates } from 'node:tls'
import { parseArgs } from 'node:util'
import { formatTable } from '#cli/terminal.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { lookUp, publishRecords, resolvers, rootHints } from './dns-servers.ts'
import { delegationHeadings, readBlocks } from './guide.ts'
import type { Host } from './host.ts'
import { domain, startInternet } from './internet.ts'
import { sh } from './shell.ts'
import { orderDuring } from './shoppers.ts'
import { createSteps, formatSeconds } from './steps.ts'
import { startClients } from './visitors.ts'

const { values: options } = parseArgs({
  options: { visitors: { type: 'string', default: '10' }, only: { type: 'string', default: '' } },
})
/** How long after a fault resolvers may still give out the host. */
const listedMsMax = 20_000
const waitMsMax = 3_000
const visitorPauseMs = 800
const name = `www.${domain}`
const zone = `nodes.${domain}`
const shop = `https://${name}`
/** The bare domain has fixed records, and redirects to the shop. The page is small, to spare the machine. */
const urls = { delegated: `${shop}/robots.txt`, fixed: `https://${domain}/robots.txt` }

const root = join(import.meta.dirname, '../..')
await sh(
  `mkdir home; cp "$1/cli/local/sample/catalog.csv" home
  node "$1/scripts/package/main.ts" --out dist --version 1.0.0 --compression none --no-tarball; mv dist/*.deb home`,
  root,
)
const internet = await startInternet({ hasRealDns: true })
const { hosts } = internet
const [a, b, c] = hosts
setDefaultCACertificates([internet.root])
const { step, follow, countPassed } = createSteps(hosts, {
  amd64: await sh('dpkg --print-architecture'),
  VERSION: '1.0.0',
})
/** Runs a step unless `--only`, a regular expression, leaves it out. */
const optional = (title: string, task: () => Promise<void>) =>
  new RegExp(options.only).test(title) ? step(title, task) : Promise.resolve()
const addresses = Object.fromEntries(hosts.map(({ address }, index) => [`192.0.2.${index + 1}`, address]))
/** The guide's records. The aliases live for only 5 seconds, so that the test can soon replace them. */
const records = readBlocks('Create the DNS records', { ...addresses, CNAME: '5 CNAME' }, 'text')
const dig = (host: Host, query: string) => sh(`dig +norecurse +tries=1 @${host.address} ${query}`)
const readStatus = (host: Host) => host.run('souk status || true')
const waitForStatus = (host: Host, pattern: RegExp) =>
  until(
    `the status of ${host.name} matches ${pattern}`,
    async () => pattern.test(await readStatus(host)),
    120_000,
  )

async function joinShop(host: Host, member = a): Promise<string> {
  const token = /sudo souk join (\S+)/.exec(await member.run('sudo souk token create'))![1]
  return await follow(host, 'Join the other hosts', { TOKEN: token })
}

/** Waits until the shop is healthy, and every resolver gives out all hosts. */
async function waitForAll(): Promise<void> {
  await Promise.all(hosts.map((host) => host.run('souk status --wait 2m')))
  for (const resolver of Object.values(resolvers))
    await until('all hosts are given out', async () => (await lookUp(resolver, name))?.length === 3, 60_000)
}

/** Asks each resolver for the shop's name twice a second while `task` runs. Times count from the start. */
async function watchResolvers(failing: readonly Host[], task: () => Promise<unknown>) {
  const startMs = performance.now()
  let isOver = false
  const watching = Object.entries(resolvers).map(async ([resolver, server]) => {
    const seen = { resolver, lookups: 0, failed: 0, listed: 0, listedMs: 0, slowestMs: 0, slowestAtMs: 0 }
    for (; !isOver; await sleep(500)) {
      const askedMs = performance.now()
      const found = await lookUp(server, name)
      seen.lookups += 1
      const waitMs = performance.now() - askedMs
      if (waitMs > seen.slowestMs) Object.assign(seen, { slowestMs: waitMs, slowestAtMs: askedMs - startMs })
      if (found === null) seen.failed += 1
      else if (failing.some(({ address }) => found.includes(address))) {
        seen.listedMs = performance.now() - startMs
        if (seen.listedMs > listedMsMax) seen.listed += 1
      }
    }
    return seen
  })
  await task().finally(() => (isOver = true))
  const results = await Promise.all(watching)
  const rows = results.map(({ resolver, lookups, failed, listed, listedMs, slowestMs, slowestAtMs }) =>
    [
      resolver,
      lookups,
      failed,
      `${formatSeconds(slowestMs)} at ${formatSeconds(slowestAtMs)}`,
      formatSeconds(listedMs),
      listed,
    ].map(String),
  )
  const head = ['RESOLVER', 'LOOKUPS', 'FAILED', 'SLOWEST', 'LAST LISTED', 'LISTED AFTER 20 S']
  console.log(formatTable([head, ...rows]))
  for (const { resolver, failed } of results) assert.equal(failed, 0, `lookups of ${resolver} have failed`)
  return Math.max(...results.map(({ listedMs }) => listedMs))
}

await step('The guide gives a shop whose first certificate is issued while a host is silent', async () => {
  await Promise.all(hosts.map((host) => follow(host, 'Install')))
  await assert.rejects(follow(a, 'Create the shop'), /nodes\.shop\.example\. +NS +a\.shop\.example\./)
  await publishRecords(records)
  await c.setPlugged(false)
  // systemd-resolved holds this address on Ubuntu.
  await a.run('sudo systemd-run systemd-socket-activate --datagram --listen 127.0.0.53:53 true')
  assert.match(
    await follow(a, 'Create the shop'),
    /the hosts will answer[^]*Admin: https:\/\/admin\.shop\.example/,
  )
  await until('the shop is open', async () => (await fetch(urls.delegated).catch(() => null))?.ok)
  await joinShop(b)
  await c.setPlugged(true)
  await c.setFirewall('tcp dport 53 drop')
  await assert.rejects(joinShop(c), /can't connect to this host at 10\.77\.0\.13:53/)
  await c.setFirewall()
  await joinShop(c)
  await a.run('sudo souk import catalog.csv')
  await waitForAll()
  await until(
    'the bare domain redirects',
    async () => (await fetch(urls.fixed).catch(() => null))?.ok,
    120_000,
  )
  console.log(await readStatus(a))
})

await optional('dig and Zonemaster find no fault in the name servers', async () => {
  const expectations = {
    [`+noedns ${zone} SOA`]: /NOERROR[^]*flags: qr aa; QUERY: 1, ANSWER: 1, AUTHORITY: 0, ADDITIONAL: 0/,
    [`+tcp ${zone} A`]: /NOERROR[^]*ANSWER: 3,/,
    [`+dnssec ${zone} A`]: /NOERROR[^]*EDNS: version: 0, flags: do;/,
    [`+edns=1 +noednsnegotiation ${zone} SOA`]: /BADVERS[^]*ANSWER: 0,[^]*EDNS: version: 0,/,
    [`+ednsopt=100 +ednsflags=0x80 ${zone} SOA`]: /NOERROR[^]*flags:; udp: 1232\n;; QUESTION/,
    [`+noedns +zflag +cdflag ${zone} SOA`]: /NOERROR[^]*flags: qr aa cd;(?! MBZ)/,
    [`+noedns +opcode=15 +header-only`]: /opcode: RESERVED15, status: NOTIMP/,
    [`${zone} TYPE1000`]: /NOERROR[^]*ANSWER: 0, AUTHORITY: 1,/,
    [`nOdEs.${domain} A`]: /ANSWER SECTION:\nnOdEs\./,
    [`x.${zone} A`]: /NXDOMAIN[^]*AUTHORITY: 1,/,
    [`+recurse ${domain} A`]: /REFUSED[^]*flags: qr rd;/,
  }
  for (const [query, pattern] of Object.entries(expectations))
    assert.match(await dig(b, query), pattern, query)
  const tests = [
    'basic',
    'connectivity/connectivity01',
    'connectivity/connectivity02',
    'consistency',
    'delegation',
  ]
  const chosen = [...tests, 'nameserver', 'syntax'].map((test) => `--test ${test}`).join(' ')
  const report = await sh(`zonemaster-cli --hints ${rootHints} --no-ipv6 --no-progress ${chosen} ${zone}`)
  console.log(report)
  assert.doesNotMatch(report, /ERROR|CRITICAL/)
})

// This step comes before any outage, because Unbound avoids a name server for 15 minutes after one.
await optional('A host that reaches no other host makes no lookup fail', async () => {
  const others = `{ ${a.address}, ${b.address} }`
  await c.setFirewall(`ip saddr ${others} drop`, `ip daddr ${others} drop`)
  await watchResolvers([c], () => sleep(140_000))
  await c.setFirewall()
  await waitForAll()
})

const faults = {
  silent: { begin: (host: Host) => host.setPlugged(false), end: (host: Host) => host.setPlugged(true) },
  hung: { begin: (host: Host) => host.setFrozen(true), end: (host: Host) => host.setFrozen(false) },
  'cut off from the others': {
    begin: (host: Host) => host.setFirewall('tcp dport 9080 drop', 'tcp sport 9080 drop'),
    end: (host: Host) => host.setFirewall(),
  },
  'without its public link': {
    begin: (host: Host) => host.setFirewall('tcp dport 9080 accept', 'tcp sport 9080 accept', 'drop'),
    end: (host: Host) => host.setFirewall(),
  },
}
let clients: Awaited<ReturnType<typeof startClients>> | undefined
for (const [index, [fault, { begin, end }]] of Object.entries(faults).entries())
  await optional(`No new visitor is lost while the primary is ${fault}`, async () => {
    clients ??= await startClients()
    const host = hosts[index % hosts.length]!
    await host.run(`sudo souk primary ${host.name}`)
    await waitForAll()
    await begin(host)
    const groups = Object.entries(clients).flatMap(([client, visit]) =>
      Object.entries(urls).map(([setup, url]) => ({
        client,
        setup,
        url,
        visit,
        waits: [] as (number | null)[],
      })),
    )
    const listedMs = await watchResolvers([host], async () => {
      await sleep(listedMsMax)
      const visits: Promise<unknown>[] = []
      for (let count = 0; count < Number(options.visitors); count += 1)
        for (const { visit, url, waits } of groups) {
          visits.push(visit(url).then((waitMs) => waits.push(waitMs)))
          await sleep(visitorPauseMs / groups.length)
        }
      await Promise.all(visits)
    })
    const results = groups.map(({ client, setup, waits }) => ({
      client,
      setup,
      lost: waits.filter((waitMs) => waitMs === null).length,
      longestMs: Math.max(...waits.map((waitMs) => waitMs ?? 0)),
    }))
    const rows = results.map((one) => [
      one.client,
      one.setup,
      `${one.lost} of ${options.visitors}`,
      formatSeconds(one.longestMs),
    ])
    console.log(formatTable([['CLIENT', 'NAME', 'LOST', 'LONGEST WAIT'], ...rows]))
    await end(host)
    assert(listedMs <= listedMsMax)
    for (const { client, lost, longestMs } of results.filter(({ setup }) => setup === 'delegated'))
      assert(lost === 0 && longestMs <= waitMsMax, `visitors with ${client} were lost, or waited too long`)
    await waitForAll()
  })

await optional('A certificate is renewed while a host is silent', async () => {
  const readSerial = () =>
    sh(
      `openssl s_client -connect ${a.address}:443 -servername ${name} </dev/null 2>/dev/null | openssl x509 -noout -serial`,
    )
  const before = await readSerial()
  await c.setPlugged(false)
  await until('it is left out', async () => (await lookUp(resolvers.Unbound, name))?.length === 2)
  await a.run('setsid --fork sudo souk certificate replace >output 2>&1')
  await until('the certificate is new', async () => (await readSerial()) !== before, 120_000)
  await c.setPlugged(true)
  await waitForAll()
})

await optional('The last survivor is heard while two hosts are silent', async () => {
  await Promise.all([a, b].map((host) => host.setPlugged(false)))
  assert((await watchResolvers([a, b], () => sleep(60_000))) <= 1.5 * listedMsMax)
  await sh(`curl -fsS -m 5 --cacert root.pem ${urls.delegated}`)
  await Promise.all([a, b].map((host) => host.setPlugged(true)))
  await waitForAll()
})

await optional('A flood of queries and damaged packets does not hold up orders', async () => {
  const quietMs = await orderDuring(() => sleep(10_000), shop)
  let sent = ''
  const flood = async () => {
    // The links' delay filter can't carry a flood, so the packets start on the host itself.
    sent = await sh(`ip netns exec a node "$1" 10 ${a.address}`, join(import.meta.dirname, 'flood.ts'))
  }
  const floodedMs = await orderDuring(flood, shop)
  console.log(
    `The longest time without an order was ${formatSeconds(floodedMs)} during ${sent} packets, and ${formatSeconds(quietMs)} before.`,
  )
  assert(floodedMs < quietMs + 1_000)
  assert.match(await dig(a, `${zone} A`), /ANSWER: 3,/)
  await waitForAll()
})

/** Requests a page five times a second while `task` runs, each time with a new lookup and no retry. */
async function expectNoFailedRequest(task: () => Promise<unknown>): Promise<void> {
  const requests: Promise<string | null>[] = []
  const request = () => sh(`curl -fsS -m 5 -o /dev/null --cacert root.pem ${shop}/`).then(() => null, String)
  const timer = setInterval(() => requests.push(request()), 200)
  await watchResolvers([], task).finally(() => clearInterval(timer))
  const failures = (await Promise.all(requests)).filter((failure) => failure !== null)
  console.log(`${failures.length} of ${requests.length} requests failed.`)
  assert.deepEqual(failures, [])
}

await optional('No request fails during restarts, a drain and a reboot', async () => {
  await expectNoFailedRequest(async () => {
    for (const host of hosts) await host.run('sudo souk restart')
    await b.run('sudo souk drain b --wait 1m')
    await until('it is left out', async () => (await lookUp(resolvers.Unbound, name))?.length === 2)
    await b.run('sudo souk drain b --undo')
    await a.run('sudo systemctl stop souk')
    await a.setPlugged(false)
    await sleep(12_000)
    await a.setPlugged(true)
    await a.run('sudo systemctl start souk')
    await waitForAll()
  })
})

await optional('A fourth host gets visitors without a record, and is safe to give up at once', async () => {
  const d = await internet.bootSpare()
  await follow(d, 'Install')
  await joinShop(d)
  await until('it is given out', async () => (await lookUp(resolvers.Unbound, name))?.includes(d.address))
  await expectNoFailedRequest(async () => {
    assert.match(await d.run('sudo souk remove d'), /safe to give up/)
    await d.run('sudo systemctl stop souk')
  })
  await d.wipe()
})

await optional('A running shop goes back to fixed records, and delegates again', async () => {
  await assert.rejects(follow(a, delegationHeadings.end), /still the target of www\.shop\.example/)
  const fixed = ['www', 'admin'].flatMap((label) =>
    hosts.map(({ address }) => `${label}.${domain}. 5 A ${address}`),
  )
  await publishRecords([records.replaceAll(/^.*CNAME.*$/gm, ''), ...fixed].join('\n'))
  await until(
    'the aliases have expired',
    async () => (await sh(`dig +short ${name} CNAME admin.${domain} CNAME`)) === '',
  )
  await follow(a, delegationHeadings.end)
  assert.doesNotMatch(await b.run('ss -Hltnu'), /:53 /)
  await follow(a, delegationHeadings.begin)
  await publishRecords(records)
  await waitForStatus(b, /leads to \S+ \(a\), \S+ \(b\) and \S+ \(c\)\.\n/)
})

await optional('The address of a removed name server is kept until its records have expired', async () => {
  await expectNoFailedRequest(async () => {
    assert.match(await c.run('sudo souk remove c'), /Keep the address 10\.77\.0\.13 of c for now/)
    await c.run('sudo systemctl stop souk')
  })
  await waitForStatus(a, /c was removed, but its address 10\.77\.0\.13 is still in the DNS/)
  await publishRecords(records.replaceAll(/^.*(\bc\.shop|10\.77\.0\.13).*$/gm, ''))
  await waitForStatus(a, /^The cluster is healthy[^]*Keep the address 10\.77\.0\.13 of c until 2/)
})

console.log(`\n${countPassed()} passed, 0 failed`)
process.exit(0)
