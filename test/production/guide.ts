/** Reads the commands of the pages for the Debian package, so that the test fails if the guide is wrong. */

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'

const pages = [
  'install',
  'dns',
  'settings',
  'copy',
  'restore',
  'troubles/on-hold',
  'troubles/quorum-lost',
  'troubles/settings-differ',
]
/** The headings of dns.md that have commands. */
export const delegationHeadings = {
  begin: 'Delegate the name of a running shop',
  end: 'Go back to fixed records',
}
const sections = pages.flatMap((page) =>
  readFileSync(new URL(`../../docs/operating/${page}.md`, import.meta.url), 'utf8').split(/^##? (?:\d\. )?/m),
)
const unread = new Set(sections.filter((section) => section.includes('```sh')))

/**
 * Returns the code blocks below a heading, with their placeholders replaced.
 * @throws If there is none.
 */
export function readBlocks(heading: string, placeholders: Record<string, string>, language = 'sh'): string {
  const section = sections.find((text) => text.startsWith(`${heading}\n`)) ?? ''
  const blocks = [...section.matchAll(/^ *```(\w+)\n([^]*?)^ *```/gm)].filter(
    ([, found]) => found === language,
  )
  assert(blocks.length > 0, `the guide has no ${language} block below "${heading}"`)
  if (language === 'sh') unread.delete(section)
  const pattern = new RegExp(
    Object.keys(placeholders)
      .map((name) => RegExp.escape(name))
      .join('|'),
    'g',
  )
  return blocks
    .map(([, , code]) => code)
    .join('')
    .replaceAll(pattern, (name) => placeholders[name] ?? name)
}

/** Returns the headings whose commands were never read, except those that `delegation.ts` runs. */
export function listUnreadHeadings(): string[] {
  return [...unread]
    .map((section) => section.slice(0, section.indexOf('\n')))
    .filter((heading) => !Object.values(delegationHeadings).includes(heading))
}
