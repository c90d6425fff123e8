/** A sentence in a comment or a document begins with "What" or "Who" only if it is a question. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { repositoryFiles, root } from './sources.ts'

/** Comments without their markers. A comment on several lines is one text. */
function commentsOf(source: string): string[] {
  const comments = source.match(/(?<!\S)(?:\/\*[\s\S]*?\*\/|\/\/ .*(?:\n *\/\/ .*)*)/g) ?? []
  return comments.map((comment) => comment.replace(/\*\/$|^ *(?:\/\*+|\/\/|\*(?!\/))/gm, ''))
}

/** Paragraphs, list items and table cells, without code blocks, headings, table headers and links to sections. */
function proseOf(document: string): string[] {
  return document
    .replace(/```[\s\S]*?```|^#+ .*|^\|.*\n\|[-:| ]+$|\[[^\]]*\]\([^)]*#[^)]*\)/gm, '')
    .split(/\n\n|^ *(?:-|\d+\.) |\|/m)
    .map((text) => text.replaceAll('*', ''))
}

function falseQuestionsOf(texts: readonly string[]): string[] {
  return texts
    .flatMap((text) => text.trim().split(/(?<=[.?!])\s+/))
    .map((sentence) => sentence.replace(/\s+/g, ' '))
    .filter((sentence) => /^(What|Who) /.test(sentence) && !sentence.endsWith('?'))
}

test('the check finds later sentences, and spares questions, headings and table headers', () => {
  const source = '/**\n * Who asks? Nobody. What\n * is left.\n */'
  expect(falseQuestionsOf(commentsOf(source))).toEqual(['What is left.'])
  const document = '# What it is\n\n| What it does |\n|---|\n| Who is it? |\n\n- **What stays** is kept.'
  expect(falseQuestionsOf(proseOf(document))).toEqual(['What stays is kept.'])
})

test('only a question begins with "What" or "Who"', () => {
  const found = repositoryFiles()
    .filter((path) => /\.(ts|md)$/.test(path) && !path.startsWith('docs/bench/'))
    .flatMap((path) => {
      const textsOf = path.endsWith('.md') ? proseOf : commentsOf
      const texts = textsOf(readFileSync(join(root, path), 'utf8'))
      return falseQuestionsOf(texts).map((sentence) => `${path}: ${sentence}`)
    })
  expect(found).toEqual([])
})
