import { html } from 'hono/html'
import type { Staff } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { textLink, itemList } from '#http/core/ui/components.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'

/**
 * Renders a warning that lists the API keys and invitations that would be revoked along with this key or
 * owner. It renders nothing if there are none.
 */
export function dependentsNotice({ apiKeys }: AppContext, grantor: Pick<Staff, 'kind' | 'id'>): Html | '' {
  const { keys, invited } = apiKeys.findDependents(grantor)
  if (keys.length + invited.length === 0) return ''
  const items = [
    ...keys.map(({ name }) =>
      textLink(`/admin/keys/${encodeURIComponent(name)}`, t('API key for {name}', { name })),
    ),
    ...invited.map(({ name }) => t('Invitation for {name}', { name })),
  ]
  const text = t(
    'If you end or reset this access, or lower its role, the following ends too. To keep a key, open it and take it over first.',
  )
  return html`<div class="notice warning">
    <p>${text}</p>
    ${itemList(items)}
  </div>`
}
