/** How long a revocation outlives its token, because other nodes' cluster time may lag. */
export const revokedGraceMs = 7 * 86_400_000

/** Most password reset requests per account and window, which prevents mail flooding. */
export const resetRequestsMax = 3
/** The sliding window of `resetRequestsMax`. */
export const resetRequestWindowMs = 3_600_000
