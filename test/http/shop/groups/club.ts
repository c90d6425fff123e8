/** A shop with the group Club, for tests through HTTP. */

import { verifyEmail } from '#node/shop/accounts/commands.ts'
import { putCode } from '#test/fixtures/checkout.ts'
import { fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import type { UserId } from '#util/ids.ts'

/** The credentials of a member. */
export const ada = { email: 'ada@example.org', password: 'correct horse battery' }

/** Adds the group Club with 15%, and Ada as its member. Returns the token of her verified account. */
export async function addClub(app: TestNode): Promise<string> {
  const { node, host } = app
  await node.groups.put({ id: 'club', name: 'Club' })
  await node.groups.addMembers('club', [ada.email])
  await putCode(node, 'CLUB', {
    isAutomatic: true,
    group: 'club',
    title: 'Members only',
    value: { type: 'percent', percent: '15' },
  })
  const { json } = await fetchFrom(app, '/api/accounts', { json: ada })
  await host.parts.log.submit(
    verifyEmail,
    { user: String(json['user']!['id']) as UserId, since: 0 },
    { waitLocal: true },
  )
  return String(json['token'])
}
