/**
 * A minimal Prometheus for the alert tests: parses metrics, and evaluates simple conditions on two scrapes.
 */
export type Series = {
  readonly name: string
  readonly labels: { readonly [name: string]: string }
  readonly value: number
}

const parseLabels = (text: string): Series['labels'] =>
  Object.fromEntries([...text.matchAll(/(\w+)="([^"]*)"/g)].map(([, name = '', value = '']) => [name, value]))

export function parseSeries(text: string): Series[] {
  const lines = text.split('\n').filter((line) => line !== '' && !line.startsWith('#'))
  return lines.map((line) => {
    const [, name = '', labels = '', value = ''] = /^(\w+)(?:\{(.*)\})? (\S+)$/.exec(line) ?? []
    if (name === '') throw new Error(`not a metric: ${line}`)
    return { name, labels: parseLabels(labels), value: Number(value) }
  })
}

type Selector = Pick<Series, 'name' | 'labels'>

const selectorPattern = /\b((?:souk|process|nodejs|up)\w*)(?:\{([^}]*)\})?/g

/** Returns the metric selectors in a PromQL expression, recognized by their prefixes. */
export function parseSelectors(expression: string): Selector[] {
  return [...expression.matchAll(selectorPattern)].map(([, name = '', labels = '']) => ({
    name,
    labels: parseLabels(labels),
  }))
}

export function select(series: readonly Series[], { name, labels }: Selector): Series[] {
  const wanted = Object.entries(labels)
  return series.filter(
    (one) => one.name === name && wanted.every(([key, value]) => one.labels[key] === value),
  )
}

/** Two scrapes of one node. */
export type Readings = { readonly before: readonly Series[]; readonly now: readonly Series[] }

/** Returns the highest value of these series, which is the first to raise an alert; 0 if there is none. */
export function findHighest(series: readonly Series[]): number {
  return series.length === 0 ? 0 : Math.max(...series.map(({ value }) => value))
}

/** Evaluates a number, a metric, its `increase`, or a quotient of two of these. */
function evaluate(term: string, { before, now }: Readings): number {
  const [dividend = '', divisor] = term.split(' / ')
  if (divisor !== undefined) return evaluate(dividend, { before, now }) / evaluate(divisor, { before, now })
  if (/^[\d.]+$/.test(term)) return Number(term)
  const [selector] = parseSelectors(term)
  const at = (series: readonly Series[]): number => {
    const found = selector === undefined ? [] : select(series, selector)
    const isLabeled = found.length > 0 && found.every(({ labels }) => 'kind' in labels || 'peer' in labels)
    if (found.length !== 1 && !isLabeled) throw new Error(`${term} is ${found.length} series`)
    return findHighest(found)
  }
  return term.startsWith('increase(') ? at(now) - at(before) : at(now)
}

export function isTrue(condition: string, readings: Readings): boolean {
  const [, left = '', sign = '', right = ''] = /^(.+) (==|<|>) (.+)$/.exec(condition) ?? []
  const difference = evaluate(left, readings) - evaluate(right, readings)
  return { '==': difference === 0, '<': difference < 0, '>': difference > 0 }[sign] === true
}
