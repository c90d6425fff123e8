/** The media types accepted for upload. SVG is excluded because it can contain scripts. */
export const imageTypes = ['image/jpeg', 'image/png', 'image/webp', 'image/avif', 'image/gif'] as const

/** The size limit of one uploaded image. The largest phone photos take about 20 MB. */
export const imageUploadSizeBytesMax = 20 * 1024 * 1024
/** The size limit of a form with several images, which browsers send only without JavaScript. It is held in memory. */
export const imageFormSizeBytesMax = 64 * 1024 * 1024
