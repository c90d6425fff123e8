/**
 * Mails shoppers: their order, their parcel, and a link when they forgot the password.
 *
 *   SOUK_URL=http://localhost:8080 SMTP_URL=smtp://localhost:1025 scripts/with-node node examples/mailer.ts
 *
 * It reads the feed of the shop and keeps its place in a file. So it misses nothing while it is stopped.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { createTransport } from 'nodemailer'
import type { NodemailerError } from 'nodemailer'

type Money = { readonly amount: number; readonly currency: string; readonly digits: number }
type Order = {
  readonly number: string
  readonly total: Money
  readonly lines: readonly { readonly title: string; readonly quantity: number; readonly lineTotal: Money }[]
  readonly contact?: { readonly [field: string]: string }
  readonly shipment?: { readonly carrier?: string; readonly tracking?: string; readonly url?: string }
}
/** An account that was deleted has no `email`. A `reset` whose link was used or is too old is absent. */
type Data = {
  readonly order?: Order
  readonly account?: { readonly email?: string }
  readonly reset?: { readonly url: string }
}
type Event = { readonly id: string; readonly type: string; readonly data: Data }
type Shop = { readonly name: string; readonly locale?: string }
type Part = string | { readonly label: string; readonly url: string }
type Mail = { readonly to: string | undefined; readonly subject: string; readonly parts: readonly Part[] }

const {
  SOUK_URL = 'http://localhost:8080',
  SOUK_KEY_FILE = '.souk/admin-token',
  SHOP_URL = SOUK_URL,
  SMTP_URL = 'smtp://localhost:1025',
  MAIL_FROM = 'shop@example.com',
  PLACE_FILE = '.souk/mailer-place',
} = process.env
const authorization = `Bearer ${readFileSync(SOUK_KEY_FILE, 'utf8').trim()}`
const types = 'order.placed,order.shipped,account.password-forgotten'
const pauseMs = 1_000

function orderMail({ number, lines, total, contact = {} }: Order, { name, locale = 'en' }: Shop): Mail {
  const money = ({ amount, currency, digits }: Money): string => {
    const format = new Intl.NumberFormat(locale, {
      style: 'currency',
      currency,
      minimumFractionDigits: digits,
    })
    return format.format(amount / 10 ** digits)
  }
  const items = lines.map(({ title, quantity, lineTotal }) => `${quantity} × ${title}: ${money(lineTotal)}`)
  const { email, phone: _phone, ...place } = contact
  const goesTo = Object.values(place).join(', ')
  const parts = [
    'Thank you for your order. We write again when it is on its way.',
    [...items, `Total: ${money(total)}`].join('\n'),
    ...(goesTo === '' ? [] : [`It goes to: ${goesTo}`]),
    { label: 'See your order', url: `${SHOP_URL}/find-order` },
    'Is something not right? Just answer this mail.',
  ]
  return { to: email, subject: `Your order ${number} at ${name}`, parts }
}

function parcelMail({ number, contact = {}, shipment = {} }: Order): Mail {
  const { carrier = 'The carrier', tracking, url } = shipment
  const parts = [
    `We have sent your order ${number}.`,
    ...(tracking === undefined ? [] : [`${carrier} has your parcel under the number ${tracking}.`]),
    ...(url === undefined ? [] : [{ label: 'Follow your parcel', url }]),
  ]
  return { to: contact['email'], subject: `Your parcel is on its way: ${number}`, parts }
}

function passwordMail(to: string | undefined, url: string, { name }: Shop): Mail {
  const parts = [
    `Somebody asked for a new password for your account at ${name}. Was it you?`,
    { label: 'Choose a new password', url },
    'The link is good for an hour. If it was not you, do nothing: your password stays as it is.',
  ]
  return { to, subject: `A new password for ${name}`, parts }
}

/** Null when nobody needs a mail any more. */
function mailOf({ type, data: { order, account, reset } }: Event, shop: Shop): Mail | null {
  if (order !== undefined) return type === 'order.placed' ? orderMail(order, shop) : parcelMail(order)
  return reset === undefined ? null : passwordMail(account?.email, reset.url, shop)
}

const signs: { readonly [sign: string]: string } = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' }
const escape = (text: string): string => text.replace(/[&<>"]/g, (sign) => signs[sign] ?? sign)

const textOf = (part: Part): string => (typeof part === 'string' ? part : `${part.label}: ${part.url}`)

function htmlOf(part: Part): string {
  if (typeof part === 'string') return `<p>${escape(part).replaceAll('\n', '<br>')}</p>`
  return `<p><a href="${escape(part.url)}">${escape(part.label)}</a></p>`
}

const transport = createTransport(SMTP_URL)

/** Throws while the mail server takes no mail at all. One that it will never take is left out. */
async function send(id: string, { to, subject, parts }: Mail, { name }: Shop): Promise<void> {
  const all = [...parts, name]
  const text = all.map(textOf).join('\n\n')
  const html = all.map(htmlOf).join('\n')
  // After a crash between a mail and its place, it comes again. Most mailboxes show mails with one id once.
  const messageId = `<souk-${id}@${MAIL_FROM.split('@')[1]}>`
  try {
    await transport.sendMail({ from: { name, address: MAIL_FROM }, to, subject, text, html, messageId })
  } catch (error) {
    const { code = '', command, responseCode = 500 } = error as NodemailerError
    const isOfThisMail = ['EENVELOPE', 'EMESSAGE'].includes(code) && command !== 'MAIL FROM'
    if (!isOfThisMail || responseCode < 500) throw error
    console.error(`event ${id} gets no mail: ${String(error)}`)
  }
}

async function read<Answer>(path: string): Promise<Answer> {
  const signal = AbortSignal.timeout(30_000)
  const answer = await fetch(SOUK_URL + path, { headers: { authorization }, signal })
  if (!answer.ok) {
    const problem = await answer.text()
    // After a restore, the shop names the last event that it has kept. Mails about later ones can't be taken back.
    const { fork } = (answer.status === 410 ? JSON.parse(problem) : {}) as { fork?: string | null }
    if (typeof fork === 'string') keepPlace(fork)
    throw new Error(`${path}: ${answer.status} ${problem}`)
  }
  return (await answer.json()) as Answer
}

/** Written as a whole, or not at all. */
function keepPlace(place: string): void {
  writeFileSync(`${PLACE_FILE}.new`, place)
  renameSync(`${PLACE_FILE}.new`, PLACE_FILE)
}

const stopped = new AbortController()
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stopped.abort())

/** Mails what happened since the last time. A new mailer begins with what happens from now on. */
async function work(): Promise<void> {
  const place = existsSync(PLACE_FILE) ? readFileSync(PLACE_FILE, 'utf8') : 'latest'
  const page = await read<{ items: Event[]; next: string }>(`/api/admin/events?types=${types}&after=${place}`)
  for (const event of page.items) {
    if (stopped.signal.aborted) return
    const shop = { name: 'Souk', ...(await read<Partial<Shop>>('/api/admin/shop')) }
    const mail = mailOf(event, shop)
    if (mail?.to !== undefined) await send(event.id, mail, shop)
    keepPlace(event.id)
  }
  keepPlace(page.next)
}

while (!stopped.signal.aborted) {
  await work().catch((error: Error & { cause?: Error }) => console.error(String(error.cause ?? error)))
  await sleep(pauseMs, null, { signal: stopped.signal }).catch(() => null)
}
