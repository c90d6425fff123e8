/** A shopper's browser without scripts: it keeps cookies, follows redirects and sends the forms of the page that it shows. */
import { ask } from './shop.ts'
import type { Answered, Ask, Door } from './shop.ts'

const type = 'application/x-www-form-urlencoded'

type Fields = { readonly [name: string]: string }

/** An element's attribute, as it is written in the page. */
function attribute(element: string, name: string): string {
  const text = new RegExp(`\\s${name}="([^"]*)"`).exec(element)?.[1] ?? ''
  return text
    .replaceAll('&quot;', '"')
    .replaceAll('&#39;', "'")
    .replaceAll('&lt;', '<')
    .replaceAll('&amp;', '&')
}

/** The fields that a browser would send, apart from buttons. */
export function fieldsOf(form: string): Fields {
  const inputs = [...form.matchAll(/<input[^>]*>/g)].flatMap(([input]) => {
    const isOff = /type="(radio|checkbox)"/.test(input) && !/\schecked/.test(input)
    return isOff ? [] : [[attribute(input, 'name'), attribute(input, 'value')] as const]
  })
  const areas = [...form.matchAll(/(<textarea[^>]*>)\n([^<]*)<\/textarea>/g)].map(
    ([, area = '', text = '']) => [attribute(area, 'name'), text] as const,
  )
  const selects = [...form.matchAll(/(<select[^>]*>)([^]*?)<\/select>/g)].map(
    ([, select = '', options = '']) => {
      const chosen = /<option[^>]*\sselected[^>]*>/.exec(options)?.[0] ?? ''
      return [attribute(select, 'name'), attribute(chosen, 'value')] as const
    },
  )
  return Object.fromEntries([...inputs, ...areas, ...selects])
}

export class Shopper {
  readonly #door: Door
  readonly #cookies = new Map<string, string>()
  page: Answered | null = null
  path = ''

  constructor(door: Door) {
    this.#door = door
  }

  get text(): string {
    return this.page?.text ?? ''
  }

  cookie(name: string): string | undefined {
    return this.#cookies.get(name)
  }

  async open(path: string, options: Ask = {}): Promise<Answered> {
    const cookie = [...this.#cookies].map(([name, value]) => `${name}=${value}`).join('; ')
    const headers = { accept: 'text/html', ...(cookie === '' ? {} : { cookie }), ...options.headers }
    const answer = await ask(this.#door, path, { ...options, headers })
    for (const line of answer.headers.getSetCookie()) {
      const [, name = '', value = ''] = /^([^=]+)=([^;]*)/.exec(line) ?? []
      if (value === '') this.#cookies.delete(name)
      else this.#cookies.set(name, value)
    }
    const location = answer.headers.get('location')
    if (location !== null) return await this.open(location)
    this.page = answer
    this.path = path
    return answer
  }

  async post(path: string, fields: Fields, headers: { [name: string]: string } = {}): Promise<Answered> {
    return await this.open(path, { body: new URLSearchParams(fields).toString(), type, headers })
  }

  /** The form of the page that is sent to `action`. */
  form(action: string): Fields {
    const forms = [...this.text.matchAll(/<form[^>]*>[^]*?<\/form>/g)].map(([form]) => form)
    const form = forms.find((one) => attribute(one.slice(0, one.indexOf('>') + 1), 'action') === action)
    if (form === undefined) throw new Error(`there is no form for ${action} in\n${this.text}`)
    return fieldsOf(form)
  }

  /** Fills in a form of the page, and sends it. */
  async send(action: string, fields: Fields = {}): Promise<Answered> {
    return await this.post(action, { ...this.form(action), ...fields })
  }
}

export const ada = {
  email: 'ada@example.org',
  name: 'Ada Lovelace',
  address: '12 St James’s Square',
  postalCode: '10001',
  city: 'New York',
  country: 'US',
}
