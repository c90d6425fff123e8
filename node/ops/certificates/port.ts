import type { ProbeResult } from '#node/ops/balancer/port.ts'

/** A certificate chain and its private key, both as PEM, with the leaf's validity in Unix milliseconds. */
export type Certificate = {
  readonly chain: string
  readonly key: string
  readonly notBeforeMs: number
  readonly notAfterMs: number
}

/** A text that is encrypted once for each key of the cluster secret, by the key's fingerprint. */
export type Ciphertexts = Readonly<Record<string, string>>

/** Authenticated encryption with this node's current cluster secret. */
export type Cipher = {
  fingerprints(): readonly string[]
  encrypt(text: string): Ciphertexts
  /** Returns null if this node has none of the keys. */
  decrypt(ciphertexts: Ciphertexts): string | null
}

/** Why the certificate authority (CA) issued no certificate. */
export type OrderFailure = {
  readonly error: string
  /**
   * `validation` counts against the CA's limit on failed validations. `account` means that the CA has
   * disabled the account.
   */
  readonly kind: 'validation' | 'account' | 'other'
  /** The CA's Retry-After, or 0. */
  readonly retryAfterMs: number
}

/** When the CA wants a certificate to be renewed (RFC 9773, section 4.2). Times are Unix milliseconds. */
export type RenewalInfo = {
  /**
   * The suggested renewal window. It is in the past if the certificate is revoked, and null if the CA has no
   * suggestion.
   */
  readonly window: { readonly startMs: number; readonly endMs: number } | null
  /** The CA's page about the reason, such as an incident report. */
  readonly explanationUrl?: string | undefined
  /** The CA's Retry-After, or 0. */
  readonly retryAfterMs: number
  /** Set if the request failed for a reason that may soon pass, such as a timeout. */
  readonly error?: string
}

/** The time limit of one order. */
export const orderTimeoutMs = 90_000

/** A client of one ACME server (RFC 8555). */
export type AcmeClient = {
  readonly directoryUrl: string
  /** Generates an account key. Returns it as PEM, with its JWK thumbprint (RFC 7638). */
  createAccountKey(): { readonly key: string; readonly thumbprint: string }
  /**
   * Orders a certificate with a new key by HTTP-01, one at a time. Resolves within `orderTimeoutMs`. Never
   * rejects. `replacedChain` is the certificate to renew, if the CA has given renewal information for it.
   */
  order(accountKey: string, name: string, replacedChain?: string): Promise<Certificate | OrderFailure>
  /** Asks when to renew a certificate. It needs no account, resolves within seconds, and never rejects. */
  fetchRenewalInfo(chain: string): Promise<RenewalInfo>
}

/**
 * What the process provides to a node with `--https`. The network calls end within seconds, and never reject.
 */
export type HttpsPorts = {
  /** The shop's domain, in ASCII. */
  readonly name: string
  /** The shop's other names: those that redirect to it, and the admin's. */
  readonly aliases: readonly string[]
  /** Where the certificate comes from: a CA, or the operator's files. */
  readonly source:
    | { readonly acme: AcmeClient; readonly cipher: Cipher }
    | { readonly own: () => Certificate }
  /** Returns the IP addresses of the domain or an alias, or none if it does not resolve. */
  resolve(name: string): Promise<readonly string[]>
  /** Requests an HTTP-01 challenge from one address. Returns the body, or null on failure. */
  fetchChallenge(address: string, token: string): Promise<string | null>
  /** Connects to a host as a shopper would. Returns null if no node responds. */
  probe(host: string): Promise<ProbeResult | null>
}
