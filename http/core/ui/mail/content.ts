/**
 * The content of an email, without markup. Its HTML and plain text versions are both rendered from this, so
 * they can't disagree.
 */

import type { AppContext } from '#http/core/context.ts'
import { I18n, type MessageKey } from '#http/core/ui/i18n/messages.ts'
import type { ShopEvent, Audience, MailDocument } from '#node/api.ts'
import type { VariantId } from '#util/ids.ts'

/** A link to an absolute URL. */
export type Link = { readonly label: string; readonly url: string }

/** A row of a table. `detail` is a second line below the label. */
export type Row = {
  readonly label: string
  readonly value: string
  readonly detail?: string
  readonly isTotal?: boolean
  /** The variant whose photo stands beside an item. */
  readonly variant?: VariantId | undefined
  /** The Content-ID of that photo, once it is attached. */
  readonly photoCid?: string | undefined
}

/** A part of an email. All of its texts are plain, and may have line breaks. */
export type Block =
  | { readonly kind: 'heading' | 'paragraph' | 'small'; readonly text: string }
  | ({ readonly kind: 'button' | 'link' } & Link)
  /**
   * A table. In `items` and `amounts`, each value is to the right of its label. In `facts`, it is below the
   * label.
   */
  | { readonly kind: 'items' | 'amounts' | 'facts'; readonly rows: readonly Row[] }
  /**
   * A square PNG file, `size` CSS pixels wide. It is attached under its `name`, and the plain text leaves it
   * out.
   */
  | {
      readonly kind: 'image'
      readonly name: string
      readonly alt: string
      readonly png: Uint8Array
      readonly size: number
    }
  | { readonly kind: 'panel'; readonly blocks: readonly Block[] }

/** An email without the shop's header and footer. */
export type Content = {
  readonly subject: string
  readonly title: string
  /** The first paragraph. Mail clients also show it as the preview after the subject. */
  readonly intro: string
  readonly blocks: readonly Block[]
  /** Long texts, which follow the footer. */
  readonly appendix?: readonly Block[]
  /**
   * Set if what the email says is no longer true, such as a request for money that has been paid. The admin
   * still lists the email, but it is not sent.
   */
  readonly isObsolete?: boolean
}

/** The shop's name and footer. */
export type Frame = { readonly name: string; readonly footer: string; readonly links: readonly Link[] }

type NameIn<Key, Part extends string> = Key extends `mail.${infer Name}.${Part}` ? Name : never
type MailName = NameIn<MessageKey, 'subject'> & NameIn<MessageKey, 'title'>

/** Returns how an email starts, from the messages `mail.NAME.subject`, `.title` and `.text`. */
export function opening(i18n: I18n, name: MailName, values: Record<string, string>): Omit<Content, 'blocks'> {
  const format = (part: 'subject' | 'title' | 'text'): string => i18n.t(`mail.${name}.${part}`, values)
  return { subject: format('subject'), title: format('title'), intro: format('text') }
}

/** Returns a paragraph, or nothing for an empty text. */
export function paragraph(text: string | undefined): Block[] {
  return text === undefined || text.trim() === '' ? [] : [{ kind: 'paragraph', text }]
}

/** Returns a button that leads to `url`. */
export function button(label: string, url: string): Block {
  return { kind: 'button', label, url }
}

/** Returns the blocks under a heading, or nothing if there are none. */
export function section(title: string, blocks: readonly Block[]): Block[] {
  return blocks.length === 0 ? [] : [{ kind: 'heading', text: title }, ...blocks]
}

/** Returns a table of the rows that have a value, or nothing if there are none. */
export function table(kind: 'items' | 'amounts' | 'facts', all: readonly Row[]): Block[] {
  const rows = all.filter(({ value }) => value !== '')
  return rows.length === 0 ? [] : [{ kind, rows }]
}

/**
 * An email before it is addressed. `customer` is the customer's address, if it is known. An email to the
 * merchant uses that address as Reply-To.
 */
export type MailDraft = Content & {
  readonly customer: string | undefined
  readonly documents?: readonly MailDocument[]
}

/**
 * Declares that each event of the type `on` triggers an email to the audience `to`, unless `draft` returns
 * null.
 */
export type MailRule<Event = ShopEvent> = {
  readonly on: string
  readonly to: Audience
  /** If `purpose` is `preview`, staff see the email. */
  readonly draft: (
    shop: AppContext,
    event: Event,
    purpose?: string,
  ) => MailDraft | null | Promise<MailDraft | null>
  /**
   * Returns the language of the email. `draft` then gets the context of that language, and the email's
   * frame is in that language too. If this function is absent or returns undefined, a customer's email is in
   * the language of the event's `order`, and any other email is in the shop's own language.
   */
  readonly findLocale?: (shop: AppContext, event: Event) => string | undefined | Promise<string | undefined>
}

/** A date format that names the time zone, because the reader may be in another zone than the shop. */
const zonedTime = {
  year: 'numeric',
  month: 'long',
  day: 'numeric',
  hour: 'numeric',
  minute: '2-digit',
  timeZoneName: 'short',
} as const

/** Formats an instant in the shop's time zone, and names that zone. */
export function formatZonedTime(i18n: I18n, at: string): string {
  return i18n.date(at, zonedTime)
}
