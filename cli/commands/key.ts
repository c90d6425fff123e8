import { randomUUID } from 'node:crypto'
import { duration } from '../../node/process/flag-values.ts'
import { UsageError } from '../../node/process/command-line.ts'
import { ClusterClient, clusterFlags } from '../client.ts'
import { formatTable } from '../terminal.ts'
import { defineCommand } from '../command.ts'
import type { CommandResult } from '../command.ts'

type ApiKey = {
  readonly name: string
  readonly role: string
  readonly by: string
  readonly ends: string | null
  readonly lastUsedOn: string | null
  /** The secret. Present only in the response that creates the key. */
  readonly key?: string
}

const path = '/api/admin/keys'

async function listKeys(client: ClusterClient): Promise<CommandResult> {
  // Checks that the server is a Souk node before sending it the token.
  await client.fetchStatus()
  const { items } = await client.getJson<{ items: ApiKey[] }>(path, { headers: client.adminHeaders() })
  const rows = items.map(({ name, role, by, lastUsedOn, ends }) => [
    name,
    role,
    by,
    lastUsedOn ?? 'never',
    ends ?? 'never',
  ])
  const text = formatTable([['NAME', 'ROLE', 'MADE BY', 'LAST USED', 'ENDS'], ...rows])
  return { json: items, text: rows.length === 0 ? 'There are no keys.' : text }
}

/** `souk key`: lists, creates, updates or revokes API keys. */
export const command = defineCommand({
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
    const client = ClusterClient.fromFlags(flags)
    if (name === undefined) return await listKeys(client)
    const keyPath = `${path}/${encodeURIComponent(name)}`
    if (flags.revoke) {
      await client.write(keyPath, { method: 'DELETE' })
      return { json: { revoked: name }, text: `The key of ${name} counts no more.` }
    }
    if (flags.role === null) throw new UsageError('--role is missing: reader, orders, catalog or operator')
    const ends = flags.for === null ? null : new Date(Date.now() + flags.for).toISOString()
    const response = await client.write(keyPath, {
      method: 'PUT',
      headers: { 'content-type': 'application/json', 'idempotency-key': randomUUID() },
      body: JSON.stringify({ role: flags.role, ends }),
    })
    const saved = (await response.json()) as ApiKey
    return { json: saved, text: saved.key ?? `${name} keeps the key, which now has the role ${saved.role}.` }
  },
})
