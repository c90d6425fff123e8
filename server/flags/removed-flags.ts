/**
 * The flags that an earlier release had. They stay in a node's flag table, but accept only the empty value.
 * So a value is refused wherever flags are parsed, and `souk configure --FLAG=` still removes the setting,
 * also from hosts that run the earlier release.
 */

import { z } from 'zod'
import { environmentName, parseCommandLine, type FlagTable } from './command-line.ts'

/** Defines a flag that refuses every value. `advice` names the replacement, in whole sentences. */
function defineRemovedFlag(name: string, advice: string) {
  const message =
    `this flag was removed. ${advice} Then leave out the flag and ${environmentName(name)}. If the setting ` +
    `comes from a host or a recovery file, add --${name}= to \`sudo souk configure\`, \`join\` or \`init\`.`
  return { value: 'TEXT', help: advice, schema: z.never(message), optional: true, isRemoved: true } as const
}

/** The removed flags of a node. Help, shell completion and the reference leave them out. */
export const removedFlags = {
  'payment-url': defineRemovedFlag(
    'payment-url',
    'First connect Stripe, PayPal or another gateway, or enable bank transfer: a shop without any payment ' +
      'method takes orders without payment.',
  ),
  theme: defineRemovedFlag(
    'theme',
    'The shop keeps the look that the directory gave it. Keep the files, because you apply later changes by ' +
      'importing them as a ZIP file, in the admin under Online store > Theme.',
  ),
} as const satisfies FlagTable

/**
 * Checks the variables with which a node will start later, so that the caller can stop before it changes
 * anything.
 * @throws UsageError if a variable sets a removed flag.
 */
export function refuseRemovedFlags(variables: NodeJS.ProcessEnv): void {
  parseCommandLine({ flags: removedFlags, operands: [] }, [], variables)
}
