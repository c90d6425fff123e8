/**
 * The interface of extensions, version 1. An extension imports these types from `souk/extension`, and gets
 * every value as an argument. Within one `apiVersion`, the interface only grows. The guide is
 * docs/extending/extensions.md.
 *
 * This file has what an extension can declare and call. `extension-data.ts` has the data that it exchanges.
 */

import type { GatewayDefinition } from '#node/shop/payments/gateway.ts'
import type {
  Content,
  Download,
  Fields,
  Html,
  InvalidRecord,
  Line,
  Mail,
  Order,
  Product,
  QuoteRequest,
  QuoteResult,
  Records,
  RecordsDefinition,
  ShopEvent,
  Shopper,
  ShopperFields,
  Stored,
  Summary,
  Text,
  Values,
} from './extension-data.ts'

export type * from './extension-data.ts'
export type { GatewayDefinition }

/** The default export of an extension's module. */
export type Extension = {
  readonly apiVersion: 1
  /**
   * The extension's name: up to 20 lowercase letters, digits and hyphens. The extension's data is stored
   * under this name, so it must never change.
   */
  readonly name: string
  /** Declares the extension's parts. It runs once at each start of a node, before the shop can be read. */
  readonly setup?: (souk: Souk) => void | Promise<void>
  /** Further payment providers. `souk/gateway` has their types. */
  readonly gateways?: readonly GatewayDefinition[]
  /** The role with which `shop.api` calls the admin API. Without a role, every such call fails. */
  readonly role?: Role
}

/**
 * The argument of `setup`, with which an extension declares its parts. An invalid declaration throws, and the
 * node does not start.
 */
export type Souk = {
  /**
   * A template tag that renders HTML or XML, and escapes every value that is not `Html`. You may store it and
   * use it after `setup` has returned.
   */
  readonly html: (strings: TemplateStringsArray, ...values: readonly Content[]) => Html
  /**
   * Declares a list of records, which every node stores. The records are replicated, backed up and audited.
   */
  readonly defineRecords: <const Of extends Fields>(definition: RecordsDefinition<Of>) => Records<Of>
  /**
   * Serves a public GET route whose response is the same for everybody. The node caches the response until
   * data that `render` has read through `shop` changes, so `render` must depend on nothing else, and can't be
   * async. `path` is like `/blog/:handle`. Its first segment must not be used by Souk or by another
   * extension.
   */
  readonly page: (path: string, render: (shop: Shop, url: UrlParts) => Page | Json | File | null) => void
  /** Serves a public route that is not cached. A browser can't post to it from another site. */
  readonly route: (method: 'GET' | 'POST', path: string, handle: Handler) => void
  /** Adds a list of records to the admin, with the form that adds, edits and deletes one. */
  readonly adminRecords: <Of extends Fields>(records: Records<Of>, options: AdminRecords<Of>) => void
  /** Adds a form to the admin, at `/admin/ext/NAME` followed by `path`. */
  readonly adminForm: <const Of extends Fields>(path: string, form: AdminForm<Of>) => void
  /** Serves a route for logged-in staff, at `/admin/ext/NAME` followed by `path`. */
  readonly adminRoute: (method: 'GET' | 'POST', path: string, access: AdminAccess, handle: Handler) => void
  /**
   * Adds content to Souk's own pages, at the places that `Slots` lists. If a slot's function throws, its
   * content is left out of the page.
   */
  readonly fill: (slots: Slots) => void
  /**
   * Handles the events of one type, such as `order.paid`, or of one subject, such as `order`. One node of the
   * live shop runs the handler, at least once, and in order for each order, account or product. If it throws
   * or takes over 15 seconds, all of the extension's handlers for that event run again later.
   */
  readonly on: (type: string, handle: EventHandler) => void
  /**
   * Declares texts that shoppers read, so that the merchant can find, reword and translate them. Show each
   * with `shop.t`. The texts of `lineFields`, `checkoutFields` and `refusalOnFailure` are declared
   * automatically.
   */
  readonly texts: (texts: { readonly [name: string]: Text }) => void
  /**
   * Appends CSS to the stylesheet of all pages. Begin each selector with a class of your own. It is served as
   * it is, so leave out nesting and `light-dark()`, which the oldest supported browsers lack.
   */
  readonly style: (css: string) => void
  /**
   * Adds fields to the add-to-cart form of the products for which `appliesTo` returns true, or of all
   * products by default. The form is cached, so `appliesTo` may depend only on its arguments, as for `page`.
   * Each value is stored in the cart line's metadata, under the key `EXTENSION.FIELD`.
   */
  readonly lineFields: (fields: ShopperFields, appliesTo?: (shop: Shop, product: Product) => boolean) => void
  /**
   * Like `lineFields`, but adds the fields to the checkout form, and stores their values in the order's
   * metadata.
   */
  readonly checkoutFields: (
    fields: ShopperFields,
    appliesTo?: (shop: Shop, lines: readonly Line[]) => boolean,
  ) => void
  /**
   * Registers a hook that can change shipping and tax. It runs whenever the checkout computes a quote, and
   * once more when the order is placed. If the hook throws, returns an invalid result or takes over three
   * seconds, the merchant's own rates apply. With `refusalOnFailure`, the order is refused with that text
   * instead.
   */
  readonly quote: (hook: QuoteHook, options?: { readonly refusalOnFailure?: Text }) => void
}

