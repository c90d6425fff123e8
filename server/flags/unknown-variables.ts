import { withValues } from '#util/message.ts'
import type { Trouble } from '#util/troubles.ts'

/** The most names that the trouble lists. Ten names of 80 characters fit into a value of a peer's message. */
const namesMax = 10

/**
 * Returns the start of a variable's name, up to 80 characters that can be part of a name. A mistyped line such
 * as `SOUK_KEY: c2VjcmV0==` puts its secret into the name, and the status needs no login.
 */
function toShownName(name: string): string {
  const start = /^[\w-]{0,80}/.exec(name)![0]
  return start === name ? name : `${start}…`
}

/** Returns the trouble of a node that has `SOUK_*` variables with these names, or none without a name. */
export function describeUnknownVariables(node: string, names: readonly string[]): Trouble[] {
  if (names.length === 0) return []
  const shown = names.toSorted().slice(0, namesMax).map(toShownName)
  if (names.length > namesMax) shown.push('…')
  return [
    {
      kind: 'unknown-variable',
      nodes: [node],
      sentence: withValues('{node} ignores settings that this release does not know: {names}.', {
        node,
        names: shown.join(', '),
      }),
      remedy: 'Correct or delete these environment variables, and restart the node.',
    },
  ]
}
