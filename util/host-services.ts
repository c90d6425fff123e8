/** What a command on another host can ask of a node at its p2p port. */

/** The size limit of each service's request. A change of settings holds files, such as certificates. */
export const requestSizeBytesMax = { enrollment: 4_096, configure: 2 ** 19 } as const

/** `enrollment` gives a new host the settings, and `configure` changes those of a member's host. */
export type HostService = keyof typeof requestSizeBytesMax
