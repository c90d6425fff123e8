/**
 * What a preview asks if a file has several meanings. To add a question, list its kind in `questionKinds`,
 * and call `Questions.ask` where the meaning matters. The admin, the API and `souk import` need no change.
 * Without an answer, the caller does what programs rely on. Only the admin insists on an answer.
 */

import { z } from '@hono/zod-openapi'
import { invalidRequest } from '#util/field-errors.ts'
import { withValues, type Message } from '#util/message.ts'

/** A question that has several instances in one file has the id `KIND.NAME`, as in `location.hamburg`. */
const questionKinds = ['stock', 'edits', 'quantity', 'locations', 'location'] as const
type QuestionKind = (typeof questionKinds)[number]

/** A question, with the label of each answer. Ids and answers have no commas and no equals signs. */
export type Question<Answer extends string = string> = {
  readonly id: QuestionKind | `${QuestionKind}.${string}`
  readonly text: Message
  readonly choices: Readonly<Record<Answer, Message>>
}

type Subject = { handle: string; line: number }

/** A question as a report has it. `count` and `products` are the products that it is about. */
export type ImportQuestion = {
  id: string
  text: Message
  choices: { id: string; label: Message }[]
  answer: string | null
  count: number
  products: Subject[]
}

/** The most products that a question names. */
const questionProductsMax = 100
const pairPattern = new RegExp(`^(${questionKinds.join('|')})(\\.[^=]+)?=[^=]+$`)

/** The answers in a request. */
export const answersField = z
  .string()
  .max(2_000)
  .refine(
    (answers) => answers.split(',').every((pair) => pairPattern.test(pair)),
    'must name questions of the preview with their answers, as in stock=keep,edits=overwrite',
  )
  .optional()
  .describe('The answers to the `questions` of a dry run, such as `stock=keep,edits=overwrite`')

/** Writes answers by the id of their question as the value of `answersField`. */
export function formatAnswers(answers: readonly (readonly [id: string, answer: string])[]): string {
  return answers.map((pair) => pair.join('=')).join()
}

/** Returns whether a report has a question without an answer. */
export function hasOpenQuestion(report: { questions?: ImportQuestion[] | undefined } | null): boolean {
  return report?.questions?.some(({ answer }) => answer === null) ?? false
}

/** The answers of one import, and the questions that it has met. */
export class Questions {
  readonly #answers: ReadonlyMap<string, string>
  readonly #asked = new Map<string, { question: Question; lines: Set<number>; products: Subject[] }>()

  /** `answers` is a value of `answersField`. */
  constructor(answers = '') {
    this.#answers = new Map(answers.split(',').map((pair) => pair.split('=') as [string, string]))
  }

  /**
   * Returns the answer to a question, without asking it.
   * @throws `invalid-request` if the answer is none of its choices
   */
  findAnswer<Answer extends string>({ id, choices }: Question<Answer>): Answer | undefined {
    const answer = this.#answers.get(id)
    if (answer === undefined || Object.hasOwn(choices, answer)) return answer as Answer | undefined
    throw invalidRequest(
      withValues('the answer to {id} must be one of {choices}', { id, choices: Object.keys(choices) }),
    )
  }

  /** Like `findAnswer`, and lists the question in the report, with the product that it is about, if any. */
  ask<Answer extends string>(question: Question<Answer>, subject?: Subject): Answer | undefined {
    const { lines, products } = this.#asked.getOrInsertComputed(question.id, () => ({
      question,
      lines: new Set(),
      products: [],
    }))
    if (subject !== undefined && !lines.has(subject.line)) {
      lines.add(subject.line)
      if (products.length < questionProductsMax) products.push(subject)
    }
    return this.findAnswer(question)
  }

  list(): ImportQuestion[] {
    return Array.from(this.#asked.values(), ({ question, lines, products }) => ({
      id: question.id,
      text: question.text,
      choices: Object.entries(question.choices).map(([id, label]) => ({ id, label })),
      answer: this.findAnswer(question) ?? null,
      count: lines.size,
      products,
    }))
  }
}
