/** The services that a node offers on its p2p port to `souk` commands that run on other hosts. */

/** The size limit of each service's request. A change of settings holds files, such as certificates. */
export const requestSizeBytesMax = { enrollment: 4_096, configure: 2 ** 19 } as const

/**
 * `enrollment` sends the cluster's settings to a new host, and `configure` changes the settings of a member's
 * host.
 */
export type HostService = keyof typeof requestSizeBytesMax
