import { getCACertificates, setDefaultCACertificates } from 'node:tls'

/**
 * Makes a command trust the certificate authorities of a host's `NODE_EXTRA_CA_CERTS`, given as PEM. Node.js
 * reads that variable only when it starts, and a command has not got it then.
 */
export function trustAuthorities(text = ''): void {
  const added = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)
  if (added !== null) setDefaultCACertificates([...getCACertificates('default'), ...added])
}
