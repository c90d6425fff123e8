/** The styles that differ only in one value per rule, and so are generated from tables. */

/**
 * Returns a class for each icon, which sets the mask `--icon`. `paths` holds the outlines, on a grid of 24 by
 * 24.
 */
function formatIcons(strokeWidth: number, paths: Readonly<Record<string, string>>): string {
  const svg =
    "%3Csvg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 24 24' fill='none' stroke='%23000' " +
    `stroke-width='${strokeWidth}' stroke-linejoin='round' stroke-linecap='round'%3E`
  return Object.entries(paths)
    .map(
      ([name, path]) => `.${name}{--icon:url("data:image/svg+xml,${svg}%3Cpath d='${path}'/%3E%3C/svg%3E")}`,
    )
    .join('')
}

/** The icons in the storefront's header. See `.icon` in header.css. */
export const headerIcons = formatIcons(1.75, {
  parcel: 'm3 7.5 9-4.5 9 4.5v9L12 21l-9-4.5zl9 4.5 9-4.5M12 12v9',
  bag: 'M5 8h14l1 13H4zM9 11V6.5a3 3 0 0 1 6 0V11',
  person: 'M8 8a4 4 0 1 0 8 0 4 4 0 1 0-8 0M4 21c0-4.5 3.5-7 8-7s8 2.5 8 7',
  globe: 'M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0h18M12 3c-5 5-5 13 0 18 5-5 5-13 0-18',
  bars: 'M3 6h18M3 12h18M3 18h18',
  cross: 'm5 5 14 14M19 5 5 19',
})

/** The icons of the admin's buttons, such as those of the rich-text editor. See `.icon-button` in forms.css. */
export const editorIcons = formatIcons(2, {
  'bold-tool': 'M7 12h6.5a4 4 0 0 1 0 8H7V4h5.5a4 4 0 0 1 0 8',
  'italic-tool': 'M10 4h8M6 20h8M14.5 4l-5 16',
  'heading-tool': 'M6 4v16M18 4v16M6 12h12',
  'paragraph-tool': 'M4 6h16M4 12h16M4 18h10',
  'bullets-tool': 'M10 6h10M10 12h10M10 18h10M4 5.5h1v1H4zM4 11.5h1v1H4zM4 17.5h1v1H4z',
  'numbers-tool': 'M11 6h9M11 12h9M11 18h9M4 5l1.5-1v6M3.5 15.5a1.8 1.8 0 1 1 3 1.2L3.5 20H7',
  'clear-tool': 'M9 20h11M9 20l-5-5L14 5l6 6-9 9M9 10l6 6',
  'source-tool': 'm8 7-5 5 5 5M16 7l5 5-5 5M13.5 5l-3 14',
  'remove-tool': 'm7 7 10 10M17 7 7 17',
  'up-tool': 'M12 18V6M7 11l5-5 5 5',
  'back-tool': 'M18 12H6M11 7l-5 5 5 5',
  'forward-tool': 'M6 12h12M13 7l5 5-5 5',
  'link-tool':
    'M9 15l6-6M11 6.5l1.3-1.3a4.6 4.6 0 0 1 6.5 6.5L17.5 13M13 17.5l-1.3 1.3a4.6 4.6 0 0 1-6.5-6.5L6.5 11',
  'image-tool': 'M4 5h16v14H4zM4 16l5-5 4 4 2-2 5 5M15.5 9h.01',
})

/** Turns `data-x` and `data-y`, which count tenths, into the position that crop.css reads. */
export const focalPoints = Array.from(
  { length: 11 },
  (_, tenths) => `[data-x='${tenths}']{--x:${10 * tenths}%}[data-y='${tenths}']{--y:${10 * tenths}%}`,
).join('')
