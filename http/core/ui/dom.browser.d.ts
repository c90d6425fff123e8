/** Refines the types of the DOM for Souk's pages, so that scripts need fewer casts. */

type LastCompound<Selector extends string> = Selector extends `${string} ${infer Rest}`
  ? LastCompound<Rest>
  : Selector
type TagOf<Compound extends string> = {
  [Tag in keyof HTMLElementTagNameMap]: Compound extends Tag | `${Tag}${'.' | '#' | '[' | ':'}${string}`
    ? Tag
    : never
}[keyof HTMLElementTagNameMap]
type ElementOf<Tag extends keyof HTMLElementTagNameMap> = [Tag] extends [never]
  ? HTMLElement
  : HTMLElementTagNameMap[Tag]

/**
 * The element type for a selector: that of its last tag name, such as `HTMLInputElement` for `form input.x`.
 * It is `HTMLElement` for a selector list, or without a tag name.
 */
type Selected<Selector extends string> = Selector extends `${string},${string}`
  ? HTMLElement
  : ElementOf<TagOf<LastCompound<Selector>>>

interface ParentNode {
  querySelector<Selector extends string>(selector: Selector): Selected<Selector> | null
  querySelectorAll<Selector extends string>(selector: Selector): NodeListOf<Selected<Selector>>
}

interface Element {
  closest<Selector extends string>(selector: Selector): Selected<Selector> | null
  cloneNode(subtree?: boolean): this
}

interface Attr {
  cloneNode(): Attr
}

interface DocumentFragment {
  cloneNode(subtree?: boolean): DocumentFragment
}

/** Narrows `target`, because pointer, keyboard and input events always target elements. */
interface UIEvent {
  readonly target: HTMLElement
}

interface SubmitEvent {
  readonly target: HTMLFormElement
}

interface Performance {
  getEntriesByType(type: 'navigation'): PerformanceNavigationTiming[]
}

/** Properties that only some browsers have. */
interface Navigator {
  readonly connection?: { readonly saveData: boolean }
  readonly globalPrivacyControl?: boolean
}

/** An element with the `data-` attributes that the server always renders. */
type WithData<Name extends string> = HTMLElement & { readonly dataset: Record<Name, string> }

/** A form with the named controls, which the server always renders. Any other control may be missing. */
type FormWith<Name extends string> = HTMLFormElement & {
  readonly elements: Record<Name, HTMLInputElement> & Record<string, HTMLInputElement | undefined>
}
