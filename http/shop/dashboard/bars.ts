import { html } from 'hono/html'
import { getAdminLanguage, t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'

const height = 60
const step = 10
const gap = 2
/** The minimum height of a nonzero bar, so that small values stay visible. */
const heightMin = 1.5

type Bar = { readonly date: string; readonly value: number; readonly text: string }
/**
 * The time axis of a chart: the period that one bar covers, how a bar's date is formatted, and the label of
 * the last bar.
 */
type Scale = {
  readonly unit: 'day' | 'month'
  readonly format: (date: string) => string
  readonly end: string
}

const dayStyle = { weekday: 'short', month: 'short', day: 'numeric', timeZone: 'UTC' } as const

function getDayScale(): Scale {
  const days = new Intl.DateTimeFormat(getAdminLanguage(), dayStyle)
  return { unit: 'day', format: (day) => days.format(new Date(day)), end: t('today') }
}

/** Renders one figure of a `<dl class="figures">`. */
export function figureHtml(name: string, value: string, more: string | Html): Html {
  return html`<div class="panel">
    <dt class="muted">${name}</dt>
    <dd>${value} <small>${more}</small></dd>
  </div>`
}

/**
 * Rounds `value` up to a round number for the top of an axis, such as 40 for 37. The result is even, so that
 * the middle tick is a whole number too.
 */
function roundUp(value: number): number {
  const unit = 10 ** Math.floor(Math.log10(Math.max(1, value)))
  return unit * [1, 2, 3, 4, 6, 8, 10].find((one) => one * unit >= value && (one * unit) % 2 === 0)!
}

/**
 * Renders an SVG bar chart. By default, each bar is one day, and the last is today. A negative value has no
 * bar.
 */
export function barChart(
  title: string,
  bars: readonly Bar[],
  formatValue: (value: number) => string,
  { unit, format, end } = getDayScale(),
): Html {
  const max = Math.max(1, ...bars.map((bar) => bar.value))
  const top = roundUp(max)
  const highest = bars.find((bar) => bar.value === max)
  const ticks = [top, top / 2, 0].map((value) => html`<span>${highest && formatValue(value)}</span>`)
  const peak =
    highest === undefined
      ? t('no data yet')
      : t('highest {unit, select, day {on} other {in}} {date}: {value}', {
          unit,
          date: format(highest.date),
          value: highest.text,
        })
  return html`<figure class="bars panel">
    <figcaption>${title}</figcaption>
    <small class="axis muted" aria-hidden="true">${ticks}</small>
    <svg
      viewBox="0 0 ${bars.length * step} ${height}"
      preserveAspectRatio="none"
      role="img"
      aria-label="${t('{title} by {unit, select, day {day} other {month}}; {peak}', { title, unit, peak })}"
    >
      <path
        class="gridline"
        d="${[0, height / 2, height].map((y) => `M0 ${y}h${bars.length * step}`).join('')}"
      />
      ${bars.map(({ date, value, text }, index) => {
        const barHeight = value <= 0 ? 0 : Math.max(heightMin, Math.round((value / top) * height * 10) / 10)
        return html`<g>
          <title>${format(date)}: ${text}</title>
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
    <small class="scale spread muted"><span>${format(bars[0]!.date)}</span> <span>${end}</span></small>
  </figure>`
}
