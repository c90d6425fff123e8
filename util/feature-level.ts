/**
 * The feature level of this release. Raise it by one in a release that adds something which the previous
 * release does not understand, such as a command, a query or a column. Changing only the logic of an existing
 * command needs no new level. See docs/internals/compatibility.md.
 */
export const featureLevel = 5

/**
 * The oldest feature level at which the shop works: that of the previous release. No code checks for this
 * level or a lower one. A cluster below it takes no orders until its upgrade is finalized.
 */
export const oldestFeatureLevel = 4
