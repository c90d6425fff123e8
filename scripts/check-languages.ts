/** Prints the missing and invalid messages of each file in http/i18n/, and exits with 1 if there are any. */

import { listLanguageProblems } from '#http/core/ui/i18n/check.ts'
import { languageTags, readLanguage } from '#http/core/ui/i18n/languages.ts'

for (const tag of languageTags) {
  const { messages, isReviewed } = readLanguage(tag)
  const problems = listLanguageProblems(messages)
  const state = problems.length === 0 ? 'complete' : problems.map((problem) => `\n  ${problem}`).join('')
  console.log(`${tag}.json${isReviewed ? '' : ' (not reviewed by a native speaker)'}: ${state}`)
  if (problems.length > 0) process.exitCode = 1
}
