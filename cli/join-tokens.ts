import { readFileSync } from 'node:fs'
import type { JoinTokenResponse } from '#http/ops/cluster/api/schemas.ts'
import { formatJoinToken } from '#server/hosts/enrollment.ts'
import { Keyring } from '#server/secrets/keyring.ts'
import type { ClusterClient } from './client.ts'

/** The API path of the join tokens. */
export const joinTokensPath = '/api/admin/cluster/join-tokens'
/**
 * How many member addresses a join token contains. With several, the token still works while one member is
 * down.
 */
const addressesMax = 3

/**
 * Registers a join token, and derives its secret from the cluster secret.
 * @throws CliError
 */
export async function createJoinToken(
  client: ClusterClient,
  secretFile: string,
  ttlMs: number,
): Promise<JoinTokenResponse & { readonly token: string }> {
  const { members } = await client.fetchStatus()
  const keyring = new Keyring(readFileSync(secretFile, 'utf8'))
  const addresses = members.flatMap(({ alive, p2p }) => (alive ? [p2p] : [])).slice(0, addressesMax)
  const record = await client.writeJson<JoinTokenResponse>('POST', joinTokensPath, {
    ttlSeconds: Math.ceil(ttlMs / 1_000),
  })
  return { ...record, token: formatJoinToken({ ...record, addresses }, keyring) }
}
