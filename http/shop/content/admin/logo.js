/**
 * Replaces a chosen SVG logo with a PNG that this browser draws, so that it keeps the colors and fonts that
 * the merchant sees. If that fails, the form sends the SVG, and the server asks for a PNG.
 */
{
  /** @typedef {{ width: number, height: number, sizeBytesMax: number, mode: string }} Options */

  /** @type {Set<Promise<void>>} */
  const conversions = new Set()

  /**
   * Returns a file as a `data:` URL, which the page's content security policy allows for images.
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
    // Measure the image's layout box. An SVG with only a `viewBox` has no natural size, but its box has the
    // right proportions.
    const box = image.getBoundingClientRect()
    const scale = Math.min(options.width / box.width, height / box.height)
    const canvas = document.createElement('canvas')
    canvas.width = Math.round(box.width * scale)
    canvas.height = Math.round(box.height * scale)
    const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'))
    const isEmpty = () => !context.getImageData(0, 0, canvas.width, canvas.height).data.some(Boolean)
    // Give up if the blank canvas doesn't read as blank. A browser with fingerprinting protection returns
    // fake pixels, which would corrupt the logo.
    if (!isEmpty()) return null
    context.drawImage(image, 0, 0, canvas.width, canvas.height)
    if (isEmpty()) return null
    /** @type {Blob | null} */
    const png = await new Promise((resolve) => canvas.toBlob(resolve))
    // If the PNG is too large, as it can be for an SVG with an embedded photo, draw it again at 75% of the
    // size.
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
      // Set the color scheme that this logo is for. An SVG with light and dark colors then follows this
      // element, and not the merchant's system setting.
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
