/**
 * Makes a confirmed import do what its preview showed. The preview writes a plan: its changes, each with the
 * product version and the quantities that it saw as preconditions. The confirmation commits that plan, and
 * names whatever fails a precondition.
 */

import type { AppContext } from '#http/core/context.ts'
import { skipImageCopies } from '#http/shop/catalog/actions.ts'
import type { ProductOutcome } from '#node/shop/catalog/product.ts'
import { describeVariant } from '#node/shop/catalog/variant.ts'
import { withValues } from '#util/message.ts'
import { retryBatch, type ImportTally, type LineChange, type Review } from './batches.ts'
import type { Spool } from './spool.ts'
import type { Seen } from './stock.ts'

/** How often a product is sent again because its remote images were copied meanwhile. */
const retriesMax = 3

function addPreconditions(item: LineChange, { product, levels }: Seen): LineChange {
  const change = { ...item.change, ifMatch: product?.catalogVersion ?? ('none' as const) }
  // `ifMatch` applies to the product that has `previousHandle`, so omit that handle if no product has it.
  if (change.previousHandle !== product?.handle) delete change.previousHandle
  // Omit the overselling that the preview showed as unchanged, so that it can't undo a later edit.
  const stock = item.stock?.map((one, at) =>
    typeof one === 'object' && one !== null && one.allowsOversell === levels[at]?.allowsOversell
      ? { quantity: one.quantity, round: one.round }
      : one,
  )
  const expected = stock?.map((one, at) => {
    const keepsQuantity = one === null || (typeof one === 'object' && one.quantity === undefined)
    // A quantity from which open orders were taken off has the precondition of that earlier read.
    const earlier = item.expectedQuantities?.[at]
    if (earlier !== undefined && earlier !== '*') return earlier
    return keepsQuantity || levels[at] === undefined ? '*' : (levels[at]?.quantity ?? null)
  })
  return {
    ...item,
    change,
    stock,
    ...(expected?.some((one) => one !== '*') && { expectedQuantities: expected }),
  }
}

/** Returns the review that writes the batches of a preview to `plan`. */
export function recordPlan(plan: Spool): Review {
  return async (batch, result) => {
    for (const [at, item] of batch.entries())
      await plan.appendLine(JSON.stringify(addPreconditions(item, result.seen![at]!)))
    return result
  }
}

/** Returns the item for the product's newest version if only image copies have changed it, or else null. */
async function toRetry(shop: AppContext, item: LineChange): Promise<LineChange | null> {
  const { change } = item
  const { ifMatch: seen } = change
  if (typeof seen !== 'number') return null
  const ifMatch = await retryBatch(false, () => skipImageCopies(shop, change, seen))
  return ifMatch === seen ? null : { ...item, change: { ...change, ifMatch } }
}

/**
 * Reports the variants whose stock was skipped, and returns the outcome with a reason that names the product.
 */
function nameSkipped(
  { node }: AppContext,
  { change, line, stockLines }: LineChange,
  outcome: ProductOutcome,
  tally: ImportTally,
) {
  for (const at of outcome.stockSkipped ?? []) {
    const patch = change.fields.variants?.[at] ?? {}
    const label = patch.id && node.catalog.variantLabel(patch.id)
    const name = label ? (label.sku ?? label.title) : describeVariant(patch)
    const reason = withValues('the stock of {name} has changed since the preview', { name })
    tally.reject({ line: stockLines?.[at] ?? line, reason })
  }
  if (outcome.code !== 'precondition-failed') return outcome
  const reason = withValues('the product {handle} has changed since the preview', { handle: change.handle })
  return { ...outcome, reason }
}

/**
 * Returns the review for the batches of a plan. The job that copies remote images changes products without
 * anybody having edited them, as it does for a while after each import. Those products are sent again.
 */
export function reviewPlan(shop: AppContext, tally: ImportTally): Review {
  return async (batch, result, send) => {
    const outcomes = [...result.outcomes]
    let { version } = result
    let sent = [...batch.entries()]
    for (let retries = 0; retries < retriesMax; retries += 1) {
      const failed = sent.filter(([at]) => outcomes[at]?.code === 'precondition-failed')
      sent = []
      for (const [at, item] of failed) {
        const retry = await toRetry(shop, item)
        if (retry !== null) sent.push([at, retry])
      }
      if (sent.length === 0) break
      const items = sent.map(([, item]) => item)
      const again = await send(items, false)
      for (const [index, [at]] of sent.entries()) outcomes[at] = again.outcomes[index]!
      version = again.version
    }
    return {
      ...result,
      version,
      outcomes: batch.map((item, at) => nameSkipped(shop, item, outcomes[at]!, tally)),
    }
  }
}
