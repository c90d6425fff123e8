import { z } from 'zod'
import { text } from '../../util/id-schemas.ts'
import type { LogIndex } from '../../util/ids.ts'
import type { BodiesOf, CommandRules } from '../../core/log/commands.ts'
import { succeeded, failed } from '../../core/log/outcome.ts'
import type { ApplyOutcome } from '../../core/log/outcome.ts'
import { settingLengthMax } from './setting.ts'
import type { SettingRows } from './settings-table.ts'

const bodies = {
  /** `revision` is the expected current revision. `json` is opaque, so voters with different schemas don't diverge. */
  'preference.set': z.object({
    name: text().regex(/^[a-z][a-z-]{0,39}$/),
    revision: z.int().min(0),
    json: text().max(settingLengthMax),
  }),
}

declare module '../../core/log/commands.ts' {
  interface Commands extends BodiesOf<typeof bodies> {}
}
declare module '../../core/log/outcome.ts' {
  interface CommandEffects {
    readonly settingChanged: true
  }
}

type SetCommand = z.infer<(typeof bodies)['preference.set']>

/**
 * Compare-and-set of one setting. Writing the current value succeeds, so retries are idempotent. The result is
 * `{revision}`.
 */
function applySet(
  { settings }: Pick<SettingRows, 'settings'>,
  { name, revision, json }: SetCommand,
  index: LogIndex,
): ApplyOutcome {
  const before = settings.get(name)
  if (before?.json === json) return succeeded({ revision: before.revision })
  const newest = before?.revision ?? 0
  if (newest !== revision)
    return failed('precondition-failed', 'somebody else has changed this since you read it', {
      revision: newest,
    })
  settings.put({ name, revision: index, json })
  return succeeded({ revision: index }, { settingChanged: true })
}

/** The log commands of the settings. */
export const settingCommands: CommandRules<keyof typeof bodies, SettingRows> = {
  'preference.set': {
    level: 7,
    body: bodies['preference.set'],
    apply: (rows, body, { index }) => applySet(rows, body, index),
  },
}
