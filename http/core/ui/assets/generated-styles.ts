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

/** The icons in the toolbar of the editor for rich text. */
export const editorIcons = formatIcons(2, {
  'link-tool':
    'M9 15l6-6M11 6.5l1.3-1.3a4.6 4.6 0 0 1 6.5 6.5L17.5 13M13 17.5l-1.3 1.3a4.6 4.6 0 0 1-6.5-6.5L6.5 11',
  'image-tool': 'M4 5h16v14H4zM4 16l5-5 4 4 2-2 5 5M15.5 9h.01',
})

/** Turns `data-x` and `data-y`, which count tenths, into the position that crop.css reads. */
export const focalPoints = Array.from(
  { length: 11 },
  (_, tenths) => `[data-x='${tenths}']{--x:${10 * tenths}%}[data-y='${tenths}']{--y:${10 * tenths}%}`,
).join('')
