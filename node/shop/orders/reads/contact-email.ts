/** Matches the contacts with the e-mail address that follows it, by the index `order_contacts_by_email`. */
export const contactEmail = `is_erasure_pending IS NULL AND lower(contact ->> '$.email') > ''
  AND lower(contact ->> '$.email')`
