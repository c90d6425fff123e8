/** The recipients of alerts, the test alert, and the probe for uptime monitors. */

import { expect, test } from 'vitest'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { type Person, personRecords } from '#node/shop/staff/person.ts'
import { asAdmin, fetchFrom, startShop } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'

function person(name: string, role: Person['role'], joinedAt: string | null): Person {
  const rest = { version: 1, passwordHash: null, passkeys: [], challengeAtMs: 0, invitation: null }
  return { id: name, name, email: `${name}@shop.test`, role, joinedAt, ...rest }
}

test('the test alert goes to the owners and the extra addresses, and completes its setup step only if all emails are accepted', async () => {
  const { app, cluster } = await startShop()
  const { network } = cluster
  const clerk = await AdminClient.at(app)
  const sendTest = () => clerk.post('/admin/alerts/test', {})
  const readStep = async () =>
    (await fetchFrom(app, '/api/admin/setup', { headers: asAdmin })).json['steps']!.find(
      (step) => step['id'] === 'alerts',
    )!['status']
  expect((await clerk.post('/admin/setup/skip', { step: 'alerts' })).status).toBe(400)
  expect((await sendTest()).text).toContain('Nobody gets alerts yet')

  await app.node.settings.update(mailSetting, () => ({
    senderAddress: 'shop@shop.test',
    merchantAddress: 'orders@shop.test',
  }))
  expect((await sendTest()).text).toMatch(/not sent to orders@shop\.test\.\s+The server .* has no SMTP URL/)

  const joinedAt = '2027-01-31T00:00:00Z'
  const people = [
    person('ada', 'owner', joinedAt),
    person('invited', 'owner', null),
    person('max', 'manager', joinedAt),
  ]
  await app.node.records.write((batch) => batch.replaceAll(personRecords, people, null))
  expect((await clerk.post('/admin/alerts', { addresses: 'ops', revision: '0' })).status).toBe(400)
  await clerk.post('/admin/alerts', { addresses: 'ops@shop.test\r\nADA@shop.test', revision: '0' })
  network.hasSmtp = () => true
  network.mailServer.refuse = ({ to }) =>
    to === 'ops@shop.test' ? { failedAt: 'recipient', status: 550, text: '550 5.1.1 unknown' } : null
  await expect.poll(() => app.node.mail.isOn()).toBe(true)
  expect((await sendTest()).text).toContain('not sent to ops@shop.test')
  expect(await readStep()).toBe('open')

  network.mailServer.refuse = () => null
  expect((await sendTest()).headers.get('location')).toBe('/admin/alerts?done=tested')
  expect(network.mailServer.mails.map(({ to }) => to)).toEqual([
    'ada@shop.test',
    'ada@shop.test',
    'ops@shop.test',
  ])
  expect(await readStep()).toBe('done')
})

test('/statusz fails on a health problem that the other probes tolerate, without revealing which problem', async () => {
  const { app, cluster } = await startShop({ nodes: 3 })
  const probe = async (path: string): Promise<number> => (await fetchFrom(app, path)).status
  await expect.poll(() => probe('/statusz')).toBe(200)
  await cluster.host('n3').stop()
  await expect.poll(() => probe('/statusz')).toBe(503)
  expect((await fetchFrom(app, '/statusz')).text).not.toMatch(/n3|stopped/)
  for (const path of ['/healthz', '/readyz', '/readyz?orders']) await expect.poll(() => probe(path)).toBe(200)
})
