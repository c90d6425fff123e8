/**
 * The data that an extension and the shop exchange: texts, fields, records, products, orders and quotes. An
 * extension imports these types from `souk/extension`. Within one `apiVersion`, they only grow.
 */

/** A text for all languages, or one for each language tag. English is the fallback. */
export type Text = string | { readonly en: string; readonly [language: string]: string }
/** Markup that is safe to show. */
export type Html = { readonly isEscaped: true }
/** What HTML can contain. A boolean, null and undefined render nothing. */
export type Content = Html | string | number | boolean | null | undefined | readonly Content[]

type OptionalField = { readonly isOptional?: boolean } & (
  | { readonly type: 'text'; readonly lengthMax?: number; readonly isMultiline?: boolean }
  | { readonly type: 'number'; readonly min?: number; readonly max?: number; readonly isWhole?: boolean }
  | { readonly type: 'choice'; readonly choices: { readonly [value: string]: Text } }
  | { readonly type: 'handle' | 'day' | 'image' | 'email' }
)
/**
 * A field of a record or a form. These types are required, unless the field `isOptional`:
 * - `text`: `lengthMax` is 255 by default.
 * - `number`
 * - `choice`: one of the keys of `choices`.
 * - `handle`: a part of a URL, of lowercase letters, digits and hyphens.
 * - `day`: such as `2027-01-31`.
 * - `email`: one address. A record has it in lowercase, as `Shopper` does.
 * - `image`: the path of an uploaded image. The shop keeps the image as long as a record has it.
 *
 * These may be empty:
 * - `boolean`
 * - `richText`: up to 100,000 characters of HTML. Show it with `shop.richText`.
 * - `products`: up to 1,000 handles, which follow a changed handle. A list has at most one such field.
 */
export type Field = { readonly label: Text; readonly hint?: Text } & (
  | OptionalField
  | { readonly type: 'boolean' | 'richText' | 'products' }
)
/** Fields by their names, which consist of letters and digits. */
export type Fields = { readonly [name: string]: Field }

type ValueByType = { number: number; boolean: boolean; products: readonly string[] }
type Value<Of extends Field> =
  | (Of extends { readonly choices: infer Choices }
      ? keyof Choices & string
      : Of['type'] extends keyof ValueByType
        ? ValueByType[Of['type']]
        : string)
  | (Of extends { readonly isOptional: true } ? null : never)
/** The values of fields. An optional one may be null. */
export type Values<Of extends Fields> = { readonly [Name in keyof Of]: Value<Of[Name]> }
/** A record without its `richText` and `products` fields, which only `find` reads. */
export type Summary<Of extends Fields> = {
  readonly [Name in keyof Of as Of[Name]['type'] extends 'richText' | 'products' ? never : Name]: Value<
    Of[Name]
  >
}
/** A value, and the revision of its last change. */
export type Stored<Of> = { readonly value: Of; readonly revision: number }
/** A record that does not fit its declaration, with its fields as they are stored. */
export type InvalidRecord = Stored<{ readonly [name: string]: unknown }> & { readonly id: string }

/**
 * Declares a list of records. Unless `personField` is set, the records must hold no personal data of
 * shoppers.
 */
export type RecordsDefinition<Of extends Fields> = {
  /**
   * The list's name: up to 19 lowercase letters, digits and hyphens. Records are stored under this name, so
   * it must never change.
   */
  readonly name: string
  readonly fields: Of
  /** The required `handle` or `text` field that identifies a record. */
  readonly idField: keyof Of & string
  /**
   * The maximum number of records, which may be at most 10,000. One record holds up to 400,000 characters.
   */
  readonly countMax: number
  /** Set it if each record has a page at `PREFIX/ID`. When staff change an id, the old URL redirects. */
  readonly urlPrefix?: string
  /**
   * Set this if each record holds personal data. It names the required `email` field that identifies the
   * person. The record is then included when that person's data is exported or erased, and its values are
   * left out of the audit log.
   */
  readonly personField?: keyof Of & string
}
/** What `defineRecords` returns. */
export type Records<Of extends Fields> = { readonly fields: Of }