/** Reads the shop from this node's own data, which normally lags by under a second. */
export type Shop = {
  /** The shop's name. */
  readonly name: string
  /** The base of absolute links, without a slash at its end. */
  readonly url: string
  /** The language of the current page, such as `de-AT`. In the admin, it is that of the staff member. */
  readonly locale: string
  /**
   * Whether this shop is a restored copy of the live shop, such as for testing. A copy should cause no
   * external effects.
   */
  readonly isCopy: boolean
  /**
   * Today in the shop's time zone, such as `2027-01-31`. A cached page that reads it lasts until midnight.
   */
  readonly today: string
  /**
   * Returns a text in the language of `locale`. For shoppers, the merchant's wording or translation takes
   * precedence. With `values`, the text is in ICU MessageFormat.
   */
  readonly t: (text: Text, values?: { readonly [name: string]: string | number }) => string
  /**
   * Formats an amount in minor units of `currency`, which is the shop's own by default. In the quote hook, and
   * in the storefront's slots other than `order`, an amount without a `currency` is converted like a price to
   * the shopper's currency. In those slots, a variant's `price` becomes exactly the price on its page.
   */
  readonly money: (amount: number, currency?: string) => string
  /** Renders the value of a `richText` field, without scripts or anything else that is unsafe. */
  readonly richText: (value: string) => Html
  /** Renders the value of an `image` field, in the resolution that fits the size. The default is `card`. */
  readonly image: (src: string, alt: string, size?: 'thumbnail' | 'card' | 'page') => Html
  /** Returns a product that shoppers can see, or null. */
  readonly product: (handle: string) => Product | null
  /** Returns a record, or null if it is absent or invalid. It is frozen. */
  readonly find: <Of extends Fields>(records: Records<Of>, id: string) => Stored<Values<Of>> | null
  /**
   * Returns the valid records, oldest first. With `filter`, returns only the records whose `products` field
   * contains that product handle.
   */
  readonly list: <Of extends Fields>(records: Records<Of>, filter?: { product: string }) => Summary<Of>[]
  /**
   * Returns the records whose stored fields do not have the declared types, such as after an update of the
   * extension has changed a field's type.
   */
  readonly listInvalid: <Of extends Fields>(records: Records<Of>) => InvalidRecord[]
  /** Writes a line to the node's log. Leave out secrets and personal data. */
  readonly log: (message: string, fields?: { readonly [name: string]: unknown }) => void
  /**
   * Returns a signed token for use in a URL, which every node can verify. `value` may have up to 500 bytes,
   * and is not encrypted. `sign` and `verify` depend on the current time, so use neither on a cached page.
   */
  readonly sign: (purpose: string, value: string, lifetimeMs: number) => string
  /** Returns a token's value, or null if it is forged, has expired, or has another purpose or extension. */
  readonly verify: (purpose: string, token: string | undefined) => string | null
}

/**
 * The shop with the methods that write or have side effects. Code whose result is not cached gets it, such as
 * routes and event handlers.
 */
