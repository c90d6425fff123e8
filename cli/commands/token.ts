import { ClusterClient, clusterFlags } from '#cli/client.ts'
import { defineCommand } from '#cli/command.ts'
import { CliError } from '#cli/errors.ts'
import { createJoinToken, joinTokensPath } from '#cli/join-tokens.ts'
import { formatTable } from '#cli/terminal.ts'
import type { JoinTokenResponse } from '#http/ops/cluster/api/schemas.ts'
import { UsageError } from '#server/flags/command-line.ts'
import { duration } from '#server/flags/flag-values.ts'

/** `souk token`: creates, lists or revokes join tokens. */
export const command = defineCommand({
  summary: 'create, list or revoke join tokens',
  details:
    'Until a join token expires, any number of hosts can use it to join and get the shop’s secrets. ' +
    'Its ID is the part before the first dot.',
  examples: [
    'sudo souk token create --for 1d',
    'sudo souk token list',
    'sudo souk token revoke 5f0c81d2a7e4',
  ],
  operands: ['create|list|revoke', '[ID]'],
  flags: {
    ...clusterFlags,
    for: {
      value: 'TIME',
      help: 'expire a new token after TIME, at most 30d',
      schema: duration,
      fallback: '1h',
    },
    'secret-file': { value: 'FILE', help: 'cluster secret', fallback: '/etc/souk/cluster-secret' },
  },
  async run({ flags, operands: [action, given] }) {
    if ((action === 'revoke') !== (given !== undefined))
      throw new UsageError('revoke needs an ID, and the others take none')
    const client = ClusterClient.fromFlags(flags)
    if (action === 'create') {
      const created = await createJoinToken(client, flags.secretFile, flags.for)
      return { json: created, text: `sudo souk join ${created.token}` }
    }
    // Checks that the server is a Souk node before sending it the token.
    await client.fetchStatus()
    const { items } = await client.getAdmin<{ items: JoinTokenResponse[] }>(joinTokensPath)
    if (given === undefined) {
      const rows = items.map(({ id, expiresAt, usedBy }) => [id, expiresAt, usedBy.join(', ')])
      return {
        json: items,
        text:
          rows.length === 0
            ? 'No join token is valid.'
            : formatTable([['ID', 'EXPIRES', 'USED BY'], ...rows]),
      }
    }
    // Look the ID up first, so that a mistyped ID is an error and is not reported as revoked.
    const id = items.find((item) => item.id === given.split('.')[0])?.id
    if (id === undefined) throw new CliError('no valid join token has this ID; see `souk token list`')
    await client.write(`${joinTokensPath}/${id}`, { method: 'DELETE' })
    return {
      json: { revoked: id },
      text: `Revoked the join token ${id}. Hosts that have used it keep the secrets.`,
    }
  },
})