/**
 * A product. Its titles are in the shopper's language, but its category, tags and attributes are not.
 * Amounts are in minor units of the shop's own currency.
 */
export type Product = {
  readonly handle: string
  readonly title: string
  /** The path of its page. */
  readonly path: string
  readonly vendor: string
  readonly category: string
  readonly tags: readonly string[]
  /** The product's attributes, followed by those of its vendor. */
  readonly attributes: readonly { readonly name: string; readonly values: readonly string[] }[]
  /** Its first image, for `shop.image`. */
  readonly image: string | null
  readonly variants: readonly {
    readonly id: string
    readonly sku: string | null
    readonly title: string
    /** In minor units of the shop's own currency. In the storefront's slots, with any tax that pages add. */
    readonly price: number
    readonly isSoldOut: boolean
  }[]
}
/** A line of a cart or an order. */
export type Line = {
  readonly sku: string | null
  readonly title: string
  readonly quantity: number
  /** In minor units of the shop's own currency. */
  readonly unitPrice: number
  /** The id of the variant. */
  readonly variant: string
  /**
   * The product's handle, or null if the product was deleted. This field, `weightGrams` and
   * `requiresShipping` come from the current catalog, and not from the time of the order.
   */
  readonly product: string | null
  /** The weight of one unit, or null if the catalog has no weight or a weight of 0. */
  readonly weightGrams: number | null
  readonly requiresShipping: boolean
  /** The id of the shipping class, or null. The line of an order has the class with which it was ordered. */
  readonly shippingClass: string | null
  readonly fields: FieldValues
}
/**
 * An order. It has no number until it is placed. docs/extending/api/orders.md lists the statuses. Amounts
 * outside `charged` are in the shop's own currency, converted at the order's rate for the books.
 */
export type Order = {
  readonly id: string
  readonly number: string | null
  readonly status: string
  /** Such as `2027-01-31T09:30:00.000Z`. */
  readonly createdAt: string
  /** The current total. Like `lines`, it reflects later edits, returns and other credits. */
  readonly total: number
  /** The language in which the order was placed, for `shop.inLanguage`. Null for the shop's own language. */
  readonly locale: string | null
  /** What the customer owes. Below 0, a refund is due. */
  readonly balance: number
  /** The amounts in the currency that the customer pays. Show these to the customer. */
  readonly charged: { readonly currency: string; readonly total: number; readonly balance: number }
  readonly lines: readonly Line[]
  /**
   * Whether the order is placed, has nothing left to pay, and is not canceled, refunded or on hold. An order
   * with a pre-ordered item that needs no shipping also waits for that item's release.
   */
  readonly isPaid: boolean
  readonly fields: FieldValues
}

/**
 * An event of the shop's event feed (docs/extending/api/events.md). Password reset links are removed from it.
 * If an event is delivered again, it has the same `id`.
 */
export type ShopEvent = {
  readonly id: string
  readonly type: string
  readonly timestamp: string
  readonly data: { readonly [name: string]: unknown }
}

/** An account. Anybody can register any address, so trust `email` only if it `isVerified`. */
export type Shopper = {
  readonly id: string
  readonly email: string
  readonly name: string | null
  readonly isVerified: boolean
}

/** A file that the browser saves. It is streamed, so it may take longer than the route's time limit. */
export type Download = {
  readonly download: Blob | ReadableStream<Uint8Array> | Uint8Array
  readonly filename: string
}

/** An email to a shopper. */
export type Mail = {
  /**
   * An idempotency key. A recipient gets at most one email for each key within seven days, so a repeated
   * call is harmless.
   */
  readonly key: string
  readonly to: string | null
  /** Up to 200 characters. */
  readonly subject: string
  /** Up to 10,000 characters of plain text. A blank line starts a paragraph. */
  readonly text: string
  /** Up to 50 links (paths or URLs), which are shown after the text. A single link is shown as a button. */
  readonly links?: readonly { readonly label: string; readonly href: string }[]
  /**
   * The id of a paid order whose email address is `to`. If given, the limits on emails to unverified
   * addresses do not apply. It has no effect in a public route.
   */
  readonly order?: string
}