export type WritableShop = Shop & {
  /**
   * Returns the shop as the shoppers of one language see it, for example to email a shopper whose `locale`
   * you have stored. For null, or a language that is not published, that is the shop's own language.
   */
  readonly inLanguage: (locale: string | null) => WritableShop
  /**
   * Commits the changes that `build` adds to the batch, all or none. If a record that `build` has read
   * changes meanwhile, `build` runs again. So it can't be async, and must have no other effects. In a public
   * route, only an `image` field can add the path of an image to a record.
   *
   * @throws An error with a `code`: `invalid-request` for a value beyond its field's limits, `conflict` at
   * `countMax`, `too-large`, `precondition-failed`, `no-primary`, `outcome-unknown`, or in a public route
   * `too-many-requests`. If a route does not catch it, the response has the fitting status.
   */
  readonly write: <Result>(build: (batch: Batch) => Result) => Promise<Result>
  /**
   * Calls a JSON endpoint of the admin API within the process, like an API key with the extension's `role`.
   * `path` is like `/api/admin/orders?limit=5`. Pass each value in it through `encodeURIComponent`.
   * @throws For a status of 400 or more, an error with the `status`, the `code` and the whole `problem`.
   */
  readonly api: <Body = unknown>(
    method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE',
    path: string,
    options?: { readonly body?: unknown; readonly headers?: { readonly [name: string]: string } },
  ) => Promise<ApiResponse<Body>>
  /**
   * Queues an email in the shop's layout. Returns false, and queues nothing, if `to` is not a valid address,
   * if email is turned off, or if the shop is a restored copy.
   *
   * @throws Like `write`.
   */
  readonly mail: (mail: Mail) => Promise<boolean>
  /**
   * Returns an order as it is now, or null. It needs no `role`, and does not check who is asking.
   * @throws An error with the `code` `no-primary`.
   */
  readonly order: (id: string) => Promise<(Order & { readonly email: string | null }) | null>
}

/**
 * Collects the changes of one `write`. `put` replaces the whole record. To change a record, start from the
 * result of `find`, because the summaries that `list` returns lack some fields. If you pass a `revision`, the
 * change fails unless the record currently has that revision. Pass 0 to require that the record does not
 * exist.
 */
export type Batch = {
  readonly put: <Of extends Fields>(records: Records<Of>, value: Values<Of>, revision?: number) => void
  readonly delete: <Of extends Fields>(records: Records<Of>, id: string, revision?: number) => void
}

/** The parameters of the path, and the first value of each parameter of the query. */
export type UrlParts = {
  readonly params: { readonly [name: string]: string }
  readonly query: { readonly [name: string]: string }
}
/** A request. The body can be read in one of two ways, and may have up to 64 kB. */
export type HttpRequest = UrlParts & {
  readonly header: (name: string) => string | undefined
  readonly text: () => Promise<string>
  /** Reads a URL-encoded form. */
  readonly form: () => Promise<{ readonly [name: string]: string }>
  /** Aborts when the request times out, after 15 seconds. */
  readonly signal: AbortSignal
  /** Returns the account that is logged in, or null for a guest. */
  readonly shopper: () => Promise<Shopper | null>
}
/**
 * Responds to a request. Returning null sends a 404, and throwing an error sends a 500. The status is 200 by
 * default.
 */
export type Handler = (shop: WritableShop, request: HttpRequest) => Reply | Promise<Reply>
/**
 * The result of a `Handler`. `redirect` responds with a 303 to a path or URL. Browsers do not follow a
 * redirect to another site after a form submission.
 */
export type Reply =
  | ((Page | Json | File) & { readonly status?: number })
  | { readonly redirect: string }
  | Download
  | null

/** A page in the layout of the theme, or of the admin. Inline scripts and styles do not run. */
export type Page = {
  readonly title: string
  readonly body: Content
  /** For search engines and link previews. */
  readonly description?: string
  /** The value of an `image` field, for link previews. */
  readonly image?: string | null
  /** Further elements of the head, such as a script that another route serves. */
  readonly head?: Content
}
/** A JSON response. */
export type Json = { readonly json: unknown }
/** Any other response, such as a feed. `type` is its Content-Type. */
export type File = { readonly type: string; readonly text: string | Html }

/** What a staff member's role must allow (docs/merchant/staff.md). `system` is for owners. */
export type Permission =
  | `${'catalog' | 'stock' | 'discounts' | 'settings' | 'orders' | 'customers'}:${'read' | 'write'}`
  | 'finances:read'
  | 'system'
/** A link in the admin's menu. Staff see it if they may open its page. */
export type MenuItem = {
  readonly section: 'orders' | 'products' | 'customers' | 'finances' | 'store' | 'settings'
  readonly label: Text
}
/**
 * Who may use an admin route, and where it appears in the menu. Only a GET route without parameters can have
 * a `menu` item.
 */
