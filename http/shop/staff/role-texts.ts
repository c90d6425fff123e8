import type { Role } from '#http/core/auth/roles.ts'
import { strongText } from '#http/core/ui/components.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'

const texts: { readonly [role in Role]: readonly [name: string, description: string] } = {
  owner: [msg('Owner'), msg('everything, including staff, bank details, API keys and the cluster')],
  manager: [
    msg('Manager'),
    msg('orders, products, finances and settings, but not staff, bank details, API keys or the cluster'),
  ],
  packer: [
    msg('Packer'),
    msg(
      'ships orders and corrects stock; sees an order’s payments, but records none, and sees no sales figures',
    ),
  ],
  catalog: [msg('Catalog editor'), msg('manages products, stock and discounts, but not settings')],
  accountant: [
    msg('Accountant'),
    msg('reads orders, invoices and the month-end, and records payments and refunds'),
  ],
  operator: [msg('Operator'), msg('full access, including the cluster and API keys')],
  orders: [msg('role|Orders'), msg('manages orders, carts and stock; can view products')],
  reader: [msg('Reader'), msg('read-only access to products and orders')],
}

/** Returns the name of a role in the admin's language. */
export function nameRole(role: Role): string {
  return t(texts[role][0])
}

/** Returns roles as the choices of radio buttons. */
export function toRoleChoices<Some extends Role>(roles: readonly Some[]) {
  return roles.map((role) => [role, strongText(nameRole(role)), t(texts[role][1])] as const)
}
