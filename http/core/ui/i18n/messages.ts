import { html } from 'hono/html'
import { IntlMessageFormat } from 'intl-messageformat'
import en from '#http/i18n/en.json' with { type: 'json' }
import { findLanguage, readLanguage } from './languages.ts'
import { formatPrice } from './price.ts'
import { type Translator, untranslated } from './translator.ts'

type Html = ReturnType<typeof html>
/** The key of a message. Merchants' overrides are stored by key, so a key never changes. */
export type MessageKey = keyof typeof en
/** The messages of one language, in ICU MessageFormat. */
export type Messages = { readonly [name in MessageKey]: string }
type Values = Readonly<Record<string, string | number | Html>>

const dayStyle = { dateStyle: 'long' } as const
const timeStyle = { dateStyle: 'medium', timeStyle: 'short' } as const

/**
 * Returns the built-in messages for a locale. They are English if Souk has no translation for its language.
 */
export function getBuiltInMessages(locale: string): Messages {
  const tag = findLanguage(locale) ?? 'en'
  return tag === 'en' ? en : { ...en, ...readLanguage(tag).messages }
}

/**
 * Returns whether the merchant has overridden more than half of the messages with this key prefix, which
 * counts as having translated them.
 */
function overridesMost(own: Partial<Messages>, prefix: string): boolean {
  const count = (messages: object): number =>
    Object.keys(messages).filter((key) => key.startsWith(prefix)).length
  return 2 * count(own) > count(en)
}

/** Formats the storefront's messages, money and dates for one locale, and translates the merchant's texts. */
export class I18n implements Translator {
  readonly translate: Translator['translate']
  readonly preload: Translator['preload']
  readonly toPath: Translator['toPath']
  /** The locale of this language, such as `en` or `de-AT`. */
  readonly locale: string
  /**
   * The shop's locale, then `en`. Without `en`, `Intl` would replace an unknown locale with the host's
   * locale.
   */
  readonly locales: string[]
  /** Returns the shop's own country, or null if it is unknown. */
  readonly shopCountry: () => string | null
  /** The IANA time zone of all dates. */
  readonly timeZone: string
  /**
   * The language in which pages, emails and documents are each written. It is `locale`, or `en` if neither
   * Souk nor the merchant has translated that kind of text.
   */
  readonly languages: { readonly [kind in 'page' | 'mail' | 'document']: string }
  /** Returns the digits of a currency's minor unit. */
  readonly currencyDigits: (code: string) => number
  readonly #texts: Messages
  readonly #formats = new Map<MessageKey, IntlMessageFormat>()
  readonly #money = new Map<string, Intl.NumberFormat>()
  readonly #percent: Intl.NumberFormat
  readonly #dates = new WeakMap<Intl.DateTimeFormatOptions, Intl.DateTimeFormat>()

  /** `currencyDigits` returns the digits of the shop's currency. `own` overrides built-in messages. */
  constructor(
    locale: string,
    currencyDigits: (code: string) => number,
    own: Partial<Messages> = {},
    shopCountry: () => string | null = () => null,
    timeZone = 'UTC',
    { translate, preload, toPath } = untranslated,
  ) {
    this.translate = translate
    this.preload = preload
    this.toPath = toPath
    this.shopCountry = shopCountry
    this.locale = locale
    this.locales = [locale, 'en']
    const isBuiltIn = findLanguage(locale) !== null
    const find = (prefix: string): string => (isBuiltIn || overridesMost(own, prefix) ? locale : 'en')
    this.languages = { page: find('frame.'), mail: find('mail.'), document: find('sheet.') }
    this.timeZone = timeZone
    this.currencyDigits = currencyDigits
    this.#texts = { ...getBuiltInMessages(locale), ...own }
    this.#percent = new Intl.NumberFormat(this.locales, {
      style: 'unit',
      unit: 'percent',
      maximumFractionDigits: 4,
    })
  }

  /** Formats a message as plain text. */
  t(name: MessageKey, values: Readonly<Record<string, string | number>> = {}): string {
    return this.#format(name).format(values) as string
  }

  /** Returns the merchant's wording of an extension's text, if any. `key` begins with `extension.`. */
  findWording(key: string): string | undefined {
    return this.#texts[key as MessageKey]
  }

  /** Formats a message whose values may be HTML. All other text is escaped. */
  write(name: MessageKey, values: Values): Html {
    return html`${this.#format(name)
      .formatToParts<Html>(values)
      .map(({ value }) => value)}`
  }

  /** Joins a label and its value with the language's colon. */
  labeled(label: string, value: string): string {
    return this.t('frame.labeled', { label, value })
  }

  /** Formats an amount in minor units. */
  money(amount: number, currency: string): string {
    const digits = this.currencyDigits(currency)
    const format = this.#money.getOrInsertComputed(
      `${currency}/${digits}`,
      () =>
        new Intl.NumberFormat(this.locales, {
          style: 'currency',
          currency,
          minimumFractionDigits: digits,
          maximumFractionDigits: digits,
        }),
    )
    // Pass a decimal string, because floating-point division would round large amounts.
    return format.format(formatPrice(amount, digits) as Intl.StringNumericLiteral)
  }

  /** Formats a percentage that is given as decimal text, such as `8.875`. */
  percent(percent: string): string {
    return this.#percent.format(percent as Intl.StringNumericLiteral)
  }

  day(iso: string): string {
    return this.date(iso, dayStyle)
  }

  time(iso: string): string {
    return this.date(iso, timeStyle)
  }

  /** Formats an instant. Pass a constant as `style`, because its formatter is cached by identity. */
  date(at: string | number, style: Intl.DateTimeFormatOptions): string {
    const create = () => new Intl.DateTimeFormat(this.locales, { ...style, timeZone: this.timeZone })
    return this.#dates.getOrInsertComputed(style, create).format(new Date(at))
  }

  #format(name: MessageKey): IntlMessageFormat {
    return this.#formats.getOrInsertComputed(
      name,
      () => new IntlMessageFormat(this.#texts[name], this.locales, undefined, { ignoreTag: true }),
    )
  }
}
