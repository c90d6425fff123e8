/** Derives the addresses that a node advertises from the addresses it listens on. */

/** The wildcard addresses, in the forms that URL parsing normalizes them to. */
const wildcardHost = /^(0\.0\.0\.0|\[::\]|\[::ffff:0:0\])$/

/** Returns false if the URL has a wildcard host or port 0, which can be bound but not dialed. */
export function isReachable(text: string): boolean {
  const url = URL.parse(text)
  return url === null || (url.port !== '0' && !wildcardHost.test(url.hostname))
}

/** Returns the URL of a node that listens on `http`. A wildcard host is replaced by the host of `p2p`. */
export function deriveNodeUrl(http: string, p2p: string): string {
  return isWildcard(http) ? `http://${parseHost(p2p)}${http.slice(http.lastIndexOf(':'))}` : `http://${http}`
}

/**
 * Returns the default for `--p2p-public`. A wildcard `p2p` is replaced by the `--join` entry that names this
 * host, or else by the host name, so that all hosts can use identical flags.
 */
export function derivePublicAddress(p2p: string, join: readonly string[], hostName: string): string {
  if (!isWildcard(p2p) || hostName === 'localhost') return p2p
  const isThisHost = (address: string): boolean => `${parseHost(address)}.`.startsWith(`${hostName}.`)
  return join.find(isThisHost) ?? `${hostName}${p2p.slice(p2p.lastIndexOf(':'))}`
}

/** Returns whether a listen address stands for all interfaces. */
export function isWildcard(address: string): boolean {
  return wildcardHost.test(URL.parse(`http://${address}`)?.hostname ?? '')
}

function parseHost(address: string): string {
  return address.slice(0, address.lastIndexOf(':'))
}
