/**
 * `npm run test:production`: follows docs/operating/ on three hosts, and breaks them. Each step builds on
 * the last.
 */

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatTable } from '#cli/terminal.ts'
import { listBucket } from '#node/ops/backup/bucket/listing.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { listUnreadHeadings } from './guide.ts'
import type { Host } from './host.ts'
import { copyDomain, domain } from './internet.ts'
import {
  a,
  b,
  brokenVersion,
  browser,
  c,
  callApi,
  countMails,
  countPassed,
  follow,
  hosts,
  install,
  internet,
  joinOthers,
  listLostPurchases,
  onAll,
  orderAndBackUp,
  readRunningVersion,
  readService,
  reinstall,
  s3,
  saveCredentials,
  smtp,
  step,
  uploadImage,
  versions,
  waitForHttps,
  waitForStatus,
  waitUntilHealthy,
} from './scene.ts'
import { directory, sh } from './shell.ts'
import {
  confirmedAtMs,
  observe,
  orderDuring,
  placeOrder,
  prepareArrival,
  prepareBrowsing,
  prepareOrder,
  shop,
} from './shoppers.ts'
import { testOneHost, testThreeHosts } from './snapshots.ts'
import { formatSeconds } from './steps.ts'

const lostOrdersMsMax = 10_000
/** Less than a node takes to stop and start. */
const upgradeGapMsMax = 5_000
const waits = [['HOST', 'PLACES AN ORDER', 'OPENS A PAGE', 'ARRIVES', 'OPENS A PAGE WITHOUT SCRIPTS']]

await step('The guide gives a shop on three hosts', async () => {
  await onAll((host) => install(host, versions[0]))
  assert.equal(await readService(a, 'UnitFileState'), 'disabled')
  const output = await follow(a, 'Create the shop')
  assert.match(await a.run('sudo souk restart || echo $?'), /^souk: a is the only node[^?]*--yes\n3$/)
  await a.run('sudo souk restart --yes')
  await joinOthers(output)
  await saveCredentials(b)
  await follow(b, 'Back up to S3')
  await follow(b, 'Check the shop')
  await onAll(waitForHttps)
  await a.run('sudo souk import sample-catalog.csv')
  assert.equal(await a.run(`ps -o user= ${await readService(a, 'MainPID')}`), 'souk')
  const roundTripMs = 1_000 * Number(await a.run(`curl -s -o /dev/null -w '%{time_connect}' ${b.address}`))
  assert(roundTripMs >= 39, `a round trip takes only ${roundTripMs} ms`)
  assert.equal((await fetch(`http://${domain}/`)).url, `${shop}/`)
  for (const path of ['/cluster', '/metrics', '/docs']) {
    const { ok } = await fetch(shop + path, { redirect: 'manual' })
    assert(!ok, `${path} is public`)
  }
})

const readSettings = () => onAll((host) => host.run('sudo cat /etc/souk/souk.env /etc/souk/recovery-file'))

