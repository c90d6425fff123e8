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

  // When a product card is pressed, preload the main photo of its product page, so that the photo loads in
  // parallel with that page. The card's `srcset` lists that photo's sizes. This uses `fetch` with
  // `keepalive`, because prefetch links don't work in Safari.
  let fetchedUrl = ''
  let pressTimer = 0
  /** @param {PointerEvent} event */
  const fetchPhoto = ({ target }) => {
    const srcset = target.closest?.('.product-card:not([data-other-photo])')?.querySelector('img')?.srcset
    if (!srcset || navigator.connection?.saveData) return
    // Compute the width at which the product page shows the photo. This must match its `sizes` attribute in
    // image.ts.
    const shownWidth = matchMedia('(max-width: 768px)').matches ? innerWidth - 32 : innerWidth / 2
    const sources = srcset.split(', ').map((source) => source.split(' '))
    /** @param {string[]} source */
    const isSharp = ([, width = '']) => Number.parseInt(width, 10) >= shownWidth * devicePixelRatio
    const [url] = /** @type {[string]} */ (sources.find(isSharp) ?? sources.at(-1))
    if (url === fetchedUrl) return
    fetchedUrl = url
    // Ignore a failure, because the product page then requests the photo itself.
    fetch(url, { keepalive: true })
      .then((response) => response.blob())
      .catch(() => {})
  }
  document.addEventListener('click', fetchPhoto)
  // Start preloading once a finger has rested on a card for 40 ms, which suggests a tap. A finger that
  // scrolls moves at once, which cancels the timer.
  document.addEventListener('pointerdown', (event) => (pressTimer = setTimeout(fetchPhoto, 40, event)))
  for (const type of ['pointermove', 'pointercancel'])
    document.addEventListener(type, () => clearTimeout(pressTimer))

  // In the breadcrumbs, show the collection that the visitor came from. The product page is cached and the
  // same for everybody, so the server renders a hidden link for each of the product's collections.
  const from = document.referrer
  for (const link of document.querySelectorAll('.breadcrumbs [hidden] a'))
    if (from.startsWith(link.href) && /^([/?]|$)/.test(from.slice(link.href.length))) {
      for (const item of /** @type {HTMLElement} */ (link.closest('ul')).querySelectorAll('li + li'))
        item.hidden = !item.contains(link)
      link.href = from
    }
}
