import { createPrivateKey, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { createSecureContext } from 'node:tls'
import type { Certificate } from '#node/ops/certificates/port.ts'
import { SoukError } from '#util/errors.ts'

/** The tags in a certificate (RFC 5280, sections 4.1 and 4.2.1.1). */
const derTags = { integer: 0x02, octets: 0x04, objectId: 0x06, sequence: 0x30, keyId: 0x80, extensions: 0xa3 }
/** The object id of the authority key identifier extension, 2.5.29.35, in hex. */
const authorityKeyObjectId = '551d23'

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
  // Match the name only against the subject alternative names, because browsers ignore the common name.
  const match = isIP(name) === 0 ? leaf.checkHost(name, { subject: 'never' }) : leaf.checkIP(name)
  if (match === undefined)
    throw invalid(`the certificate is for ${leaf.subjectAltName ?? 'no name'}, not for ${name}`)
  parse(() => createSecureContext({ cert: chain, key }), 'the certificate is unfit for TLS')
  return { chain, key, notBeforeMs: leaf.validFromDate.getTime(), notAfterMs: leaf.validToDate.getTime() }
}

/** Splits DER (X.690) into its values. It expects bytes that OpenSSL has parsed, and checks nothing. */
function splitDer(bytes: Buffer | undefined): { tag: number; content: Buffer }[] {
  if (bytes === undefined || bytes.length === 0) return []
  const lengthSizeBytes = Math.max(0, bytes[1]! - 0x80)
  const start = 2 + lengthSizeBytes
  const end = start + (lengthSizeBytes === 0 ? bytes[1]! : bytes.readUIntBE(2, lengthSizeBytes))
  return [{ tag: bytes[0]!, content: bytes.subarray(start, end) }, ...splitDer(bytes.subarray(end))]
}

function findDer(bytes: Buffer | undefined, name: keyof typeof derTags): Buffer | undefined {
  return splitDer(bytes).find(({ tag }) => tag === derTags[name])?.content
}

/**
 * Returns the id by which a CA knows the leaf of a PEM chain (RFC 9773, section 4.1), or null if the leaf has
 * no authority key identifier. Node.js does not expose that extension.
 */
export function getCertificateId(chain: string): string | null {
  const fields = findDer(findDer(new X509Certificate(chain).raw, 'sequence'), 'sequence')
  const extension = splitDer(findDer(findDer(fields, 'extensions'), 'sequence')).find(
    ({ content }) => findDer(content, 'objectId')?.toString('hex') === authorityKeyObjectId,
  )
  const keyId = findDer(findDer(findDer(extension?.content, 'octets'), 'sequence'), 'keyId')
  const serial = findDer(fields, 'integer')!
  return keyId === undefined ? null : `${keyId.toString('base64url')}.${serial.toString('base64url')}`
}
