import { randomUUID } from 'node:crypto'
import { duration } from '../../node/process/flag-values.ts'
import { UsageError } from '../../node/process/command-line.ts'
import { ClusterClient, clusterFlags } from '../client.ts'
import { tableText } from '../terminal.ts'
import { defineVerb } from '../verb.ts'
import type { Answer } from '../verb.ts'

type Key = {
  readonly name: string
  readonly role: string
  readonly by: string
  readonly ends: string | null
  readonly lastUsedOn: string | null
  /** Only of one that was made now. */
  readonly key?: string
}

const path = '/api/admin/keys'

async function list(client: ClusterClient): Promise<Answer> {
  // The token goes to no other program.
  await client.view()
  const { items } = await client.read<{ items: Key[] }>(path, { headers: client.adminHeaders() })
  const rows = items.map(({ name, role, by, lastUsedOn, ends }) => [
    name,
    role,
    by,
    lastUsedOn ?? 'never',
    ends ?? 'never',
  ])
  const text = tableText([['NAME', 'ROLE', 'MADE BY', 'LAST USED', 'ENDS'], ...rows])
  return { json: items, text: rows.length === 0 ? 'There are no keys.' : text }
}

export const verb = defineVerb({
  summary: 'makes or revokes the key of a person or program',
  details:
    'Prints nothing but the new key, which nobody can see again. The key of somebody who has one stays the same, with this role and end. Without NAME all keys are listed.',
  examples: ['souk key', 'souk key mailer --role orders > mailer.key', 'souk key mailer --revoke'],
  operands: ['[NAME]'],
  flags: {
    ...clusterFlags,
    role: { value: 'reader|orders|catalog|operator', help: 'what the key allows', optional: true },
    for: {
      value: 'TIME',
      help: 'the key ends after this time, such as 30d',
      schema: duration,
      optional: true,
    },
    revoke: { help: 'within a second no node takes the key any more', typed: true },
  },
  async run({ flags, operands: [name] }) {
    if (name === undefined && (flags.revoke || flags.role !== null || flags.for !== null))
      throw new UsageError('NAME is missing: --role, --for and --revoke change one key')
    const client = ClusterClient.of(flags)
    if (name === undefined) return await list(client)
    const address = `${path}/${encodeURIComponent(name)}`
    if (flags.revoke) {
      await client.change(address, { method: 'DELETE' })
      return { json: { revoked: name }, text: `The key of ${name} counts no more.` }
    }
    if (flags.role === null) throw new UsageError('--role is missing: reader, orders, catalog or operator')
    const ends = flags.for === null ? null : new Date(Date.now() + flags.for).toISOString()
    const answer = await client.change(address, {
      method: 'PUT',
      headers: { 'content-type': 'application/json', 'idempotency-key': randomUUID() },
      body: JSON.stringify({ role: flags.role, ends }),
    })
    const made = (await answer.json()) as Key
    return { json: made, text: made.key ?? `${name} keeps the key, which now has the role ${made.role}.` }
  },
})
