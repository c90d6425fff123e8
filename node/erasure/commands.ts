import { z } from 'zod'
import { erasureLevel } from '../accounts/commands.ts'
import { orderIdSchema, text, userIdSchema } from '../kit/id-schemas.ts'
import type { BodiesOf, CommandRules } from '../log/commands.ts'
import type { OrderRows } from '../orders/orders-table.ts'
import { applyAccountErase, applyErasureContinue, applyOrdersErase } from './decide.ts'
import { ordersPerCommandMax } from './erasure.ts'

const bodies = {
  /** Replaces `account.delete`. `previousHash`: the hash that the owner's password was checked against; staff send none. */
  'account.erase': z.object({ user: userIdSchema, previousHash: text().max(300).optional() }),
  'erasure.continue': z.object({}) as z.ZodType<object>,
  'orders.erase': z.object({ orders: z.array(orderIdSchema).max(ordersPerCommandMax) }),
}

declare module '../log/commands.ts' {
  interface Commands extends BodiesOf<typeof bodies> {}
}

/** The commands of this module. */
export const erasureCommands: CommandRules<keyof typeof bodies, OrderRows> = {
  'account.erase': {
    level: erasureLevel,
    body: bodies['account.erase'],
    decide: (rows, body, { index }) => applyAccountErase(rows, body, index),
  },
  'erasure.continue': {
    level: erasureLevel,
    body: bodies['erasure.continue'],
    decide: (rows, _body, { index }) => applyErasureContinue(rows, index),
  },
  'orders.erase': {
    level: erasureLevel,
    body: bodies['orders.erase'],
    decide: (rows, { orders }, { index }) => applyOrdersErase(rows, orders, index),
  },
}
