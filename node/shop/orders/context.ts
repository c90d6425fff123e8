import type { AccountLocal } from '../accounts/context.ts'
import type { Context } from '../../core/cluster/context.ts'
import type { OrderRows } from './orders-table.ts'
import type { OutboxTable } from './outbox-table.ts'

type OrderLocal = AccountLocal & { readonly outbox: OutboxTable }
/** The dependencies of the orders module. */
export type OrderContext = Context<{ readonly shop: OrderRows; readonly local: OrderLocal }>
