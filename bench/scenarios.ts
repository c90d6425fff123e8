import type { Scenario } from './scenario.ts'
import { additions } from './scenarios/additions.ts'
import { attributes } from './scenarios/attributes.ts'
import { createCapacity } from './scenarios/capacity.ts'
import { catalog } from './scenarios/catalog.ts'
import { currencies } from './scenarios/currencies.ts'
import { failover } from './scenarios/failover.ts'
import { giftCards } from './scenarios/gift-cards.ts'
import { csvImport, workbookImport } from './scenarios/imports.ts'
import { languages } from './scenarios/languages.ts'
import { overload } from './scenarios/overload.ts'
import { medusa, vendure } from './scenarios/peers.ts'
import { promotions } from './scenarios/promotions.ts'
import { oneNode, realOrders, rush } from './scenarios/real-orders.ts'
import { regions } from './scenarios/regions.ts'
import { start } from './scenarios/start.ts'
import { visit } from './scenarios/visit.ts'

/** All scenarios by name, in the order in which they run. */
export const scenarios: ReadonlyMap<string, Scenario> = new Map(
  Object.entries({
    'real-orders': realOrders,
    'one-node': oneNode,
    rush,
    visit,
    'capacity-3': createCapacity(3),
    'capacity-6': createCapacity(6),
    failover,
    additions,
    catalog,
    'csv-import': csvImport,
    'workbook-import': workbookImport,
    languages,
    currencies,
    'gift-cards': giftCards,
    attributes,
    promotions,
    start,
    overload,
    regions,
    vendure,
    medusa,
  }),
)
