import type { AppContext } from '#http/core/context.ts'
import type { Choice } from '#http/core/ui/forms/fields.ts'

/** Returns the id and the name of each of the shop's shipping classes. */
export function listShippingClassChoices({ node }: AppContext): Choice[] {
  return node.shippingClasses.all.classes.map(({ id, name }) => [id, name])
}
