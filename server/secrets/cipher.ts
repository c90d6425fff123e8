import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import type { Cipher } from '#node/ops/certificates/port.ts'
import type { Keyring } from './keyring.ts'

const nonceSizeBytes = 12
const tagSizeBytes = 16
const fingerprintLength = 16

function encrypt(key: Buffer, text: string): string {
  const nonce = randomBytes(nonceSizeBytes)
  const cipher = createCipheriv('aes-256-gcm', key, nonce)
  return Buffer.concat([nonce, cipher.update(text), cipher.final(), cipher.getAuthTag()]).toString(
    'base64url',
  )
}

/** Returns null if the ciphertext is not authentic. */
function decrypt(key: Buffer, ciphertext: string): string | null {
  const bytes = Buffer.from(ciphertext, 'base64url')
  if (bytes.length < nonceSizeBytes + tagSizeBytes) return null
  const decipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(0, nonceSizeBytes))
  decipher.setAuthTag(bytes.subarray(-tagSizeBytes))
  const text = decipher.update(bytes.subarray(nonceSizeBytes, -tagSizeBytes))
  try {
    return Buffer.concat([text, decipher.final()]).toString()
  } catch {
    return null
  }
}

/** Returns AES-256-GCM under keys that are derived from the keyring's current keys. */
export function createCipher(keyring: Keyring): Cipher {
  // Identify keys by a fingerprint instead of their ids in the secret file. After a restore, the id `k1` may
  // name another key.
  const fingerprints = (): string[] =>
    keyring.sign('certificate', 'fingerprint').map((mac) => mac.slice(0, fingerprintLength))
  const listKeys = () => {
    const ids = fingerprints()
    return keyring
      .sign('certificate', 'key')
      .map((mac, at) => ({ id: ids[at]!, key: Buffer.from(mac, 'base64url') }))
  }
  return {
    fingerprints,
    encrypt: (text) => Object.fromEntries(listKeys().map(({ id, key }) => [id, encrypt(key, text)])),
    decrypt: (ciphertexts) =>
      listKeys().flatMap(({ id, key }) => decrypt(key, ciphertexts[id] ?? '') ?? [])[0] ?? null,
  }
}
