import type { CartEdit } from '#crdt/types.ts'
import type { VariantId } from '#util/ids.ts'

/** One random action of the simulation. */
export type Step = {
  kind: (typeof stepKinds)[number]
  replica: number
  other: number
  variant: number
  quantity: number
  pick: number
}
/** The kinds of step. Repetition raises a kind's probability. */
// prettier-ignore
export const stepKinds = [
  'add', 'add', 'add', 'keyed-add', 'keyed-add', 'set', 'keyed-set', 'remove', 'keyed-remove', 'clear',
  'retry', 'retry', 'retry', 'misuse', 'deliver', 'deliver', 'deliver', 'deliver', 'sync', 'sync', 'push',
  'checkout', 'checkout', 'submit', 'submit', 'learn', 'mark-sold', 'restart', 'reopen', 'reopen', 'backup',
  'restore', 'compact', 'compact', 'merge-guest',
] as const

/** Returns the variant that a step edits. */
export function toVariant(step: Step): VariantId {
  return `variant-${step.variant}` as VariantId
}

/** Returns the edit of an `add`, `set`, `remove` or `clear` step, keyed or not. */
export function toEdit(step: Step): CartEdit {
  const kind = step.kind.replace('keyed-', '')
  const variant = toVariant(step)
  const metadata = [undefined, undefined, { engraving: 'A' }, { engraving: 'B', font: 'serif' }][
    step.pick % 4
  ]
  const line = metadata === undefined ? { variant } : { variant, metadata }
  if (kind === 'add') return { kind, ...line, quantity: 1 + (step.quantity % 9) }
  if (kind === 'set') return { kind, ...line, quantity: step.quantity % 10 }
  return kind === 'remove' ? { kind, ...line } : { kind: 'clear' }
}
