{
  // A card's second photo is downloaded only when a mouse first points at the card.
  document.addEventListener('pointerover', ({ target, pointerType }) => {
    const card = /** @type {WithData<'photo'> | null} */ (target.closest('.product-card[data-photo]'))
    if (pointerType !== 'mouse' || card === null || card.querySelector('.second-photo')) return
    const image = Object.assign(new Image(), { className: 'second-photo', alt: '', hidden: true })
    image.onload = () => (image.hidden = false)
    image.src = card.dataset.photo
    card.append(image)
  })

  // A card lists the sizes of the main photo of its product's page, so the photo can load together with that
  // page. Unlike a prefetch link, `keepalive` works in Safari.
  let fetchedUrl = ''
  let pressTimer = 0
  /** @param {PointerEvent} event */
  const fetchPhoto = ({ target }) => {
    const srcset = target.closest?.('.product-card:not([data-other-photo])')?.querySelector('img')?.srcset
    if (!srcset || navigator.connection?.saveData) return
    // The `sizes` of that photo (image.ts).
    const shownWidth = matchMedia('(max-width: 768px)').matches ? innerWidth - 32 : innerWidth / 2
    const sources = srcset.split(', ').map((source) => source.split(' '))
    /** @param {string[]} source */
    const isSharp = ([, width = '']) => Number.parseInt(width, 10) >= shownWidth * devicePixelRatio
    const [url] = /** @type {[string]} */ (sources.find(isSharp) ?? sources.at(-1))
    if (url === fetchedUrl) return
    fetchedUrl = url
    // After a failure, the next page requests the photo itself.
    fetch(url, { keepalive: true })
      .then((response) => response.blob())
      .catch(() => {})
  }
  document.addEventListener('click', fetchPhoto)
  // A finger that rests for 40 ms is likely to tap. One that scrolls moves at once.
  document.addEventListener('pointerdown', (event) => (pressTimer = setTimeout(fetchPhoto, 40, event)))
  for (const type of ['pointermove', 'pointercancel'])
    document.addEventListener(type, () => clearTimeout(pressTimer))

  // A product's page is the same for everybody, so it has a hidden link to each of its collections.
  const from = document.referrer
  for (const link of document.querySelectorAll('.breadcrumbs [hidden] a'))
    if (from.startsWith(link.href) && /^([/?]|$)/.test(from.slice(link.href.length))) {
      for (const item of /** @type {HTMLElement} */ (link.closest('ul')).querySelectorAll('li + li'))
        item.hidden = !item.contains(link)
      link.href = from
    }
}
