import { setImmediate } from 'node:timers/promises'
import type { ProductChange } from '../../../../../node/shop/catalog/product.ts'
import { isImageCopy } from '../../../../../node/shop/remote-images/status.ts'
import { isSoukError } from '../../../../../node/util/errors.ts'
import type { Handle } from '../../../../../node/util/ids.ts'
import type { AppContext } from '../../../../core/context.ts'
import type { AdminVisit } from '../../../../core/routes/admin-page.ts'
import { computeCommandId } from '../../../../core/routes/input.ts'
import type { FormValues } from '../../../../core/ui/forms/fields.ts'
import { commitProductChange } from '../../actions.ts'

/** Image copies change a product only every few seconds, so one retry is nearly always enough. */
const retriesMax = 3
/** The most history entries that are searched for the version of a form. */
const entriesMax = 200

/** Returns the product's last version that differs from `version` only by copied images. That may be `version` itself. */
async function skipImageCopies(shop: AppContext, handle: Handle, version: number): Promise<number> {
  const { items } = await shop.node.catalog.history({ handle, limit: entriesMax })
  // Without the entry of `version`, the history may lack later edits too.
  if (!items.some((entry) => entry.version === version)) return version
  const newer = items.filter((entry) => entry.version > version)
  return newer[newer.findLastIndex((entry) => !isImageCopy(entry)) + 1]?.version ?? version
}

/**
 * Commits a form's change. The command id derives from the form and its idempotency key, so a resubmission applies once.
 * Images that were copied while the form was open are no conflict, because the catalog replaces their URLs in every change.
 */
export async function save(
  { shop, staff }: AdminVisit,
  form: FormValues,
  change: ProductChange,
): Promise<void> {
  const { op, handle } = change
  for (let { ifMatch } = change, retries = 0; ; retries += 1) {
    const id = computeCommandId('office', [op, handle, form, ...(retries === 0 ? [] : [ifMatch])])
    // Validation, the commit and the page that follows a failure each get their own turn of the event loop.
    await setImmediate()
    try {
      await commitProductChange(shop, { ...change, ifMatch }, staff.name, id).finally(setImmediate)
      return
    } catch (error) {
      const isConflict = isSoukError(error) && error.code === 'precondition-failed'
      if (!isConflict || typeof ifMatch !== 'number' || retries === retriesMax) throw error
      const version = await skipImageCopies(shop, handle, ifMatch)
      if (version === ifMatch) throw error
      ifMatch = version
    }
  }
}
