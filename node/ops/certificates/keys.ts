import type { Cipher, Ciphertexts } from './port.ts'
import type { AcmeState } from './state.ts'

/** The most decrypted keys that are cached, which is enough for the account and all stored certificates. */
const decryptedMax = 16
/** The most ciphertexts stored per private key: twice the most keys that a cluster secret can have. */
const ciphertextsMax = 32

/**
 * Decrypts the private keys of the ACME state, and keeps them readable while the cluster secret is rotated.
 */
export function createPrivateKeys(cipher: Cipher) {
  /**
   * The decrypted private keys, by account thumbprint or certificate chain. With them, this node can
   * re-encrypt a key for a new secret even if the old secret is already gone.
   */
  const decrypted = new Map<string, string>()

  /**
   * Returns the private key that belongs to `publicPart`, or null if it was encrypted with another secret.
   */
  function read(publicPart: string, ciphertexts: Ciphertexts): string | null {
    const key = decrypted.get(publicPart) ?? cipher.decrypt(ciphertexts)
    if (decrypted.size > decryptedMax) decrypted.clear()
    if (key !== null) decrypted.set(publicPart, key)
    return key
  }

  return {
    read,

    /**
     * Returns whether `ciphertexts` includes one for a key that has been removed from this node's cluster
     * secret.
     */
    hasRetiredKey(ciphertexts: Ciphertexts): boolean {
      const own = cipher.fingerprints()
      return Object.keys(ciphertexts).some((fingerprint) => !own.includes(fingerprint))
    },

    /**
     * Encrypts the private keys in `state` for each key of this node's cluster secret that has no ciphertext
     * yet. Returns the new state, or null if nothing was added. It never removes a ciphertext below
     * `ciphertextsMax`, so nodes at different steps of a secret rotation don't undo each other's writes.
     */
    reencrypt({ account, entries }: AcmeState): AcmeState | null {
      const own = cipher.fingerprints()
      let isChanged = false
      const extend = <Owner extends { key: Ciphertexts }>(owner: Owner, publicPart: string): Owner => {
        const key = read(publicPart, owner.key)
        if (key === null || own.every((fingerprint) => fingerprint in owner.key)) return owner
        isChanged = true
        const all = Object.entries({ ...owner.key, ...cipher.encrypt(key) })
        return { ...owner, key: Object.fromEntries(all.slice(-ciphertextsMax)) }
      }
      const next = {
        account: account && extend(account, account.thumbprint),
        entries: entries.map(({ certificate, ...entry }) => ({
          ...entry,
          certificate: certificate && extend(certificate, certificate.chain),
        })),
      }
      return isChanged ? next : null
    },
  }
}

/** The object that `createPrivateKeys` returns. */
export type PrivateKeys = ReturnType<typeof createPrivateKeys>
