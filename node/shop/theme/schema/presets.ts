/**
 * The styles that a merchant starts from. Each loads one font file, which keeps a first visit under 70 kB.
 */
export const presets = {
  modern: {
    headingFont: 'Figtree',
    bodyFont: 'Figtree',
    headingCase: 'normal',
    accent: '#1c5d57',
    paper: '#fbfaf7',
    ink: null,
    corners: 'rounded',
    photoRatio: 'square',
    photoFit: 'cover',
    logoPosition: 'start',
  },
  editorial: {
    headingFont: 'Faustina',
    bodyFont: 'Faustina',
    headingCase: 'normal',
    accent: '#6e2f22',
    paper: '#f5efe4',
    ink: '#2a1f1a',
    corners: 'square',
    photoRatio: 'portrait',
    photoFit: 'cover',
    logoPosition: 'center',
  },
  bold: {
    headingFont: 'Archivo Black',
    bodyFont: 'sans-serif',
    headingCase: 'uppercase',
    accent: '#d4f53c',
    paper: '#111113',
    ink: null,
    corners: 'pill',
    photoRatio: 'square',
    photoFit: 'cover',
    logoPosition: 'start',
  },
} as const