export type AdminAccess = {
  readonly permission: Permission
  readonly menu?: MenuItem
  /**
   * If true, a POST requires the staff member to have logged in recently, and the shop's owners are notified
   * of the records that the POST changes.
   */
  readonly isSensitive?: boolean
}
/** The options that all generated admin pages share. The label of `menu` is also the pages' heading. */
export type AdminPages = {
  readonly menu: MenuItem
  readonly read: Permission
  readonly write: Permission
  /** As in `AdminAccess`. */
  readonly isSensitive?: boolean
}
/** The admin pages of a list of records, at `/admin/ext/NAME/` followed by the list's name. */
export type AdminRecords<Of extends Fields> = AdminPages & {
  /** What messages call one record, such as "post". */
  readonly noun: Text
  /** The fields that the list shows, of any type except `richText`. The first links to the form. */
  readonly columns: readonly (keyof Of & string)[]
  /** Up to 10 tabs of the list, beside the tab with all records. */
  readonly filters?: readonly RecordsFilter<Of>[]
}
/** A tab of a list of records in the admin. */
export type RecordsFilter<Of extends Fields> = {
  readonly label: Text
  /** The values that a record must have to be listed, such as `{ isPublished: false }`. */
  readonly where: Partial<Summary<Of>>
  /** If true, these records wait for staff, and the dashboard counts them under "To do". */
  readonly isTask?: boolean
}
/** A form that is checked against its fields, such as for the extension's settings. */
export type AdminForm<Of extends Fields> = AdminPages & {
  readonly fields: Of
  /** Returns the form's initial values, or null for an empty form. */
  readonly load: (shop: Shop) => Stored<Partial<Values<NoInfer<Of>>>> | null
  /**
   * Stores the submitted values. `revision` is the revision that `load` returned when the form was shown, or
   * 0. Pass it to `put` to detect a concurrent edit.
   */
  readonly save: (shop: WritableShop, values: Values<NoInfer<Of>>, revision: number) => Promise<unknown>
}

/**
 * Renders a part of a page that is not cached, so it may differ for each visitor. The page waits for it for
 * at most half a second.
 */
export type PrivatePart<Data> = (shop: Shop, data: Data) => Content | Promise<Content>
/**
 * The places on Souk's pages to which an extension can add content. A function that is not a `PrivatePart` is
 * cached like a `page`: it can't be async, and may depend only on its arguments.
 */
export type Slots = {
  /** Content for the product page, below the description. `variant` is the id of the selected variant. */
  readonly product?: (shop: Shop, product: Product, variant: string) => Content
  /** Like `product`, but directly below the button "Add to cart" or "Sold out", outside of its form. */
  readonly productAction?: (shop: Shop, product: Product, variant: string) => Content
  /** Elements for the `<head>` of the public, cached pages. */
  readonly head?: (shop: Shop) => Content
  /** Links at the end of the header's menu. */
  readonly menu?: (shop: Shop) => readonly { readonly label: Text; readonly href: string }[]
  /** The last row of the footer, on all pages of the storefront. */
  readonly footer?: (shop: Shop) => Content
  /** Further paths for the sitemap. */
  readonly sitemap?: (shop: Shop) => readonly string[]
  /** Content for the cart page, above the cart's items. It is rendered inside a form. */
  readonly cart?: PrivatePart<{ readonly lines: readonly Line[] }>
  /** Content for the shopper's order page and the order confirmation page, below the order's history. */
  readonly order?: PrivatePart<Order>
  /** Content for the side column of an order's page in the admin. */
  readonly adminOrder?: { readonly permission: Permission; readonly render: PrivatePart<Order> }
  /** Content for the admin's first page, above the sales figures. */
  readonly dashboard?: { readonly permission: Permission; readonly render: PrivatePart<void> }
  /** Content for a product's card in a list, below the price. It is rendered inside a link. */
  readonly card?: (shop: Shop, product: Product) => Content
  /** Further properties of the product's JSON-LD, such as schema.org's `aggregateRating`. */
  readonly productData?: (shop: Shop, product: Product) => { readonly [name: string]: unknown } | null
}
/** Handles an event. `signal` aborts when its time is up. */
export type EventHandler = (shop: WritableShop, event: ShopEvent, signal: AbortSignal) => unknown

/** The role of an API key (docs/extending/api/basics.md#api-keys). An extension can't be an owner. */
export type Role = 'reader' | 'catalog' | 'packer' | 'accountant' | 'orders' | 'manager'
/** A successful response of the admin API. Souk does not check that its JSON has the type `Body`. */
export type ApiResponse<Body> = { readonly status: number; readonly body: Body; readonly etag: string | null }

/** Returns what to change about a quote, or null for nothing. It must have no effects. */
export type QuoteHook = (
  shop: Shop,
  request: QuoteRequest,
) => QuoteResult | null | Promise<QuoteResult | null>