/** Fields that a shopper fills in. A `text` has up to 500 characters. */
export type ShopperFields = {
  readonly [name: string]: { readonly label: Text; readonly hint?: Text } & (
    | (OptionalField & { readonly type: 'text' | 'number' | 'choice' | 'day' | 'email' })
    | { readonly type: 'boolean'; readonly isRequired?: boolean }
  )
}
/**
 * The valid values of the extension's own fields, by field name. A field that was left empty is absent, and a
 * checked box has the value `true`.
 */
export type FieldValues = { readonly [name: string]: string | undefined }
/** A cart, and what its shopper has entered so far. Amounts are in minor units. */
export type QuoteRequest = {
  readonly lines: readonly Line[]
  /** The sum of the lines, before any discount. */
  readonly subtotal: number
  /** The shop's own currency, which is that of `lines` and `subtotal`. */
  readonly currency: string
  /** The currency in which the shopper pays. */
  readonly chargedCurrency: string
  /**
   * The recipient's address or, if no line needs shipping, the address that the invoice bills. Any part may be
   * missing, even when an order is placed through the API.
   */
  readonly address: {
    readonly [Part in 'country' | 'region' | 'postalCode' | 'city' | 'address' | 'company' | 'vatId']:
      | string
      | undefined
  }
  /** The values of `checkoutFields`. */
  readonly fields: FieldValues
  /**
   * A pseudonym of the shopper's IPv4 address or IPv6 /48. Use it to share a service's quota fairly, because
   * anybody can ask for quotes, with any number of carts.
   */
  readonly client: string
  readonly shopper: () => Promise<Shopper | null>
  /** Aborts when the time is up. */
  readonly signal: AbortSignal
}
/** What a hook changes about a quote. */
export type QuoteResult = {
  /**
   * Up to 20 shipping methods, which are listed after the merchant's own. If the merchant has set no rates,
   * an empty list means that an order which needs shipping is refused.
   */
  readonly shipping?: readonly ShippingOption[]
  /**
   * If true, the merchant's own delivery methods are left out. They then apply only if the hook fails.
   * A method that is free for this cart stays, because the shop's pages have promised it. Requires
   * `shipping`.
   */
  readonly replacesRates?: boolean
  /** Charges no tax, except for a pickup at the shop. It needs a `reason`, a `note`, or both. */
  readonly taxExemption?: {
    /**
     * For a sale to a company in another member state of the EU, whose VAT ID you have checked:
     * `intra-community` if the order ships goods, and `reverse-charge` if it has only services. Souk still
     * charges tax unless both the address and the VAT ID are of another member state than the shop's.
     */
    readonly reason?: 'intra-community' | 'reverse-charge'
    /** Up to 300 characters, which invoices print after the standard sentence of the `reason`. */
    readonly note?: string
    /** Up to 500 characters about your check, such as the answer of VIES. Staff see them with the order. */
    readonly proof?: string
  }
  /** Shown below the checkout's VAT ID field, such as why the VAT ID gives no exemption. */
  readonly vatIdNotice?: Text
  /** Refuses the order, and tells the shopper why. */
  readonly refusal?: Text
}
/**
 * A shipping method, such as a carrier's service or one of its pickup points. Its name and code count as
 * personal data, and are erased together with the buyer's other data.
 */
export type ShippingOption = {
  /** Up to 80 characters. Shoppers choose by it, so it must be unique, and the same in each quote. */
  readonly name: string
  /**
   * The extension's own id for this option, up to 100 characters. The API returns it as the order's
   * `shipping.code`.
   */
  readonly code: string
  /** A whole number of minor units. It includes tax if the shop's prices do. */
  readonly price: number
  /**
   * The currency of `price`. The default is the shop's own, which Souk converts like the merchant's rates. A
   * price in the request's `chargedCurrency` stays as it is. Any other currency is an error.
   */
  readonly currency?: string
  readonly deliveryDays?: { readonly min: number; readonly max: number }
  /**
   * Set it if the parcel goes to a pickup point, with the point's address in `name` and its id in `code`. The
   * order's pages, emails and packing slip then show the point as the shipping address.
   */
  readonly isPickupPoint?: boolean
}
