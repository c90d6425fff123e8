import { randomUUID } from 'node:crypto'
import { ClusterClient, clusterFlags, timeFlag } from '#cli/client.ts'
import { defineCommand, type CommandResult } from '#cli/command.ts'
import { formatTable } from '#cli/terminal.ts'
import { UsageError } from '#server/flags/command-line.ts'

type ApiKey = {
  readonly name: string
  readonly role: string
  readonly by: string
  readonly ends: string | null
  readonly lastUsedOn: string | null
  /** The API key's secret. Present only in the response that creates the key. */
  readonly key?: string
}

const roleNames = 'reader, orders, catalog, packer, accountant, manager or operator'
const path = '/api/admin/keys'

async function listKeys(client: ClusterClient): Promise<CommandResult> {
  // Checks that the server is a Souk node before sending it the token.
  await client.fetchStatus()
  const { items } = await client.getAdmin<{ items: ApiKey[] }>(path)
  const rows = items.map(({ name, role, by, lastUsedOn, ends }) => [
    name,
    role,
    by,
    lastUsedOn ?? 'never',
    ends ?? 'never',
  ])
  const text = formatTable([['NAME', 'ROLE', 'CREATED BY', 'LAST USED', 'EXPIRES'], ...rows])
  return { json: items, text: rows.length === 0 ? 'There are no API keys.' : text }
}

/** `souk key`: lists, creates, updates or revokes API keys. */
export const command = defineCommand({
  summary: 'list, create or revoke API keys',
  details:
    'Prints only the new key, which can’t be retrieved later. ' +
    'An existing key keeps its secret and gets the new role and expiry. Without NAME, lists all keys.',
  examples: ['souk key', 'souk key books --role orders > books.key', 'souk key books --revoke'],
  operands: ['[NAME]'],
  flags: {
    ...clusterFlags,
    role: { value: 'ROLE', help: `the key’s role: ${roleNames}` },
    for: timeFlag('expire the key after TIME, such as 30d'),
    revoke: { help: 'revoke the key; takes effect on all nodes within a second', typed: true },
  },
  async run({ flags, operands: [name] }) {
    if (name === undefined && (flags.revoke || flags.role !== null || flags.for !== null))
      throw new UsageError('NAME is missing: --role, --for and --revoke change one key')
    const client = ClusterClient.fromFlags(flags)
    if (name === undefined) return await listKeys(client)
    const keyPath = `${path}/${encodeURIComponent(name)}`
    if (flags.revoke) {
      await client.write(keyPath, { method: 'DELETE' })
      return { json: { revoked: name }, text: `Revoked the API key ${name}.` }
    }
    if (flags.role === null) throw new UsageError(`--role is missing: ${roleNames}`)
    const ends = flags.for === null ? null : new Date(Date.now() + flags.for).toISOString()
    const headers = { 'idempotency-key': randomUUID() }
    const saved = await client.writeJson<ApiKey>('PUT', keyPath, { role: flags.role, ends }, headers)
    return { json: saved, text: saved.key ?? `The API key ${name} now has the role ${saved.role}.` }
  },
})
