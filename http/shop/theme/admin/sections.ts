/** The pages that list, add, move, edit and delete the sections of the home page and of content pages. */

import { html } from 'hono/html'
import type { Permission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check } from '#http/core/routes/input.ts'
import { readForm, type Page } from '#http/core/routes/page.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import { moveButtons } from '#http/core/ui/admin-lists.ts'
import { buttonLink, hidden, itemList, smallText } from '#http/core/ui/components.ts'
import { plainText } from '#http/core/ui/description/plain-text.ts'
import { type Edit, editPages } from '#http/core/ui/forms/editor.ts'
import { type Content, section as box } from '#http/core/ui/forms/fields.ts'
import { doneNotice } from '#http/core/ui/forms/form-page.ts'
import { readTypedPosition } from '#http/core/ui/forms/numbers.ts'
import { runAction } from '#http/core/ui/forms/submission.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { contentPageHref } from '#http/shop/content/storefront.ts'
import { imageFormLimits } from '#http/shop/images/uploads.ts'
import { editDraft, readDraft, withRevision } from '#http/shop/theme/draft.ts'
import { listSectionProblems } from '#http/shop/theme/problems.ts'
import { getSections } from '#http/shop/theme/storefront/pages.ts'
import { requireRevision } from '#node/shop/records/revisions.ts'
import {
  createSection,
  isHero,
  type Section,
  sectionSchema,
  sectionsMax,
  withIds,
} from '#node/shop/theme/schema/sections.ts'
import { notFound, requireFound } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { withValues } from '#util/message.ts'
import {
  editorForm,
  editorView,
  notices,
  pageLinks,
  saveDraft,
  toSectionsPath,
  warningList,
} from './frame.ts'
import { linkTargets } from './links.ts'
import { sectionInputs, sectionNames } from './section-inputs.ts'

const homePath = '/admin/home'

/**
 * Returns the page that a request edits, with its sections in the draft.
 * @throws `not-found`
 */
function loadPage({ shop, context }: AdminVisit) {
  const name = context.req.param('page') ?? null
  const sections = getSections(readDraft(shop).theme, name)
  if (name === null) return { name, sections, title: t('Home page'), listPath: homePath, href: '/' }
  const page = requireFound(shop.node.content.findPageOrDraft(name), 'there is no such page')
  return { name, sections, title: page.title, listPath: toSectionsPath(name), href: contentPageHref(page) }
}

async function editSections(visit: AdminVisit, change: (sections: Section[]) => Section[]): Promise<void> {
  const { name } = loadPage(visit)
  await editDraft(visit.shop, visit.staff, (theme) => {
    const sections = change(getSections(theme, name))
    if (sections.length > sectionsMax)
      throw invalidRequest(withValues('a page can have at most {count} sections', { count: sectionsMax }))
    if (name === null) return { home: sections }
    const others = theme.pages.filter((page) => page.name !== name)
    return { pages: sections.length === 0 ? others : [...others, { name, sections }] }
  })
}

function summarize({ node }: AppContext, section: Section): string {
  if (section.heading !== '') return section.heading
  if (section.type !== 'collection') return 'text' in section ? plainText(section.text).slice(0, 80) : ''
  const { collection } = section
  return collection === null ? t('Newest products') : (node.collections.find(collection)?.title ?? collection)
}

function listView(visit: AdminVisit, message: Content = doneNotice(visit, '', notices)): View {
  const { name, sections, title, listPath, href } = loadPage(visit)
  const row = (section: Section, index: number): Html => {
    const type = t(sectionNames[section.type])
    return html`<a href="${listPath}/sections/${section.id}"
        >${type} ${smallText(summarize(visit.shop, section), 'subline truncated')}</a
      >
      <form class="row-buttons" method="post" action="${listPath}">
        ${hidden({ id: section.id })}${moveButtons(type, index + 1, sections.length, 'link')}
      </form>`
  }
  const adds = Object.entries(sectionNames).map(([type, label]) =>
    buttonLink(`${listPath}/add?type=${type}`, t(label), 'secondary'),
  )
  const intro =
    name === null
      ? ''
      : t(
          'The sections follow the page’s text. A banner or an image with text in the first place opens the page.',
        )
  const content = [
    message,
    warningList(listSectionProblems(visit.shop, sections)),
    pageLinks(visit, listPath),
    box(title, itemList(sections.map(row), 'section-list plain-list'), intro),
    sections.length < sectionsMax
      ? html`<div class="needs-write">
          ${box(t('Add section'), html`<div class="toolbar chips">${adds}</div>`)}
        </div>`
      : '',
  ]
  return editorView(visit, homePath, content, href)
}

/**
 * Moves a section to the position in the form. The position is absolute, so submitting the form twice moves
 * the section only once.
 */
