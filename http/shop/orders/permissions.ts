/**
 * The permission that each kind of order change requires. Routes that can make several kinds of change check
 * it for each request.
 */

import { hasPermission, type Permission, type Staff } from '#http/core/auth/roles.ts'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { forbidden } from '#util/errors.ts'
import { withValues } from '#util/message.ts'

const permissions = {
  paid: 'payments:write',
  refunded: 'payments:write',
  credited: 'payments:write',
  'charged-back': 'payments:write',
  'payment-voided': 'payments:write',
  'refund-voided': 'payments:write',
  'written-off': 'payments:write',
  voided: 'payments:write',
  shipped: 'shipments:write',
  'shipment-cancelled': 'shipments:write',
  'return-received': 'shipments:write',
  'return-waived': 'shipments:write',
  cancelled: 'orders:write',
  reopened: 'orders:write',
} as const satisfies { [to in OrderChange['to']]: Permission }

/** Returns whether a staff member may make this kind of order change, such as `shipped` or `refunded`. */
export function canChange(staff: Staff, to: OrderChange['to']): boolean {
  return hasPermission(staff, permissions[to])
}

/**
 * Checks that a staff member has a permission, in addition to the one that the route itself requires.
 * @throws `forbidden`
 */
export function requirePermission(staff: Staff, permission: Permission): void {
  if (!hasPermission(staff, permission))
    throw forbidden(
      withValues('the role {role} lacks the permission {permission}', { role: staff.role, permission }),
    )
}

/**
 * Checks that a staff member may make this kind of order change.
 * @throws `forbidden`
 */
export function requireChange(staff: Staff, to: OrderChange['to']): void {
  requirePermission(staff, permissions[to])
}

/**
 * Returns an order without its discount code, and without the code that an exchange inherits. The amount of the
 * discount is still included.
 */
function omitDiscountCode(order: OrderRecord): OrderRecord {
  return { ...order, quote: order.quote && { ...order.quote, discountCode: null, inheritedCode: undefined } }
}

/**
 * Returns an order as a staff member may see it. Its discount code is hidden without the permission
 * `discounts:read`, because anybody who can read a code can use it.
 */
export function toVisibleOrder(staff: Staff, order: OrderRecord): OrderRecord {
  return hasPermission(staff, 'discounts:read') ? order : omitDiscountCode(order)
}
