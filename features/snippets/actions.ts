import { sumBy } from 'es-toolkit/math'
import { requireRole } from '#http/core/auth/auth.ts'
import { rolesByPermission, type Staff } from '#http/core/auth/roles.ts'
import type { AppContext, SharedContext } from '#http/core/context.ts'
import { check } from '#http/core/routes/input.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { requireValid } from '#util/field-errors.ts'
import { createPolicy, policyLengthMax } from './policy.ts'
import { type Snippet, snippetsSchema, type Snippets, snippetRecords } from './schemas.ts'

/**
 * The length limit of the HTML of all snippets, in characters. Every visitor downloads it with every page.
 */
const totalLengthMax = 50_000

/**
 * Returns the enabled snippets. In a copy of a shop (a cluster restored for testing), it returns none,
 * because snippets would send data to the live shop's analytics and other services.
 */
export function listEnabled({ node }: SharedContext): Snippet[] {
  if (node.isCopy()) return []
  return node.records.list(snippetRecords).filter(({ isEnabled }) => isEnabled)
}

/** Returns all snippets, with the revision of their list. */
export function readSnippets({ node: { records } }: SharedContext): { value: Snippets; revision: number } {
  return {
    value: { snippets: [...records.list(snippetRecords)] },
    revision: records.revision(snippetRecords),
  }
}

/**
 * Validates snippets, including the rules between them.
 * @throws `invalid-request`
 */
export function checkSnippets(value: unknown, source: string): Snippets {
  const { snippets } = check(snippetsSchema, value, source)
  const errors = snippets.flatMap(({ name }, index) =>
    snippets.findIndex((other) => other.name === name) === index
      ? []
      : { path: `snippets.${index}.name`, message: t('Another snippet has this name.') },
  )
  const refuse = (message: string) => errors.push({ path: 'snippets', message })
  const enabled = snippets.filter(({ isEnabled }) => isEnabled)
  if (sumBy(snippets, ({ html }) => html.length) > totalLengthMax)
    refuse(t('All snippets together can have at most {max, number} characters.', { max: totalLengthMax }))
  else if (createPolicy(enabled, "'none'").length > policyLengthMax)
    refuse(t('The enabled snippets have too many origins and inline scripts. Remove some.'))
  requireValid(errors)
  return { snippets }
}

/**
 * Replaces all snippets, and returns their new revision. `revision` is the expected current revision, or null
 * to overwrite unconditionally.
 * @throws `forbidden` unless `staff` is an owner, `invalid-request`, or the errors of `RecordService.write`
 */
export async function writeSnippets(
  { shop, staff }: { readonly shop: AppContext; readonly staff: Staff },
  value: Snippets,
  revision: number | null,
): Promise<number> {
  requireRole(staff, rolesByPermission.system)
  const { snippets } = checkSnippets(value, 'body')
  return (await shop.node.records.write((batch) => batch.replaceAll(snippetRecords, snippets, revision)))
    .revision
}
