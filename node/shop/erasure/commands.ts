import { z } from 'zod'
import { orderIdSchema, text, userIdSchema } from '../../util/id-schemas.ts'
import type { BodiesOf, CommandRules } from '../../core/log/commands.ts'
import type { OrderRows } from '../orders/orders-table.ts'
import { applyAccountErase, applyErasureContinue, applyOrdersErase } from './apply.ts'
import { ordersPerCommandMax } from './erasure.ts'

const bodies = {
  /**
   * Supersedes `account.delete`. `previousHash` is the hash that the owner's password was verified against. Staff omit it.
   */
  'account.erase': z.object({ user: userIdSchema, previousHash: text().max(300).optional() }),
  'erasure.continue': z.object({}) as z.ZodType<object>,
  'orders.erase': z.object({ orders: z.array(orderIdSchema).max(ordersPerCommandMax) }),
}

declare module '../../core/log/commands.ts' {
  interface Commands extends BodiesOf<typeof bodies> {}
}

/** The log commands that erase personal data. */
export const erasureCommands: CommandRules<keyof typeof bodies, OrderRows> = {
  'account.erase': {
    level: 9,
    body: bodies['account.erase'],
    apply: (rows, body, { index }) => applyAccountErase(rows, body, index),
  },
  'erasure.continue': {
    level: 9,
    body: bodies['erasure.continue'],
    apply: (rows, _body, { index }) => applyErasureContinue(rows, index),
  },
  'orders.erase': {
    level: 9,
    body: bodies['orders.erase'],
    apply: (rows, { orders }, { index }) => applyOrdersErase(rows, orders, index),
  },
}
