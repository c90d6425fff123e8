/** The path of the list of groups. */
export const groupsPath = '/admin/customer-groups'

/** The last segment of the path of the form for a new group, which no group can therefore have as its id. */
export const reservedId = 'new'

/** Returns the path of a group's page. */
export function groupHref(id: string): string {
  return `${groupsPath}/${id}`
}
