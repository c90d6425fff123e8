import type { AppContext } from '../../core/context.ts'
import { invalidField } from '../../core/routes/input.ts'
import { legalSetting, type Legal } from './legal.ts'

/** Replaces the legal settings. @throws `invalid-request` for an unknown page, and what `SettingsService.write` throws */
export async function saveLegal(
  { node, branding }: AppContext,
  legal: Legal,
  revision: number,
): Promise<void> {
  for (const [kind, chosen] of Object.entries(legal.pages))
    if (!branding.pages.some(({ name }) => name === chosen))
      throw invalidField(`pages.${kind}`, 'there is no such page')
  await node.settings.write(legalSetting, legal, revision)
}
