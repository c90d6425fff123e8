/**
 * Lets staff set an image's focal point by clicking the image, and draws a marker there. A click moves the
 * two sliders, which remain the inputs that are submitted.
 */
{
  /** @param {Element} picker */
  const listSliders = (picker) => [...picker.querySelectorAll('input')]

  const showPoints = () => {
    for (const picker of document.querySelectorAll('.focal-point'))
      for (const { name, value } of listSliders(picker))
        picker.style.setProperty(`--point-${name.slice(-1)}`, `${value}%`)
  }

  addEventListener('click', ({ target, clientX, clientY }) => {
    const image = target.closest?.('.focal-image')
    if (!image?.parentElement) return
    const { left, top, width, height } = image.getBoundingClientRect()
    for (const slider of listSliders(image.parentElement)) {
      const share = slider.name.endsWith('x') ? (clientX - left) / width : (clientY - top) / height
      slider.valueAsNumber = Math.round(100 * share)
      slider.dispatchEvent(new Event('input', { bubbles: true }))
    }
  })
  addEventListener('input', showPoints)
  showPoints()
}
