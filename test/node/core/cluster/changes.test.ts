import { expect, test } from 'vitest'
import { readTablePage } from '#node/core/cluster/changes.ts'

/** Returns the revisions of each page that a member pulls from a table with these rows. */
function pullAll(revisions: readonly number[], pageSize: number): number[][] {
  const table = {
    newestIndex: () => revisions.at(-1) ?? 0,
    since: (afterIndex: number, limit: number) =>
      revisions
        .filter((revision) => revision > afterIndex)
        .slice(0, limit)
        .map((revision) => ({ revision })),
  }
  const pages: number[][] = []
  for (let watermark = 0; watermark < table.newestIndex();) {
    const { items, throughIndex } = readTablePage(table, watermark, pageSize)
    pages.push(items.map(({ revision }) => revision))
    watermark = throughIndex
  }
  return pages
}

test('a page of replicated changes never splits the rows of one log entry', () => {
  expect(pullAll([1, 4, 7, 7, 7, 9], 3)).toEqual([[1, 4], [7, 7, 7], [9]])
})

test('a log entry that changed more than a page of rows is an error, not a silent loss', () => {
  expect(() => pullAll([7, 7, 7], 2)).toThrow('at most a page of rows')
})
