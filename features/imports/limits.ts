import { importSizeBytesMax, importProductsMax } from '#http/core/csv/limits.ts'
import { SoukError } from '#util/errors.ts'
import { withValues } from '#util/message.ts'

/** The size limit of a file imported through the admin form. The file is held in memory. */
export const importFormSizeBytesMax = 64 * 1024 * 1024
/** The most attribute columns of a CSV export. An import and a spreadsheet hold 16,384 columns in all. */
export const attributeColumnsMax = 10_000
/**
 * The most attribute cells of a CSV export. Each takes a byte even if it is empty, so they may fill half an
 * import.
 */
export const attributeCellsMax = importSizeBytesMax / 2

/** @throws `too-large` if `count` exceeds the limit of products or lines. `message` names it as `{count}`. */
export function checkCount(count: number, message = 'an import can have at most {count} products'): void {
  if (count > importProductsMax)
    throw new SoukError('too-large', withValues(message, { count: importProductsMax }))
}
