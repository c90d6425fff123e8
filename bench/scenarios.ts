import type { Scenario } from './scenario.ts'
import { backupDay } from './scenarios/backup-day.ts'
import { backup } from './scenarios/backup.ts'
import { catalog } from './scenarios/catalog.ts'
import { crawl } from './scenarios/crawl.ts'
import { failover } from './scenarios/failover.ts'
import { feed } from './scenarios/feed.ts'
import { flashSale } from './scenarios/flash-sale.ts'
import { join } from './scenarios/join.ts'
import { longLog } from './scenarios/long-log.ts'
import { orderSearch } from './scenarios/order-search.ts'
import { overload, unevenOverload } from './scenarios/overload.ts'
import { reads } from './scenarios/reads.ts'
import { realOrders } from './scenarios/real-orders.ts'
import { farPrimary, regions } from './scenarios/regions.ts'
import { rest } from './scenarios/rest.ts'
import { scaleout } from './scenarios/scaleout.ts'
import { scaling } from './scenarios/scaling.ts'
import { search } from './scenarios/search.ts'
import { slowDisk } from './scenarios/slow-disk.ts'
import { start } from './scenarios/start.ts'
import { vendureOrders } from './scenarios/vendure-orders.ts'
import { vendure } from './scenarios/vendure.ts'
import { visit } from './scenarios/visit.ts'
import { additions, orders } from './scenarios/writes.ts'

/** All scenarios by name, in the order in which they run. */
export const scenarios: ReadonlyMap<string, Scenario> = new Map(
  Object.entries({
    visit,
    additions,
    'real-orders': realOrders,
    orders,
    start,
    'order-search': orderSearch,
    search,
    'vendure-orders': vendureOrders,
    vendure,
    reads,
    rest,
    failover,
    'slow-disk': slowDisk,
    regions,
    'far-primary': farPrimary,
    catalog,
    feed,
    'flash-sale': flashSale,
    backup,
    'backup-day': backupDay,
    'long-log': longLog,
    join,
    overload,
    'uneven-overload': unevenOverload,
    crawl,
    scaling,
    scaleout,
  }),
)
