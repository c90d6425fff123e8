/**
 * A SQL fragment for a contact's lowercase e-mail address, to be followed by `= ?`. It repeats the conditions
 * of the partial index `order_contacts_by_email`, so that SQLite can use that index.
 */
export const contactEmail = `is_erasure_pending IS NULL AND lower(contact ->> '$.email') > ''
  AND lower(contact ->> '$.email')`
