import { createPrivateKey, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { createSecureContext } from 'node:tls'
import type { Certificate } from '../../ops/certificates/port.ts'
import { SoukError } from '../../util/errors.ts'

function invalid(message: string, cause?: unknown): SoukError {
  return new SoukError('invalid-request', message, {}, { cause })
}

function parse<T>(work: () => T, problem: string): T {
  try {
    return work()
  } catch (error) {
    throw invalid(`${problem} (${(error as NodeJS.ErrnoException).code})`, error)
  }
}

/**
 * Checks that a PEM chain and key can serve `name`, and reads the validity.
 * @throws `invalid-request`, with a message that never quotes the key.
 */
export function parseCertificate(chain: string, key: string, name: string): Certificate {
  const leaf = parse(() => new X509Certificate(chain), 'the certificate is not in PEM format')
  const privateKey = parse(
    () => createPrivateKey({ key, passphrase: '' }),
    'the key is not an unencrypted private key in PEM format',
  )
  if (!leaf.checkPrivateKey(privateKey)) throw invalid('the key does not belong to the first certificate')
  // Browsers ignore the common name.
  const match = isIP(name) === 0 ? leaf.checkHost(name, { subject: 'never' }) : leaf.checkIP(name)
  if (match === undefined)
    throw invalid(`the certificate is for ${leaf.subjectAltName ?? 'no name'}, not for ${name}`)
  parse(() => createSecureContext({ cert: chain, key }), 'the certificate is unfit for TLS')
  return { chain, key, notBeforeMs: leaf.validFromDate.getTime(), notAfterMs: leaf.validToDate.getTime() }
}
