import type { Core } from '#node/core/core.ts'
import { formatList } from '#util/format-list.ts'
import type { Trouble } from '#util/troubles.ts'
import type { CertificateService, CertificateStatus } from './certificates.ts'

function checkCertificate(certificate: CertificateStatus, self: string): Trouble[] {
  if (certificate.state === 'valid' && certificate.error === null) return []
  const { names, source, state, expiresAt, error } = certificate
  const isOwn = source === 'files'
  const subject = `certificate for ${formatList(names, 'and')}${isOwn ? ` at ${self}` : ''}`
  const day = expiresAt?.slice(0, 10)
  const sentence = {
    missing: `There is no ${subject} yet, so HTTPS is closed.`,
    valid: `The ${subject} expires on ${day}${isOwn ? '' : ', and its renewal is failing'}.`,
    expired: `The ${subject} expired on ${day}.`,
  }[state]
  const remedy = isOwn ? 'Replace --tls-cert-file and --tls-key-file on every host, and reload.' : error
  return [{ kind: 'certificate', nodes: isOwn ? [self] : [], sentence, remedy }]
}

function checkAliases(aliases: readonly CertificateStatus[]): Trouble[] {
  const failing = aliases.filter(({ error }) => error !== null)
  if (failing.length === 0) return []
  const names = formatList(
    failing.flatMap((alias) => alias.names),
    'and',
  )
  return [
    {
      kind: 'alias',
      nodes: [],
      sentence: `The certificate for ${names} can’t be ordered.`,
      remedy: `${failing[0]!.error} If you no longer use that name, remove it from --alias or --admin-url.`,
    },
  ]
}

/** Reports a certificate that is missing, expires soon, or can't be renewed. */
export function watchCertificates({ nodeConfig, troubles }: Core, certificates: CertificateService): void {
  const check = (source: CertificateStatus['source']): Trouble[] => {
    const status = certificates.status()
    return status?.source === source ? checkCertificate(status, nodeConfig.node) : []
  }
  troubles.add(() => [...check('acme'), ...checkAliases(certificates.listAliases())])
  // Check the operator's own certificate on each node separately, because each host has its own certificate
  // files.
  troubles.addLocal(() => check('files'))
}
