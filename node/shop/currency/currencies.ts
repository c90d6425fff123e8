import type { Core } from '#node/core/core.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { SettingsService } from '#node/shop/settings/settings.ts'
import type { Currency } from '#util/currencies.ts'
import { notFound } from '#util/errors.ts'
import { requireValid, toFieldErrors } from '#util/field-errors.ts'
import { currencySchema } from '#util/money.ts'
import { trackReads } from '#util/read-set.ts'
import { currencyChangeSchema, deleteCurrency, putCurrency, type CurrencyChange } from './commands.ts'
import { toIdentity, type SellingCurrency } from './conversion.ts'
import type { CurrencyRows } from './currency-table.ts'
import { type Priceable, findPriorPrice } from './prices.ts'

/**
 * Creates the service that reads the shop's currencies from the local replica, and changes them through the
 * log. A cached page is rendered again only if a result that it has read changes. `get` returns the shop's
 * own currency.
 */
export function createCurrencyService(
  { log, shop }: Core<CurrencyRows>,
  settings: SettingsService,
  get: () => Currency,
) {
  const track = <Value, Key = void>(read: (key: Key) => Value) =>
    trackReads({
      version: () => shop.currency.listFurther(),
      read,
      fingerprint: (value) => JSON.stringify(value),
    })
  const identities = new WeakMap<Currency, SellingCurrency>()
  const own = () => identities.getOrInsertComputed(get(), toIdentity)
  const listEnabled = () => shop.currency.listFurther().filter(({ isEnabled }) => isEnabled)
  const resolveFurther = track((code: string) => shop.currency.resolve(code))
  const resolve = (code: string) => (code === get().code ? own() : resolveFurther(code))
  const findFurther = track((code: string) => shop.currency.findFurther(code))
  const listOffered = track(() => [get(), ...listEnabled()].map((currency) => currency.code))
  return {
    /**
     * Returns the shop's own currency. Until this node is in a cluster, returns the currency from its
     * `--currency` flag.
     */
    get,
    /** Like `get`, with the rule that changes no amount. */
    own,
    /** Returns a currency with today's rule and book rate, even if it is switched off. */
    resolve,
    findFurther,
    /** Returns the further currencies, including those that are switched off. */
    listFurther: track(() => shop.currency.listFurther()),
    /** Returns the codes of the currencies in which the shop takes new orders, its own first. */
    listOffered,
    /** Returns a currency in which the shop takes new orders, or null. */
    findOffered: (code: string) => (listOffered().includes(code) ? resolve(code) : null),
    /** Returns the code of the currency that a language's shoppers see until they choose another. */
    findDefault: track(
      (locale: string) => (listEnabled().find(({ languages }) => languages.includes(locale)) ?? get()).code,
    ),
    /** Like the function `findPriorPrice`, for a further currency of the shop. */
    findPriorPrice: (variant: Priceable, code: string, sinceMs: number) =>
      findPriorPrice(variant, resolve(code), findFurther(code)?.pastRules ?? [], formatInstant(sinceMs)),
    /**
     * Adds or changes a further currency. `revision` is a precondition, and 0 requires a new currency. A rate
     * that differs from the last one by more than a fifth needs `isConfirmed`.
     * @throws `invalid-request` with `errors` by field, `precondition-failed`, `conflict` below feature level
     * 4, `no-primary`, `outcome-unknown`
     */
    async put(
      change: CurrencyChange,
      options: { revision?: number | undefined; isConfirmed?: boolean } = {},
    ) {
      requireValid(toFieldErrors(currencyChangeSchema.safeParse(change).error))
      const body = { change, revision: options.revision, isConfirmed: options.isConfirmed || undefined }
      await settings.waitForRevision(await log.submit(putCurrency, body))
    },
    /** Deletes a further currency. Throws like `put`, and `not-found`, or `conflict` if it has been used. */
    async delete(code: string, revision?: number) {
      if (!currencySchema.safeParse(code).success) throw notFound('the shop has no such currency')
      await settings.waitForRevision(await log.submit(deleteCurrency, { code, revision }))
    },
  }
}

/** The shop's currencies. */
export type CurrencyService = ReturnType<typeof createCurrencyService>
