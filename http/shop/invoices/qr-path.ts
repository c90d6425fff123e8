/**
 * This function has a file of its own, because the PDF thread needs it. Importing it from sheet.ts would load
 * the shop's schemas and texts into that thread too.
 */

/** Returns the dark modules of a QR code as an SVG path, in which a module is one unit wide. */
export function toQrPath(modules: readonly (readonly boolean[])[]): string {
  return modules.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : ''))).join('')
}
