/**
 * Replaces a chosen SVG logo with a PNG that this browser draws, so that it keeps the colors and fonts that
 * the merchant sees. If that fails, the form sends the SVG, and the server asks for a PNG.
 */
{
  /** @typedef {{ width: number, height: number, sizeBytesMax: number, mode: string }} Options */

  /** @type {Set<Promise<void>>} */
  const conversions = new Set()

  /**
   * Returns a URL that the page's policy allows for images.
   * @param {File} file
   * @returns {Promise<string>}
   */
  const toDataUrl = (file) =>
    new Promise((resolve) => {
      const reader = new FileReader()
      reader.addEventListener('loadend', () => resolve(/** @type {string} */ (reader.result ?? '')))
      reader.readAsDataURL(file)
    })

  /**
   * Returns a PNG, or null if the image is empty.
   * @param {HTMLImageElement} image
   * @param {number} height
   * @param {Options} options
   * @returns {Promise<Blob | null>}
   */
  const draw = async (image, height, options) => {
    // An SVG with only a view box has no natural size, but its box has the right proportions.
    const box = image.getBoundingClientRect()
    const scale = Math.min(options.width / box.width, height / box.height)
    const canvas = document.createElement('canvas')
    canvas.width = Math.round(box.width * scale)
    canvas.height = Math.round(box.height * scale)
    const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'))
    const isEmpty = () => !context.getImageData(0, 0, canvas.width, canvas.height).data.some(Boolean)
    // A browser that resists fingerprinting returns invented pixels.
    if (!isEmpty()) return null
    context.drawImage(image, 0, 0, canvas.width, canvas.height)
    if (isEmpty()) return null
    /** @type {Blob | null} */
    const png = await new Promise((resolve) => canvas.toBlob(resolve))
    // An embedded photo can make the file too large.
    return png !== null && png.size > options.sizeBytesMax ? draw(image, canvas.height * 0.75, options) : png
  }

  /** @param {HTMLInputElement} input */
  const convert = async (input) => {
    const file = input.files?.[0]
    if (file?.type !== 'image/svg+xml') return
    /** @type {Options} */
    const options = JSON.parse(input.dataset.draw ?? '')
    const image = document.body.appendChild(new Image())
    try {
      image.className = 'logo-source'
      // An SVG with colors for both modes follows its element, and not the merchant's system.
      image.style.colorScheme = options.mode
      image.src = await toDataUrl(file)
      await image.decode()
      const png = await draw(image, options.height, options)
      if (png === null || input.files?.[0] !== file) return
      const chosen = new DataTransfer()
      chosen.items.add(new File([png], `${file.name.replace(/\.svg$/i, '')}.png`, { type: png.type }))
      input.files = chosen.files
    } finally {
      image.remove()
    }
  }

  document.addEventListener('change', ({ target }) => {
    if (!(target instanceof HTMLInputElement) || target.dataset.draw === undefined) return
    const conversion = convert(target)
      .catch(() => {})
      .finally(() => conversions.delete(conversion))
    conversions.add(conversion)
  })

  addEventListener(
    'submit',
    (event) => {
      if (conversions.size === 0) return
      const { target, submitter } = event
      event.preventDefault()
      event.stopImmediatePropagation()
      void Promise.all(conversions).then(() => target.requestSubmit(submitter))
    },
    true,
  )
}
