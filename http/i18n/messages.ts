/** All that shoppers read, in the language of the shop. Each language is one file, in the ICU message syntax. */
import { html } from 'hono/html'
import { IntlMessageFormat } from 'intl-messageformat'
import { formatPrice } from '../common/price.ts'
import de from './de.json' with { type: 'json' }
import en from './en.json' with { type: 'json' }

type Html = ReturnType<typeof html>
export type MessageKey = keyof typeof en
export type Messages = { readonly [name in MessageKey]: string }
type Values = { readonly [name: string]: string | number | Html }

/** A language without a file of its own gets English texts, and its own way to write money and dates. */
const languages: { readonly [language: string]: Messages } = { en, de }

/** Souk's own texts in the language of the locale. */
export function getBuiltInMessages(locale: string): Messages {
  return { ...en, ...languages[new Intl.Locale(locale).language] }
}

export class I18n {
  /** Such as `en` or `de-AT`. */
  readonly locale: string
  /** The locales to give `Intl`. Without the second one, it would replace an unknown locale with the host's. */
  readonly locales: string[]
  readonly #currencyDigits: () => number
  readonly #texts: Messages
  readonly #formats = new Map<MessageKey, IntlMessageFormat>()
  readonly #money = new Map<string, Intl.NumberFormat>()
  readonly #day: Intl.DateTimeFormat
  readonly #time: Intl.DateTimeFormat

  /** `currencyDigits` returns the digits of the shop's currency. `own` stands in the place of the texts that it names. */
  constructor(locale: string, currencyDigits: () => number, own: Partial<Messages> = {}) {
    this.locale = locale
    this.locales = [locale, 'en']
    this.#currencyDigits = currencyDigits
    this.#texts = { ...getBuiltInMessages(locale), ...own }
    this.#day = new Intl.DateTimeFormat(this.locales, { dateStyle: 'long' })
    this.#time = new Intl.DateTimeFormat(this.locales, { dateStyle: 'medium', timeStyle: 'short' })
  }

  /** A plain text. */
  t(name: MessageKey, values: { readonly [name: string]: string | number } = {}): string {
    return this.#format(name).format(values) as string
  }

  /** A text with links or other elements in it. */
  write(name: MessageKey, values: Values): Html {
    return html`${this.#format(name)
      .formatToParts<Html>(values)
      .map(({ value }) => value)}`
  }

  /** `amount` is in the minor units of the currency. */
  money(amount: number, currency: string): string {
    const digits = this.#currencyDigits()
    const key = `${currency}/${digits}`
    let format = this.#money.get(key)
    if (format === undefined) {
      format = new Intl.NumberFormat(this.locales, {
        style: 'currency',
        currency,
        minimumFractionDigits: digits,
        maximumFractionDigits: digits,
      })
      this.#money.set(key, format)
    }
    // A division would round large amounts.
    return format.format(formatPrice(amount, digits) as Intl.StringNumericLiteral)
  }

  day(iso: string): string {
    return this.#day.format(new Date(iso))
  }

  time(iso: string): string {
    return this.#time.format(new Date(iso))
  }

  #format(name: MessageKey): IntlMessageFormat {
    let format = this.#formats.get(name)
    if (format === undefined) {
      format = new IntlMessageFormat(this.#texts[name], this.locales, undefined, { ignoreTag: true })
      this.#formats.set(name, format)
    }
    return format
  }
}
