import { importSizeBytesMax } from '#http/core/csv/limits.ts'

/** The size limit of a file imported through the admin form. The file is held in memory. */
export const importFormSizeBytesMax = 64 * 1024 * 1024
/** The most attribute columns of a CSV export. An import and a spreadsheet hold 16,384 columns in all. */
export const attributeColumnsMax = 10_000
/**
 * The most attribute cells of a CSV export. Each takes a byte even if it is empty, so they may fill half an
 * import.
 */
export const attributeCellsMax = importSizeBytesMax / 2
