/** The mailer of examples/ as a process, between a shop and a mail server. */
import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { SMTPServer } from 'smtp-server'
import type { SMTPServerOptions } from 'smtp-server'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { ClusterId } from '../../node/kit/ids.ts'
import { forkTimeline } from '../../node/state/fork.ts'
import { root } from '../repository/sources.ts'
import { adminToken, asAdmin, ask, stockedShop } from '../worlds/shop.ts'
import type { Door } from '../worlds/shop.ts'
import { Shopper, ada } from '../worlds/shopper.ts'

const waitMs = 30_000

type Post = { readonly mails: string[]; readonly url: string; isOpen: boolean; refused: number }

/** A mail server, which refuses the addresses of `nowhere.test`. */
async function openPost(): Promise<Post> {
  const refusal = (code: number): Error => Object.assign(new Error('no'), { responseCode: code })
  const options: SMTPServerOptions = {
    authOptional: true,
    disabledCommands: ['STARTTLS'],
    onRcptTo: ({ address }, _session, answer) => {
      if (!post.isOpen) {
        post.refused += 1
        return answer(refusal(451))
      }
      return answer(address.endsWith('nowhere.test') ? refusal(550) : null)
    },
    onData: (stream, _session, answer) => {
      text(stream).then((mail) => {
        // Lines that quoted-printable has broken.
        post.mails.push(mail.replaceAll('=\r\n', '').replaceAll('=3D', '='))
        answer()
      }, answer)
    },
  }
  const server = new SMTPServer(options)
  server.listen(0, '127.0.0.1')
  await once(server.server, 'listening')
  onTestFinished(async () => {
    const closed = once(server.server, 'close')
    server.close()
    await closed
  })
  const post: Post = {
    mails: [],
    url: `smtp://127.0.0.1:${(server.server.address() as AddressInfo).port}`,
    isOpen: true,
    refused: 0,
  }
  return post
}

async function begin() {
  const { door } = await stockedShop()
  const post = await openPost()
  const { port } = await door.door.listen('127.0.0.1', 0)
  const folder = mkdtempSync(join(tmpdir(), 'souk-mailer-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const [key, place] = [join(folder, 'key'), join(folder, 'place')]
  writeFileSync(key, adminToken)
  const env = {
    SOUK_URL: `http://127.0.0.1:${port}`,
    SOUK_KEY_FILE: key,
    SMTP_URL: post.url,
    PLACE_FILE: place,
  }
  const start = async (): Promise<ChildProcess> => {
    const mailer = spawn(process.execPath, [join(root, 'examples/mailer.ts')], {
      env,
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    // Vitest shows this only if the test fails.
    mailer.stderr.on('data', (chunk) => console.error(String(chunk)))
    onTestFinished(() => void mailer.kill('SIGKILL'))
    await vi.waitFor(() => expect(existsSync(place)).toBe(true), waitMs)
    return mailer
  }
  /** A mailer that dies between a mail and its place would send it again. */
  const placeIsKept = (): Promise<void> =>
    vi.waitFor(() => {
      const id = /^Message-ID: <souk-(\d+)@/m.exec(post.mails.at(-1) ?? '')?.[1]
      expect(Number(readFileSync(place, 'utf8'))).toBeGreaterThanOrEqual(Number(id))
    }, waitMs)
  return { door, post, start, place, placeIsKept }
}

async function stop(mailer: ChildProcess, signal: NodeJS.Signals): Promise<void> {
  const ended = once(mailer, 'exit')
  mailer.kill(signal)
  await ended
}

async function order(door: Door, email = ada.email): Promise<string> {
  const shopper = new Shopper(door)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '2', key: 'a' })
  await shopper.open('/checkout')
  await shopper.send('/checkout', { ...ada, email })
  return door.replica.orders.listLocal({ limit: 1 }).items[0]!.id
}

const subjects = ({ mails }: Post): (string | undefined)[] =>
  mails.map((mail) => /^Subject: (.*)$/m.exec(mail)?.[1]?.trim())
const arrived = (post: Post, expected: string[]): Promise<void> =>
  vi.waitFor(() => expect(subjects(post)).toEqual(expected), waitMs)

test('each mail arrives once, also after the mailer was killed and when the mail server takes none for a while', async () => {
  const { door, post, start, placeIsKept } = await begin()
  const first = await start()
  const id = await order(door)
  await arrived(post, ['Your order S-000001 at Souk'])
  expect(post.mails[0]).toMatch(/2 =C3=97 Brass Lamp: \$259\.98[^]*Total: \$259\.98/)
  await placeIsKept()
  await stop(first, 'SIGKILL')
  await order(door, 'ada@nowhere.test')
  const shipment = { carrier: 'DHL', tracking: '00340434' }
  const json = { status: 'shipped', shipment }
  await ask(door, `/api/admin/orders/${id}`, { method: 'PATCH', headers: asAdmin, json })
  post.isOpen = false
  const second = await start()
  await order(door)
  await vi.waitFor(() => expect(post.refused).toBeGreaterThan(1), waitMs)
  post.isOpen = true
  const all = [
    'Your order S-000001 at Souk',
    'Your parcel is on its way: S-000001',
    'Your order S-000003 at Souk',
  ]
  await arrived(post, all)
  expect(post.mails[1]).toContain('tracking-id=00340434')
  await stop(second, 'SIGTERM')
  await start()
  await order(door)
  await arrived(post, [...all, 'Your order S-000004 at Souk'])
})

test('a mailer whose place was lost in a restore continues at the fork', async () => {
  const { door, post, start, place } = await begin()
  const { shop } = door.host.stores
  await order(door)
  writeFileSync(place, String(shop.events.newest() + 5))
  const [id, parent] = ['7', '1'].map((digit) => digit.repeat(32)) as [ClusterId, ClusterId]
  shop.transaction((tables) => forkTimeline(tables, { id, parent, members: [] }))
  await order(door)
  await start()
  const expected = [`Your order ${shop.orders.newestNumber()} at Souk`]
  await vi.waitFor(() => expect(subjects(post)).toEqual(expected), waitMs)
})

test('a forgotten password ends with a new one, by the link in the mail', async () => {
  const { door, post, start } = await begin()
  const account = { email: ada.email, password: 'correct horse' }
  await ask(door, '/api/accounts', { json: account })
  await start()
  const shopper = new Shopper(door)
  await shopper.open('/forgot')
  await shopper.send('/forgot', { email: 'nobody@example.org' })
  await shopper.open('/forgot')
  await shopper.send('/forgot', { email: ada.email })
  await arrived(post, ['A new password for Souk'])
  const { pathname, search } = new URL(/Choose a new password: (\S+)/.exec(post.mails[0]!)![1]!)
  await shopper.open(pathname + search)
  await shopper.send('/new-password', { password: 'battery staple' })
  expect(shopper.path).toBe('/account?changed=password')
  const again = { ...account, password: 'battery staple' }
  expect((await ask(door, '/api/session', { json: again })).status).toBe(200)
})
