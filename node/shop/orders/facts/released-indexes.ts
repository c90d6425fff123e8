/**
 * The conditions of two partial indexes from released migrations. SQLite uses such an index only for a query
 * that repeats its condition. The indexes decide nothing. They only spare a reader from parsing every order
 * that is not filled.
 */

/** The condition and the key of `unresolved_orders`, whose orders all have the key `text`. */
export const unresolvedKey = `status IN ('shipped', 'cancelled', 'refunded')
  AND (json_extract(json, '$.payment') = 'repayment-due'
  OR instr(json_extract(json, '$.holds'), 'disputed') OR instr(json_extract(json, '$.holds'), 'overshipped')
  OR instr(json_extract(json, '$.holds'), 'possible-duplicate')) AND json_type(json, '$.number')`

/** The condition of `open_preorders`, which has every order with the fact `download`. */
export const isOpenPreorder = `status IN ('placed', 'paid')
  AND instr(json, '"releaseDate"') AND instr(json, '"requiresShipping":false')`
