/**
 * The checklist step that asks the owner to store the recovery file somewhere other than the shop's hosts.
 * The file is needed to restore a backup.
 */

import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Setting } from '#node/shop/settings/setting.ts'
import { invalidField } from '#util/field-errors.ts'

/**
 * How many confirmed codes are remembered. Several are needed, because hosts have different recovery files
 * while a configuration change is rolled out.
 */
const codesMax = 3

/** The codes of the recovery files that an owner has stored, oldest first. */
export const recoveryCodesSetting: Setting<string[]> = {
  name: 'recovery-codes',
  secretFields: 'all',
  schema: z.array(z.string()),
  initial: [],
}

/**
 * Returns the instruction to store this host's recovery file in a safe place, or null if an owner has
 * confirmed doing so.
 */
export function checkRecoveryFile({ node, readRecoveryCode }: AppContext): string | null {
  const stored = node.settings.read(recoveryCodesSetting).value
  if (stored.includes(readRecoveryCode() ?? '')) return null
  return stored.length === 0
    ? t(
        'Without it, no backup can be restored. Copy /etc/souk/recovery-file from a server to a safe place, such as a password manager, and enter the code in its last line.',
      )
    : t(
        'A secret or the place of the backups has changed. Copy /etc/souk/recovery-file again, and enter the code in its last line.',
      )
}

/**
 * Records that the owner has stored the recovery file, which they prove by typing the code in its last line.
 * @throws `invalid-request` for a wrong code, or the errors of writing a setting
 */
export async function confirmRecoveryFile(
  { node, readRecoveryCode }: AppContext,
  typed: string,
): Promise<void> {
  const code = readRecoveryCode()
  const normalize = (text: string): string => text.toLowerCase().replace(/^.*:/, '').replaceAll(/\W/g, '')
  if (code === null || normalize(typed) !== normalize(code))
    throw invalidField('code', t('this is not the code of the current recovery file'))
  await node.settings.update(recoveryCodesSetting, (codes) => [...new Set([...codes, code])].slice(-codesMax))
}
