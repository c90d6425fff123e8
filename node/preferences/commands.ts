import { z } from 'zod'
import { text } from '../kit/id-schemas.ts'
import type { LogIndex } from '../kit/ids.ts'
import type { BodiesOf, CommandRules } from '../log/commands.ts'
import { done, refused } from '../log/outcome.ts'
import type { ApplyOutcome } from '../log/outcome.ts'
import { preferenceLengthMax } from './preference.ts'
import type { PreferenceRows } from './preferences-table.ts'

const bodies = {
  /** `revision`: the one that the merchant saw. The document stays a text, so programs with other schemas decide alike. */
  'preference.set': z.object({
    name: text().regex(/^[a-z][a-z-]{0,39}$/),
    revision: z.int().min(0),
    json: text().max(preferenceLengthMax),
  }),
}

declare module '../log/commands.ts' {
  interface Commands extends BodiesOf<typeof bodies> {}
}
declare module '../log/outcome.ts' {
  interface CommandFacts {
    readonly preferenceChanged: true
  }
}

type PreferenceSet = z.infer<(typeof bodies)['preference.set']>

/** Setting the same value changes nothing, so a form that is sent again does not conflict with itself. Value: `{revision}`. */
function applyPreferenceSet(
  { preferences }: Pick<PreferenceRows, 'preferences'>,
  { name, revision, json }: PreferenceSet,
  index: LogIndex,
): ApplyOutcome {
  const before = preferences.get(name)
  if (before?.json === json) return done({ revision: before.revision })
  const newest = before?.revision ?? 0
  if (newest !== revision)
    return refused('precondition-failed', 'somebody else has changed this since you read it', {
      revision: newest,
    })
  preferences.put({ name, revision: index, json })
  return done({ revision: index }, { preferenceChanged: true })
}

export const preferenceCommands: CommandRules<keyof typeof bodies, PreferenceRows> = {
  'preference.set': {
    level: 7,
    body: bodies['preference.set'],
    decide: (rows, body, { index }) => applyPreferenceSet(rows, body, index),
  },
}
