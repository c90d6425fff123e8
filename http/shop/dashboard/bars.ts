import { html } from 'hono/html'
import type { Html } from '../../core/ui/layouts/layout.ts'

const height = 60
const step = 10
const gap = 2
/** The minimum height of a nonzero bar, so that small values stay visible. */
const heightMin = 1.5

type Bar = { readonly day: string; readonly value: number; readonly text: string }

const dayStyle = { weekday: 'short', month: 'short', day: 'numeric', timeZone: 'UTC' } as const

function formatDay(day: string): string {
  return new Date(day).toLocaleDateString('en', dayStyle)
}

/** Renders an SVG bar chart with one bar per day, the last bar being today. */
export function barChart(title: string, bars: readonly Bar[]): Html {
  const top = Math.max(1, ...bars.map(({ value }) => value))
  const highest = bars.find(({ value }) => value === top)
  const peak = highest === undefined ? 'no data yet' : `highest on ${formatDay(highest.day)}: ${highest.text}`
  return html`<figure class="bars panel">
    <figcaption>${title}</figcaption>
    <svg
      viewBox="0 0 ${bars.length * step} ${height}"
      preserveAspectRatio="none"
      role="img"
      aria-label="${title} by day; ${peak}"
    >
      ${bars.map(({ day, value, text }, index) => {
        const barHeight = value === 0 ? 0 : Math.max(heightMin, Math.round((value / top) * height * 10) / 10)
        return html`<g>
          <title>${formatDay(day)}: ${text}</title>
          <rect class="day" x="${index * step}" y="0" width="${step}" height="${height}" />
          <rect
            class="${index === bars.length - 1 ? 'bar now' : 'bar'}"
            x="${index * step + gap / 2}"
            y="${height - barHeight}"
            width="${step - gap}"
            height="${barHeight}"
          />
        </g>`
      })}
    </svg>
    <small class="scale spread muted"><span>${formatDay(bars[0]!.day)}</span> <span>today</span></small>
  </figure>`
}
