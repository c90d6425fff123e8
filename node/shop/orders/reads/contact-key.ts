/**
 * SQL fragments that tell apart the customers without an email address. They repeat the expressions of the
 * partial index `order_contacts_without_email`, so that SQLite can use that index.
 */

/** A condition on a row of `order_contacts`: it has a contact, but no email address. */
export const lacksEmail = `is_erasure_pending IS NULL AND contact != '{}'
  AND ifnull(contact ->> '$.email', '') = ''`

/**
 * The key that the orders of one such customer share: the name with the street and the postal code, or else
 * with the phone number. A name alone says too little, so an order with neither has a key of its own.
 */
export const contactKey = `coalesce(
  lower((contact ->> '$.name') || char(10) || coalesce(
    nullif(contact ->> '$.address', '') || char(10) || ifnull(contact ->> '$.postalCode', ''),
    nullif(contact ->> '$.phone', ''))),
  '#' || log_index)`

/** Selects, as `key`, the key of the order with the id `?`. It finds no row unless the order `lacksEmail`. */
export const selectContactKey = `SELECT ${contactKey} AS key FROM order_contacts
  WHERE log_index = (SELECT log_index FROM orders WHERE id = ?) AND ${lacksEmail}`

/** The table `order_contacts`, read through the index of the keys. */
export const byContactKey = 'order_contacts INDEXED BY order_contacts_without_email'