await step('One command changes a setting on all hosts, while orders arrive', async () => {
  const gapMs = await orderDuring(() => follow(b, 'Change settings'))
  console.log(`The longest time without an order was ${formatSeconds(gapMs)}.`)
  assert(gapMs < upgradeGapMsMax)
  for (const text of await readSettings())
    assert.match(text, /^SOUK_ALERT_AFTER=10m$[^]*^# SOUK_ALERT_AFTER="10m"$/m)
  await waitUntilHealthy()
  await onAll((host) => host.run('souk status'))
  assert.deepEqual(await listLostPurchases(), [])
})

await step('All hosts go back from a setting with which one node does not start', async () => {
  const before = await readSettings()
  await c.run(`sudo mkdir /run/systemd/system/souk.service.d
    printf '%s\\n' [Service] 'ExecStartPre=/bin/sh -c "! env | grep SOUK_ORDER_WAIT"' |
      sudo tee /run/systemd/system/souk.service.d/fault.conf
    sudo systemctl daemon-reload`)
  const gapMs = await orderDuring(async () => {
    const output = await a.run('sudo souk configure --order-wait 7s || echo $?')
    console.log(output)
    assert.match(output, /^souk: c: [^]*SOUK_ORDER_WAIT=7s[^]*back on b\.\n.*back on this host\.\n1$/m)
  })
  assert(gapMs < upgradeGapMsMax)
  assert.deepEqual(await readSettings(), before)
  await c.run('sudo rm -r /run/systemd/system/souk.service.d; sudo systemctl daemon-reload')
  await waitUntilHealthy()
  await onAll((host) => host.run('souk status'))
  assert.deepEqual(await listLostPurchases(), [])
})

await step('A difference that was made by hand is named, and its remedy ends it', async () => {
  await c.run('echo SOUK_CORS_ORIGIN=https://app.example | sudo tee -a /etc/souk/souk.env; sudo souk restart')
  await until('the status names it', async () =>
    /^c differs from a and b in --cors-origin\.\n.*configure --sync[^]*\n1$/.test(
      await a.run('souk status || echo $?'),
    ),
  )
  await follow(a, 'When hosts differ')
  await waitUntilHealthy()
  await onAll((host) => host.run('souk status'))
})

await step('A change goes on when its terminal is lost, and keeps a second one out', async () => {
  await a.run(`head -c 32 /dev/urandom | base64 >token
    setsid --fork sudo souk configure --admin-token-file token --alert-after 5m >output 2>&1`)
  await until('it is at the next host', async () => /^b: /m.test(await a.run('cat output')))
  await a.run(`sudo kill -HUP $(pgrep -f '[m]ain.js configure')`)
  await assert.rejects(a.run('sudo souk configure --alert-after 6m'), /wait until it ends/)
  await until('it has ended', async () => /a, b, and c run with/.test(await a.run('cat output')), 180_000)
  const tokens = await onAll((host) => host.run('sudo cat /etc/souk/admin-token'))
  assert.deepEqual(new Set(tokens), new Set([await a.run('cat token')]))
  await waitUntilHealthy()
})

await step('A host joins after a member has got another IP address', async () => {
  await c.run('sudo souk remove c; sudo systemctl stop souk; sudo mv /var/lib/souk /var/lib/souk.removed')
  await a.powerOff()
  // Clients prefer addresses that share a longer prefix with their own, so it must be next to the others.
  await a.move('10.77.0.15')
  internet.listFirst(a)
  await a.powerOn()
  await until('the members know the new address', async () =>
    /10\.77\.0\.15:9080/.test(await b.run('souk status || true')),
  )
  await joinOthers(await a.run('sudo souk token create'), [c])
  await waitUntilHealthy()
  await onAll(waitForHttps)
  assert.deepEqual(await listLostPurchases(), [])
})

const failures = {
  'not failing': () => Promise.resolve(),
  killed: (host: Host) => host.run('sudo systemctl kill --signal=KILL souk'),
  paused: (host: Host) => host.run('sudo systemctl kill --signal=STOP souk'),
  unplugged: (host: Host) => host.setPlugged(false),
}
for (const [failure, cause] of Object.entries(failures))
  for (const host of failure === 'not failing' ? [a] : hosts)
    await step(`Shoppers at ${host.name} buy while it is ${failure}`, async () => {
      // The worst case: the host is the primary, and every new connection tries it first.
      internet.listFirst(host)
      await host.run(`sudo souk primary ${host.name}`)
      const shoppers = [
        await prepareOrder(browser, host),
        await prepareBrowsing(browser, host, true),
        await prepareArrival(browser),
        await prepareBrowsing(browser, host, false),
      ]
      await cause(host)
      const seen = await Promise.all(shoppers.map(observe))
      const cells = seen.map(({ waitMs, problem }) => `${formatSeconds(waitMs)}, ${problem ?? 'no error'}`)
      waits.push([`${host.name} ${failure}`, ...cells])
      console.log(cells.join(' | '))
      // Only the service worker can leave a dead connection. The guide says what happens without it.
      for (const { problem } of failure === 'unplugged' ? seen.slice(0, -1) : seen)
        assert.equal(problem, null)
      await host.setPlugged(true)
      await waitUntilHealthy()
      await waitForHttps(host)
      assert.deepEqual(await listLostPurchases(), [])
    })

await step('The watchdog has killed each node once', async () => {
  const count = `sudo journalctl -u souk | grep -c 'Watchdog timeout'`
  assert.deepEqual(await onAll((host) => host.run(count)), ['1', '1', '1'])
})

let image = ''
await step('An upgrade leaves a node running that the others need', async () => {
  await c.run('sudo systemctl stop souk')
  const output = await a.run(`sudo SOUK_WAIT=3s dpkg -i souk_${versions[1]}_*.deb`)
  assert.match(output, /c is stopped[^]*still runs the previous release/)
  assert.equal(await readRunningVersion(a), versions[0])
  await c.run('sudo systemctl start souk')
  await waitUntilHealthy()
  image = await uploadImage(a)
  await a.run(`sudo dpkg -i souk_${versions[0]}_*.deb`)
})

await step('Three hosts that upgrade at once take turns', async () => {
  const gapMs = await orderDuring(() => onAll((host) => install(host, versions[1])))
  console.log(`The longest time without an order was ${formatSeconds(gapMs)}.`)
  assert(gapMs < upgradeGapMsMax)
  const restarts = await onAll(async (host) => {
    assert.equal(await readRunningVersion(host), versions[1])
    assert.equal(await host.run('ls /usr/lib/souk/releases | wc -l'), '1')
    const read = async (event: string) => Number(await readService(host, `Active${event}TimestampMonotonic`))
    return [await read('Exit'), await read('Enter')] as const
  })
  const times = restarts.toSorted(([one], [other]) => one - other).flat()
  assert.deepEqual(
    times,
    times.toSorted((one, other) => one - other),
    'two restarts overlap',
  )
  assert.deepEqual(await listLostPurchases(), [])
})

await step('Three hosts that install a release that does not start go back in turn', async () => {
  const gapMs = await orderDuring(() =>
    onAll((host) =>
      assert.rejects(install(host, brokenVersion), /exited with 100[^]*a bug in[^]*runs 1\.0\.1 again/),
    ),
  )
  assert(gapMs < upgradeGapMsMax)
  await onAll(async (host) => {
    await host.run(`sudo apt install -y --allow-downgrades ./souk_${versions[1]}_*.deb`)
    assert.equal(await host.run('sudo dpkg --audit'), '')
    assert.equal(await readRunningVersion(host), versions[1])
  })
  await waitUntilHealthy()
  assert.deepEqual(await listLostPurchases(), [])
})

await step('The owner gets a test alert, and stores the recovery file', async () => {
  await sh('cp smtp-url c.root/home/admin')
  await c.run('sudo souk configure --smtp-url-file smtp-url')
  const addresses = { senderAddress: `shop@${domain}`, merchantAddress: `owner@${domain}` }
  await callApi(a, 'PUT', 'mail/settings', { ...addresses, unverifiedPerHourMax: 10_000 })
  await a.run('sudo souk alerts test')
  assert.equal(countMails(addresses.merchantAddress), 1)
  await follow(b, 'Store the recovery file')
  await sh('install -m 644 b.root/home/admin/recovery-file home')
  const code = await b.run('tail -1 recovery-file')
  assert.match(
    await callApi(c, 'POST', 'setup/recovery-file', { code }),
    /"id":"recovery"[^}]*"status":"done"/,
  )
  const { key } = (await Array.fromAsync(s3.open('shop').list('shops/'))).find((one) =>
    one.key.includes('/part/'),
  )!
  writeFileSync(join(directory, 'part.age'), (await s3.open('shop').get(key))!)
  assert.equal(await sh('age --decrypt --identity home/recovery-file part.age | head -c 7'), 'soukbak')
})

