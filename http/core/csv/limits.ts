/** The size limit of a file imported through the API. It fits a million products as CSV. */
export const importSizeBytesMax = 1024 * 1024 * 1024
/** The limit of products per import. Their handles are held in memory, at about 100 bytes each. */
export const importProductsMax = 1_000_000
/** The size limit of a workbook, which is held in memory. */
export const workbookSizeBytesMax = 64 * 1024 * 1024
/** The size limit of a workbook's XML parts together, and of the texts in a sheet's cells together. */
export const unpackedSizeBytesMax = 128 * 1024 * 1024
/** The most cells of a sheet, counting each row up to its last filled cell. */
export const sheetCellsMax = 5_000_000
