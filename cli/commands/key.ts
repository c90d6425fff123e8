import { randomUUID } from 'node:crypto'
import { ClusterClient, clusterFlags, timeFlag } from '#cli/client.ts'
import { defineCommand, type CommandResult } from '#cli/command.ts'
import { CliError } from '#cli/errors.ts'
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

const toKeyPath = (name: string): string => `${path}/${encodeURIComponent(name)}`

async function fetchKeys(client: ClusterClient): Promise<ApiKey[]> {
  // Checks that the server is a Souk node before sending it the token.
  await client.fetchStatus()
  return (await client.getAdmin<{ items: ApiKey[] }>(path)).items
}

async function revokeKey(client: ClusterClient, typed: string): Promise<CommandResult> {
  // Look the name up first, because the API's DELETE is idempotent, and also succeeds for a mistyped name.
  const names = (await fetchKeys(client)).map(({ name }) => name)
  const name = typed.normalize('NFC').trim()
  if (!names.includes(name)) {
    const known = names.length === 0 ? 'the shop has none' : `the keys are: ${names.join(', ')}`
    throw new CliError(`there is no API key named ${typed}, so nothing was revoked; ${known}`)
  }
  await client.write(toKeyPath(name), { method: 'DELETE' })
  return { json: { revoked: name }, text: `Revoked the API key ${name}.` }
}

async function listKeys(client: ClusterClient): Promise<CommandResult> {
  const items = await fetchKeys(client)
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
    if (flags.revoke && (flags.role !== null || flags.for !== null))
      throw new UsageError('--revoke ends the key at once; leave out --role and --for')
    const client = ClusterClient.fromFlags(flags)
    if (name === undefined) return await listKeys(client)
    if (flags.revoke) return await revokeKey(client, name)
    if (flags.role === null) throw new UsageError(`--role is missing: ${roleNames}`)
    const ends = flags.for === null ? null : new Date(Date.now() + flags.for).toISOString()
    const headers = { 'idempotency-key': randomUUID() }
    const saved = await client.writeJson<ApiKey>('PUT', toKeyPath(name), { role: flags.role, ends }, headers)
    return { json: saved, text: saved.key ?? `The API key ${name} now has the role ${saved.role}.` }
  },
})