await step('A rehearsal beside the live shop sends nothing', async () => {
  const email = await orderAndBackUp(a)
  await until('the order is confirmed', () => countMails(email) > 0)
  const spare = await internet.bootSpare()
  await install(spare, versions[1])
  await follow(spare, 'Rehearse a restore')
  // Even with the live shop's settings.
  await sh('cp smtp-url d.root/home/admin')
  await spare.run(
    `sudo souk configure --yes --smtp-url-file smtp-url --backup-to ${s3.url}/shop \
      --s3-endpoint ${s3.endpoint} --s3-credentials-file s3-credentials`,
  )
  assert.deepEqual(await listLostPurchases(spare), [])
  assert.match(await (await fetch(`https://${copyDomain}`)).text(), /noindex[^]*copy-banner/)
  await callApi(spare, 'POST', 'review/finish', { issueDocuments: true, notify: true })
  const tried = await placeOrder(`https://${copyDomain}`)
  await until('the copy has refused its email', async () =>
    (await callApi(spare, 'GET', 'mail')).includes('"problem":"copy"'),
  )
  await spare.wipe()
  assert.deepEqual([countMails(tried), countMails(email)], [0, 1])
  assert.equal((await listBucket(s3.open('shop'))).timelines.length, 1)
  await waitUntilHealthy()
})

await step('A recovery refuses on a host that a firewall has cut off from an idle shop', async () => {
  await sh(`ip -n c route add blackhole ${a.address}; ip -n c route add blackhole ${b.address}`)
  assert.match(await follow(c, 'Recover from one host'), /the shop is still running: its primary/)
  await sh('ip -n c route flush type blackhole')
  await c.run('sudo systemctl start souk')
  await waitUntilHealthy()
})

await testThreeHosts()

await step('A host that died first is recovered with the orders that only the bucket has', async () => {
  await c.powerOff()
  internet.listFirst(a)
  for (let count = 0; count < 5; count += 1) await orderAndBackUp(a)
  await Promise.all([a.wipe(), b.wipe()])
  await c.powerOn()
  const confirmation = /--confirm (\w+)$/.exec(await follow(c, 'Recover from one host'))?.[1]
  assert(confirmation !== undefined, 'the bucket has nothing that can’t be added')
  await follow(c, 'Finish the recovery', { CONFIRMATION: confirmation })
  assert.deepEqual(await listLostPurchases(c), [])
})

