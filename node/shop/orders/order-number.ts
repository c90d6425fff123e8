const numberDigits = 6

/** Formats an order number, like `S-000123`. */
export function formatOrderNumber(count: number): string {
  return `S-${String(count).padStart(numberDigits, '0')}`
}

/**
 * Returns the order number that a person means by a text such as `123`, `#123` or `s-123`, or null if it is
 * none.
 */
export function parseOrderNumber(text: string): string | null {
  const digits = /^#?(?:s-?)?(\d{1,14})$/i.exec(text.replaceAll(' ', ''))?.[1]
  return digits === undefined ? null : formatOrderNumber(Number(digits))
}
