import { ClusterClient, clusterFlags } from '#cli/client.ts'
import { defineCommand } from '#cli/command.ts'
import { CliError } from '#cli/errors.ts'
import { waitWithProgress } from '#cli/wait.ts'
import type { CertificateStatus } from '#node/ops/certificates/certificates.ts'
import { UsageError } from '#server/flags/command-line.ts'

/**
 * How long to wait for the new certificates. Ordering one certificate takes seconds, and a node orders one at
 * a time.
 */
const timeoutMs = 180_000

/** `souk certificate replace`: orders new certificates before they are due. */
export const command = defineCommand({
  summary: 'replace the shop’s certificates before they are due',
  details:
    'Use it if a private key may have leaked, or the certificate authority ' +
    'has revoked a certificate. Each name\n' +
    'gets a new key, and the cluster a new ACME account. The old certificates are served until then.',
  examples: ['souk certificate replace'],
  operands: ['replace'],
  flags: clusterFlags,
  async run({ flags, operands: [action] }) {
    if (action !== 'replace') throw new UsageError(`unknown action ${action}; the only action is replace`)
    const client = ClusterClient.fromFlags(flags)
    const { requestedAt } = await client.writeJson<{ requestedAt: string }>(
      'POST',
      '/api/admin/cluster/certificate-replacement',
    )
    let replaced: CertificateStatus[] = []
    const blocker = await waitWithProgress(async () => {
      const view = await client.tryFetchStatus()
      if (!view?.certificate) return 'the node does not respond'
      replaced = [view.certificate, ...view.aliases]
      const waiting = replaced.find(({ renewsAt }) => (renewsAt ?? '') <= requestedAt)
      return waiting === undefined ? null : `${waiting.names.join()}: ${waiting.error ?? 'ordering'}`
    }, timeoutMs)
    if (blocker !== null)
      throw new CliError(`a certificate is not replaced yet, and the cluster keeps trying: ${blocker}`)
    const lines = replaced.map(
      ({ names, expiresAt }) =>
        `The new certificate for ${names.join()} is valid until ${expiresAt?.slice(0, 10)}.`,
    )
    return { json: { certificates: replaced }, text: lines.join('\n') }
  },
})
