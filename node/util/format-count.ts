/** Formats a count with its noun, such as "1 order" or "1,200 orders". */
export function formatCount(count: number, noun: string): string {
  const digits = String(count).replaceAll(/\B(?=(\d{3})+$)/g, ',')
  return `${digits} ${noun}${count === 1 ? '' : 's'}`
}
