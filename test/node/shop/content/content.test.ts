import { expect, test } from 'vitest'
import type { ContentPage } from '#node/shop/content/content-page.ts'
import { legalSetting } from '#node/shop/content/legal.ts'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'

test('a legal text such as the terms counts as missing unless its page exists and is not empty', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const { content } = cluster.hosts[0]!.api
  const setPages = (...pages: ContentPage[]) => cluster.run(content.replacePages(pages, null))
  const choose = () => cluster.run(content.saveLegal({ ...legalSetting.initial, pages: { terms: 'law' } }, 0))
  await expect(choose()).rejects.toMatchObject({ data: { errors: [{ path: 'pages.terms' }] } })
  const page = { name: 'law', title: 'Law', text: 'Text' }
  await setPages(page)
  await choose()
  expect(content.findLegalPage('terms')).toEqual(page)
  expect(content.listMissingLegalPages()).not.toContain('terms')
  for (const pages of [[{ ...page, text: ' ' }], []]) {
    await setPages(...pages)
    expect(content.listMissingLegalPages()).toContain('terms')
  }
})

test('a shop without shipping rates offers the EU withdrawal form by default, until staff turn it off', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const { content } = cluster.hosts[0]!.api
  expect(content.offersWithdrawal()).toBe(true)
  await cluster.run(content.saveLegal({ ...legalSetting.initial, withdrawalFunction: 'off' }, 0))
  expect(content.offersWithdrawal()).toBe(false)
})
