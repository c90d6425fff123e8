/** The forms of an order's admin page. Each reads only its own fields, and makes one change. */

import { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { check, computeCommandId } from '#http/core/routes/input.ts'
import { keyField } from '#http/core/routes/request-schemas.ts'
import { hasErrors, type Errors, type FormValues } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { loadOrder } from '#http/shop/orders/actions.ts'
import { isReceivedOn } from '#http/shop/orders/payment/received-on.ts'
import { isGatewayRefund, toRefundReference } from '#http/shop/orders/payment/refunds.ts'
import { requireChange } from '#http/shop/orders/permissions.ts'
import { parseRevision } from '#http/shop/orders/serializers.ts'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { getOrderAtRevision } from '#node/shop/orders/ledger/state-machine.ts'
import { referenceLengthMax, type OrderRecord } from '#node/shop/orders/order.ts'
import { trackingNumbersMax } from '#node/shop/orders/shipments/tracking.ts'
import { ignoreExpected } from '#util/errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { CommandId, OrderId } from '#util/ids.ts'
import { describeFailure, type Failure } from './components.ts'
import { readMoney } from './payment.ts'
import { readStock } from './returns.ts'
import { parseTracking } from './ship.ts'
import { readShipmentLines } from './shipments.ts'

/** A submitted form. `revision` is the revision that the order had when the page was rendered. */
type Submission = {
  readonly shop: AppContext
  readonly order: OrderRecord
  readonly typed: FormValues
  readonly revision: number | undefined
}

/** The result of reading a form: the fields of the order change that it asks for, or validation errors. */
type Reading = { readonly fields: Omit<OrderChange, 'to' | 'by' | 'revision'> } | { readonly errors: Errors }

type OrderForm = {
  readonly read: (submission: Submission) => Reading
  /**
   * Applies the change, for a form that needs more than `orders.change`, such as a refund through a payment
   * gateway.
   */
  readonly send?: (submission: Submission, change: OrderChange, id: CommandId | undefined) => Promise<void>
}

const flag = z.stringbool().optional()
const integer = (min: number) => z.coerce.number().pipe(z.int().min(min)).optional()
const referenceField = z
  .string()
  .trim()
  .max(referenceLengthMax)
  .optional()
  .transform((text) => text || undefined)

/**
 * Defines a form with only buttons, checkboxes and hidden fields. Staff type nothing into it, so a schema is
 * enough, and it needs no error messages.
 */
function buttonForm(schema: z.ZodType<Extract<Reading, { fields: unknown }>['fields']>): OrderForm {
  return { read: ({ typed }) => ({ fields: omitUndefined(check(schema, typed, 'form')) }) }
}

const moneySchema = z.object({ amount: z.string().optional(), reference: referenceField })

function readTransfer({ shop, order, typed }: Submission, ownReference?: string): Reading {
  const form = check(moneySchema, typed, 'form')
  const reference = ownReference ?? form.reference
  const amount = form.amount === undefined ? undefined : readMoney(shop, order, form.amount, 1)
  if (typeof amount !== 'string' && reference !== undefined)
    return { fields: omitUndefined({ amount, reference }) }
  return {
    errors: {
      ...(typeof amount === 'string' && { amount }),
      ...(reference === undefined && { reference: t('Enter a reference.') }),
    },
  }
}

function readPayment(submission: Submission): Reading {
  const reading = readTransfer(submission)
  const receivedOn = submission.typed['receivedOn']?.trim()
  if (!receivedOn) return reading
  if (isReceivedOn(submission.shop, receivedOn))
    return 'errors' in reading ? reading : { fields: { ...reading.fields, receivedOn } }
  const message = t('Enter a day since 2000, and not after today.')
  return { errors: { ...('errors' in reading && reading.errors), receivedOn: message } }
}

const refundForm: OrderForm = {
  read(submission) {
    const { order, typed } = submission
    const isAutomatic = isGatewayRefund(order, typed) || typed['toCards'] === 'true'
    const reading = readTransfer(submission, isAutomatic ? toRefundReference(typed) : undefined)
    if ('errors' in reading) return reading
    if (typed['keepsClosedShares'] === 'true')
      return { fields: { ...reading.fields, keepsClosedShares: true } }
    if (typed['isStoreCredit'] !== 'true') return reading
    return { fields: { ...reading.fields, isStoreCredit: true } }
  },
  async send({ shop, order, typed }, change, id) {
    const isAtGateway = isGatewayRefund(order, typed)
    await shop.node.refunds.create(order.id, change, !isAtGateway, id)
    if (isAtGateway) await shop.node.refunds.awaitResponses(order.id)
  },
}

const shipmentSchema = z.object({
  /** The number of the shipment to correct. Without one, the form records a new shipment. */
  shipment: integer(1),
  carrier: z.string().default(''),
  tracking: z.string().default(''),
  url: z.string().default(''),
  ignoreHolds: flag,
  hasLeft: flag,
})

function readTracking(carrier: string, numbers: string, url: string) {
  try {
    return parseTracking(carrier, numbers, url)
  } catch (error) {
    return ignoreExpected(error)
  }
}

function readShipment({ order, typed, revision = Infinity }: Submission): Reading {
  const { shipment: number, carrier, tracking, url, ...flags } = check(shipmentSchema, typed, 'form')
  // Validate the quantities against the order as it was when the form was rendered (`revision`), not as it is
  // now. If staff submit the form twice, the first submission has already shipped those units. The second
  // must still yield the same change, so that it is recognized as a retry.
  const { lines, errors } = readShipmentLines(getOrderAtRevision(order, Math.max(1, revision)), typed)
  if (readTracking('', '', url) === null)
    return { errors: { ...errors, url: t('Enter a link that begins with https://.') } }
  const shipment = readTracking(carrier, tracking, url)
  if (shipment === null) {
    const values = { count: trackingNumbersMax }
    const message = t('Enter at most {count} numbers of up to 100 characters.', values)
    return { errors: { ...errors, tracking: message } }
  }
  if (hasErrors(errors)) return { errors }
  return { fields: omitUndefined({ ...flags, shipment, lines, shipmentNumber: number ?? null }) }
}

/** Reads the form of an awaited return. `restock` counts only for units that have arrived. */
function readReturn({ shop, order, typed }: Submission): Reading {
  const { entry, restock } = check(z.object({ entry: integer(0), restock: flag }), typed, 'form')
  const lines = order.lines.map((_, line) => ({
    line,
    quantity: check(integer(0), typed[`returned-${line}`], 'form') ?? 0,
  }))
  if (typed['status'] !== 'return-received') return { fields: { entry, lines } }
  const errors: Record<string, string> = {}
  const stock = readStock(shop, order, { typed, errors }, restock ? lines : [], `store-${entry}`)
  return hasErrors(errors) ? { errors } : { fields: { entry, lines, restock, ...stock } }
}

/**
 * The forms of the order page, keyed by their hidden field `status`, which names the change that each form
 * makes.
 */
const forms = {
  paid: { read: readPayment },
  'charged-back': { read: readTransfer },
  refunded: refundForm,
  'payment-voided': buttonForm(z.object({ reference: referenceField })),
  'refund-voided': buttonForm(z.object({ reference: referenceField, keepsCredit: flag, ignoreLimits: flag })),
  voided: buttonForm(z.object({ entry: integer(0), ignoreLimits: flag })),
  'written-off': buttonForm(z.object({})),
  shipped: { read: readShipment },
  'shipment-cancelled': buttonForm(
    z
      .object({ shipment: integer(1), onlyOvershipped: flag })
      .transform(({ shipment, onlyOvershipped }) => ({ shipmentNumber: shipment, onlyOvershipped })),
  ),
  cancelled: buttonForm(z.object({ restock: flag, voidsReturn: flag, ignoreLimits: flag })),
  'return-received': { read: readReturn },
  'return-waived': { read: readReturn },
  reopened: buttonForm(z.object({ ignoreLimits: flag })),
} satisfies Record<Exclude<OrderChange['to'], 'credited'>, OrderForm>

const commonSchema = z.object({
  status: z.enum(Object.keys(forms) as (keyof typeof forms)[]),
  revision: integer(0),
  key: keyField.default(''),
})

/**
 * Makes the order change that a submitted form asks for. Submitting the same form again changes nothing more.
 * Returns null on success, or else why the order was not changed.
 * @throws `forbidden`, `not-found`, and `invalid-request` for a form that no page has rendered
 */
export async function submitOrderForm(
  { shop, staff }: AdminVisit,
  id: OrderId,
  typed: FormValues,
): Promise<Failure | null> {
  const { status: to, key, ...common } = check(commonSchema, typed, 'form')
  requireChange(staff, to)
  const order = await loadOrder(shop, id)
  const revision = parseRevision(shop, common.revision)
  const submission = { shop, order, typed, revision }
  const form: OrderForm = forms[to]
  const reading = form.read(submission)
  if ('errors' in reading) return { status: 400, errors: reading.errors }
  const change = { to, by: staff.name, ...omitUndefined({ revision }), ...reading.fields }
  const command = key === '' ? undefined : computeCommandId('order', [key, id, to, reading.fields])
  try {
    await (form.send?.(submission, change, command) ?? shop.node.orders.change(id, change, command))
    return null
  } catch (error) {
    return describeFailure(shop, error, order)
  }
}
