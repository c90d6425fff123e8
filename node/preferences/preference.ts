/** The merchant's shop-wide settings, as named documents. The room that uses one gives its schema. */
import type { z } from 'zod'

export type Preference<Value> = {
  /** Lower case with dashes; it never changes. */
  readonly name: string
  readonly schema: z.ZodType<Value>
  /** Until somebody sets it, and where a stored one can't be read. */
  readonly initial: Value
}

/** `revision` grows with each change; 0: nobody has set it. */
export type Preferred<Value> = { readonly value: Value; readonly revision: number }

/** As JSON, in characters: a logo and some hundred texts. */
export const preferenceLengthMax = 400_000

export interface Preferences {
  /** This node's copy, which follows within a second. The same object until it changes. */
  read<Value>(preference: Preference<Value>): Preferred<Value>
  /**
   * Resolves with the new revision once this node has it too. Faults `precondition-failed` when `revision` is not the newest one,
   * `too-large`, `no-primary`, `outcome-unknown`, and `conflict` while a member runs an earlier release.
   */
  write<Value>(preference: Preference<Value>, value: Value, revision: number): Promise<number>
  /**
   * Makes the next document of the newest one, whoever else changes it meanwhile: `change` is called again then. Resolves like
   * `write`, with the document. Also asks the log when nothing is to change, so that an old copy at this node misleads nobody.
   */
  update<Value>(preference: Preference<Value>, change: (newest: Value) => Value): Promise<Value>
  /** Calls the listener after each change at this node. */
  onChange(listener: () => void): void
}
