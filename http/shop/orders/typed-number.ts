import { toPlainText } from '#http/core/values/plain-text.ts'
import { parseOrderNumber } from '#node/shop/orders/order-number.ts'

/**
 * Patterns that find an order number in free text, the most reliable first. A bare number does not match,
 * because it could be a date or a size.
 */
const numberPatterns = [
  /\bs ?- ?(\d+)/i,
  /(?:\bs ?(?=\d{6})|#)(\d+)/i,
  /(?:\bno|nr|number|nummer|order|bestellung)[.: ]*(\d+)(?=$|[\s,;)])/i,
]

/**
 * Returns the order number in a text such as `123`, `Order no. 123` or `Order S-000123 of May 3`, or null.
 */
export function findOrderNumber(typed: string): string | null {
  const text = toPlainText(typed)
  const digits = numberPatterns.map((pattern) => pattern.exec(text)?.[1]).find(Boolean)
  return parseOrderNumber(digits ?? text)
}
