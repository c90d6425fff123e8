/**
 * The shop's currency is fixed by the first log entry, and is sent to nodes with the member list. Its number
 * of decimal places is stored too, so that a release with newer currency data can't change what a stored
 * amount means.
 */

import { createClusterSchema } from '#node/core/cluster/commands.ts'
import { fields } from '#node/core/cluster/fields.ts'
import { bootstrapSchema, joinSchema, memberListSchema } from '#node/core/cluster/messages.ts'
import type { Core } from '#node/core/core.ts'
import { defineModule } from '#node/core/module.ts'
import { settingsModule } from '#node/shop/settings/module.ts'
import { checkCurrencyFlag, initialCurrency, type Currency } from '#util/currencies.ts'
import { currencyDigitsSchema as digits, currencySchema as code } from '#util/money.ts'
import { noPrimary } from '#util/timing.ts'
import { deleteCurrency, putCurrency } from './commands.ts'
import { createCurrencyService } from './currencies.ts'
import { CurrencyTable, type CurrencyRows } from './currency-table.ts'

const inBootstrap = fields(bootstrapSchema, { currency: code })
const inCreate = fields(createClusterSchema, { currency: code, currencyDigits: digits })
/** The joining node's `--currency`. */
const inJoin = fields(joinSchema, { currency: code.optional() })
const inMemberList = fields(memberListSchema, { currency: code, currencyDigits: digits })

function toFields(currency: Currency) {
  return { currency: currency.code, currencyDigits: currency.digits }
}

/** Exchanges the shop's own currency with other nodes, and returns the function that reads it. */
function shareCurrency({ fields: messages, members, nodeConfig, stores }: Core<CurrencyRows>) {
  const initial = initialCurrency(nodeConfig.currency)
  // Keep the currency in memory, because a node that becomes a voter clears its tables before it replays the
  // log.
  let known = stores.shop.currency.get()
  members.changed.on((list) => {
    known = stores.shop.currency.get() ?? known
    const { currency, currencyDigits }: Partial<ReturnType<typeof inMemberList.read>> = list
    if (currency !== undefined && currencyDigits !== undefined)
      known ??= { code: currency, digits: currencyDigits }
  })
  const checkBootstrap = ({ currency }: { currency: string }): string | null =>
    currency === initial.code
      ? null
      : `--currency is ${currency} here and ${initial.code} at another node; use the same value on all nodes`
  messages.provide(inBootstrap, () => ({ currency: initial.code }), checkBootstrap)
  messages.provide(inCreate, () => toFields(known ?? initial))
  messages.provide(
    inJoin,
    () => ({ currency: nodeConfig.currency ?? undefined }),
    ({ currency = null }) => checkCurrencyFlag(currency, known?.code ?? null),
  )
  messages.provide(inMemberList, () => {
    if (known === null) throw noPrimary('this node is not in a cluster yet')
    return toFields(known)
  })
  return (): Currency => known ?? initial
}

/** The shop's own currency, and the further currencies in which it sells. */
export const currencyModule = defineModule({
  name: 'currency',
  needs: [settingsModule],
  fields: [inBootstrap, inCreate, inJoin, inMemberList],
  meta: { currency: 'every-node' },
  rows: ({ connection, meta }, { members, settings }) => {
    const table = new CurrencyTable(connection, meta, settings)
    members.storing.on((message) => {
      const { currency, currencyDigits } = inMemberList.read(message)
      // Store the currency only if there is none yet, so that a restored shop keeps the currency of its
      // backup.
      if (table.code() === null) table.set({ code: currency, digits: currencyDigits })
    })
    return { currency: table }
  },
  commands: [putCurrency, deleteCurrency],
  create: (core, { settings }) => ({ currency: createCurrencyService(core, settings, shareCurrency(core)) }),
})
