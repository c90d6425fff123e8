import { defineModule } from '#node/core/module.ts'
import { ordersModule } from '#node/shop/orders/module.ts'
import { createOrder, editOrder, requestPayment, setPaymentMethod } from './commands.ts'
import { StaffOrderService } from './staff-orders.ts'

/**
 * The module with which staff create, edit and exchange orders. It has no tables, and writes to those of the
 * orders module.
 */
export const staffOrdersModule = defineModule({
  name: 'staff-orders',
  needs: [ordersModule],
  commands: [createOrder, editOrder, requestPayment, setPaymentMethod],
  create: (core) => ({ staffOrders: new StaffOrderService(core) }),
})