await testOneHost()

await step('An old host that comes back after a restore stops, and sends nothing', async () => {
  internet.listFirst(c)
  await waitForHttps(c)
  smtp.isDown = true
  const email = await orderAndBackUp(c)
  await c.powerOff()
  smtp.isDown = false
  await Promise.all([a, b].map(reinstall))
  const restored = await follow(a, 'Restore after a disaster')
  await joinOthers(restored, [b])
  // Only the bucket can tell the old host.
  await sh(`ip -n c route add blackhole ${a.address}; ip -n c route add blackhole ${b.address}`)
  const listKeys = async () => (await Array.fromAsync(s3.open('shop').list('shops/'))).map(({ key }) => key)
  const old = /cluster (\w+)/.exec(restored)![1]
  const before = (await listKeys()).filter((key) => key.includes(`/${old}/`))
  await c.powerOn()
  await until('the old host says why it has stopped', async () =>
    /was replaced/.test(await c.run('sudo souk status || true')),
  )
  assert.equal(countMails(email), 0)
  assert.deepEqual(
    (await listKeys()).filter((key) => key.includes(`/${old}/`)),
    before,
  )
  await sh(`ip -n c route flush type blackhole`)
  await c.run('sudo systemctl stop souk && sudo mv /var/lib/souk /var/lib/souk.old')
  await joinOthers(await a.run('sudo souk token create'), [c])
  await waitUntilHealthy()
  assert.deepEqual(await listLostPurchases(), [])
})

await step('All hosts are lost amid orders, and restored with only the recovery file', async () => {
  const startMs = performance.now()
  await orderDuring(async () => {
    const hasOrdered = () => Math.max(...confirmedAtMs.values()) > startMs + 1.5 * lostOrdersMsMax
    await until('orders have come for longer than may be lost', hasOrdered)
    await onAll((host) => host.setPlugged(false))
  })
  const disasterMs = performance.now()
  await onAll((host) => host.wipe())
  await onAll(async (host) => {
    await host.setPlugged(true)
    await reinstall(host)
  })
  await joinOthers(await follow(a, 'Restore after a disaster'))
  await follow(c, 'Check the shop')
  const lost = await listLostPurchases()
  const lostMs = disasterMs - Math.min(disasterMs, ...lost.map((email) => confirmedAtMs.get(email) ?? 0))
  console.log(
    `${lost.length} of ${confirmedAtMs.size} orders were lost: those of the last ${formatSeconds(lostMs)}.`,
  )
  assert(lostMs <= lostOrdersMsMax)
  await onAll(waitForHttps)
  await sh(`curl -fsS -o /dev/null --cacert root.pem ${shop}${image}`)
  assert.equal((await observe(await prepareOrder(browser, c))).problem, null)
  assert.deepEqual(await listLostPurchases(), lost)
  await until('email is still on', () => countMails([...confirmedAtMs.keys()].at(-1)!) > 0)
})

await step('Removing the package keeps the shop', async () => {
  await c.run('sudo apt remove -y souk')
  assert.equal(await readService(c, 'ActiveState'), 'inactive')
  await install(c, versions[1])
  await waitUntilHealthy()
  assert.match(await c.run('sudo apt purge -y souk'), /Kept \/var\/lib\/souk/)
  await c.run(
    'sudo test -s /var/lib/souk/shop.db; sudo test -s /etc/souk/cluster-secret; test ! -e /usr/lib/souk',
  )
})

await step('A takeover beside the live shop refuses, and if forced loses no order', async () => {
  const lost = await listLostPurchases()
  await c.wipe()
  await reinstall(c)
  internet.listFirst(a)
  const takeOver = `sudo souk init --domain ${domain} --restore recovery-file --take-over`
  await assert.rejects(c.run(`${takeOver} --skip-checks peers`), /the shop is still running/)
  // The last shopper leaves when the old hosts stop, because a cart of the last seconds is in no backup.
  const waitForStop = () => Promise.all([a, b].map((host) => waitForStatus(host, /was replaced/)))
  await Promise.all([c.run(`${takeOver} --force`).then(console.log), orderDuring(waitForStop)])
  assert.deepEqual(await listLostPurchases(c), lost)
  assert(smtp.mails.some((mail) => mail.to === `owner@${domain}` && /was replaced/.test(mail.source)))
})

await step('Every command of the guide has run', async () => assert.deepEqual(listUnreadHeadings(), []))
console.log(
  `\nHow long a shopper waited, and what appeared:\n${formatTable(waits)}\n\n${countPassed()} passed, 0 failed`,
)
process.exit(0)