function moveSection(visit: AdminVisit): Promise<View | Response> {
  const move = async (): Promise<string> => {
    const { id, position: typed } = await readForm(visit.context)
    const position = readTypedPosition(typed, 99)
    await editSections(visit, (sections) => {
      const moved = sections.find((section) => section.id === id)
      if (moved === undefined || position === null) throw notFound('there is no such section')
      return sections.filter((section) => section !== moved).toSpliced(position - 1, 0, moved)
    })
    return `${loadPage(visit).listPath}?done=saved`
  }
  return runAction(visit, move, listView)
}

/**
 * Returns a new, empty section of the type given in the query. If somebody deleted the section that staff
 * were editing, the URL has only its id, such as `banner-2`. The type is then taken from that id.
 */
function createEmpty({ context }: AdminVisit): Section {
  const named = context.req.query('type') ?? context.req.param('id')?.replace(/-\d+$/, '') ?? ''
  return createSection({ type: Object.hasOwn(sectionNames, named) ? (named as 'text') : 'text' })
}

type SectionEdit = Edit<{ readonly value: object } | null>
const getSection = (edit: SectionEdit): Section =>
  (edit.stored?.value as Section | undefined) ?? createEmpty(edit)

/** Adds or updates a section in the draft, and returns its id. */
async function saveSection(
  values: object,
  submit: SectionEdit & { readonly revision: number },
): Promise<string> {
  const before = getSection(submit)
  const next = check(sectionSchema, { ...before, ...values }, 'form')
  let { id } = next
  await editSections(submit, (sections) => {
    if (submit.stored !== null) {
      requireRevision(sections.find((section) => section.id === id) ?? null, next, submit.revision)
      return sections.map((one) => (one.id === id ? next : one))
    }
    // Don't add the section if the last section is identical, since that is a retry of a submission whose
    // response was lost.
    const isRepeat = JSON.stringify({ ...sections.at(-1), id: '' }) === JSON.stringify(next)
    const all = withIds(isRepeat ? sections : [...sections, next])
    id = all.at(-1)!.id
    return all
  })
  return id
}

function sectionForm(listPath: string, read: Permission, write: Permission): Page[] {
  return editPages({
    route: {
      listPath,
      addPath: `${listPath}/add`,
      path: `${listPath}/sections/:id`,
      read,
      write,
      limits: imageFormLimits,
    },
    noun: msg('section'),
    notices,
    load: (visit) => {
      const found = loadPage(visit).sections.find(({ id }) => id === visit.context.req.param('id'))
      return found === undefined ? null : withRevision<object>(found)
    },
    initial: (visit) => ({ value: createEmpty(visit) }),
    inputs: (input, edit) => sectionInputs(input, edit.shop, getSection(edit)),
    save: (values, submit) =>
      saveDraft(
        submit,
        homePath,
        async () => `${loadPage(submit).listPath}/sections/${await saveSection(values, submit)}`,
      ),
    next: (result) => result,
    remove: (visit) =>
      editSections(visit, (all) => {
        const others = all.filter(({ id }) => id !== visit.context.req.param('id'))
        if (others.length === all.length) throw notFound('there is no such section')
        return others
      }),
    layout: (fields, edit) => {
      const page = loadPage(edit)
      const section = getSection(edit)
      const isWelcome = page.name === null && isHero(section) && page.sections[0]?.id === section.id
      const hint = isWelcome
        ? t('Empty fields show your shop’s name and description, and a button to all products.')
        : ''
      const remove = html`<button class="secondary" name="remove" value="true" formnovalidate>
        ${t('Delete')}
      </button>`
      return {
        ...editorForm(
          edit,
          homePath,
          [warningList(listSectionProblems(edit.shop, [section])), breadcrumb(page.listPath, page.title)],
          `${page.href}#section-${section.id}`,
        ),
        ...(edit.stored === null && { action: `${page.listPath}/add?type=${section.type}` }),
        buttons: html`<button>${t('Save draft')}</button> ${edit.stored && remove}`,
        fields: [
          box(t(sectionNames[section.type]), Object.values(fields), hint),
          linkTargets(edit.shop),
          html`<datalist id="found-products"></datalist>`,
        ],
      }
    },
  })
}

/**
 * The admin pages for sections. Editing a content page's sections requires the same permission as editing its
 * text.
 */
export const sectionPages = (
  [
    [homePath, 'catalog:read', 'catalog:write'],
    ['/admin/theme/pages/:page', 'settings:read', 'settings:write'],
  ] as const
).flatMap(([path, read, write]) => [
  adminPage(read).get(path, listView),
  adminPage(write).post(path, moveSection),
  ...sectionForm(path, read, write),
])
