/** The paths of the storefront's pages, for the features that link to them. */

/** Returns the storefront path of a collection. */
export function collectionPath({ handle }: { readonly handle: string }): string {
  return `/collections/${encodeURIComponent(handle)}`
}
