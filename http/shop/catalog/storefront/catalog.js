{
  // A card's second photo is downloaded only when a mouse first points at the card.
  document.addEventListener('pointerover', ({ target, pointerType }) => {
    const card = target.closest('.product-card[data-photo]')
    if (pointerType !== 'mouse' || card === null || card.querySelector('.second-photo')) return
    const image = Object.assign(new Image(), { className: 'second-photo', alt: '', hidden: true })
    image.onload = () => (image.hidden = false)
    image.src = card.dataset.photo
    card.append(image)
  })

  // A product's page is the same for everybody, so it has a hidden link to each of its collections.
  const from = document.referrer
  for (const link of document.querySelectorAll('.breadcrumbs [hidden] a'))
    if (from.startsWith(link.href) && /^([/?]|$)/.test(from.slice(link.href.length))) {
      for (const item of link.closest('ul').querySelectorAll('li + li')) item.hidden = !item.contains(link)
      link.href = from
    }
}
