/** Somebody who works in the back office: logged on, with a browser's cookies. */
import { adminToken, ask, guest } from '../../worlds/shop.ts'
import type { Answered, Door } from '../../worlds/shop.ts'

const type = 'application/x-www-form-urlencoded'
type Fields = { readonly [name: string]: string }

export class Clerk {
  readonly #door: Door
  readonly #cookies = new Map<string, string>()

  constructor(door: Door) {
    this.#door = door
  }

  static async at(door: Door, name = 'Zoë'): Promise<Clerk> {
    const clerk = new Clerk(door)
    await clerk.post('/admin/log-on', { token: adminToken, name })
    return clerk
  }

  async get(path: string, at = this.#door): Promise<Answered> {
    return await this.#ask(path, {}, at)
  }

  async post(path: string, fields: Fields, at = this.#door): Promise<Answered> {
    return await this.#ask(path, { type, body: new URLSearchParams(fields).toString() }, at)
  }

  headers(): { [name: string]: string } {
    const cookie = [...this.#cookies].map((pair) => pair.join('=')).join('; ')
    return { cookie, accept: 'text/html' }
  }

  async #ask(path: string, more: object, at: Door): Promise<Answered> {
    const answer = await ask(at, path, { headers: this.headers(), ...more })
    for (const cookie of answer.headers.getSetCookie()) {
      const [, name = '', value = ''] = /^([^=]+)=([^;]*)/.exec(cookie) ?? []
      this.#cookies.set(name, value)
    }
    return answer
  }
}

function plain(raw: string): string {
  return raw
    .replaceAll('&quot;', '"')
    .replaceAll('&#39;', "'")
    .replaceAll('&lt;', '<')
    .replaceAll('&gt;', '>')
    .replaceAll('&amp;', '&')
}

/** The fields a browser would send for the form with this class: entities resolved, CR LF in text areas, ticked boxes alone. */
export function fieldsOf(text: string, name: string): { [name: string]: string } {
  const form = new RegExp(`<form[^>]*class="${name}"[\\s\\S]*?</form>`).exec(text)?.[0] ?? ''
  const fields: { [name: string]: string } = {}
  for (const [tag] of form.matchAll(/<input[^>]*>/g)) {
    const input = /name="([^"]*)"/.exec(tag)?.[1]
    if (input === undefined || (tag.includes('type="checkbox"') && !/\schecked/.test(tag))) continue
    fields[input] = plain(/value="([^"]*)"/.exec(tag)?.[1] ?? '').replace(/[\r\n]/g, '')
  }
  const areas = /<textarea[^>]*\sname="([^"]*)"[^>]*>\n?([\s\S]*?)<\/textarea/g
  for (const [, area = '', value = ''] of form.matchAll(areas))
    fields[area] = plain(value).replace(/\r?\n/g, '\r\n')
  const status = /<option\s+value="(\w+)"\s+selected/.exec(form)?.[1]
  return status === undefined ? fields : { ...fields, status }
}

/** An order of a new guest; its id. */
export async function order(door: Door, name: string, sku = 'LAMP'): Promise<{ id: string; token: string }> {
  const { token } = await guest(door)
  await ask(door, '/api/cart/items', { token, json: { sku, quantity: 2 } })
  const contact = { name, email: `${name.toLowerCase()}@example.org`, address: '1 Bazaar Street\nLisbon' }
  const headers = { 'idempotency-key': 'k' }
  const { json } = await ask(door, '/api/orders', { token, headers, json: { hash: '*', contact } })
  return { id: String(json['id']), token }
}
