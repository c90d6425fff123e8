import { getCACertificates, setDefaultCACertificates } from 'node:tls'

/**
 * Makes a command trust the certificate authorities in a host's `NODE_EXTRA_CA_CERTS`, given as PEM text.
 * Node.js reads that variable only at startup, and a command learns it later, from the host's settings.
 */
export function trustAuthorities(text = ''): void {
  const added = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)
  if (added !== null) setDefaultCACertificates([...getCACertificates('default'), ...added])
}
