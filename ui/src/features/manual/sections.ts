/** A part of a page of the manual, from one heading to the next. */
export interface Section {
  page: string
  pageTitle: string
  /** The anchor; "" for the top of the page. */
  id: string
  title: string
  /** In lower case. */
  text: string
}

const maxHits = 5

/** Returns the sections that have all words of a search, those with most of them in their title first. */
export function findSections(sections: Section[], search: string): Section[] {
  const words = search.toLowerCase().split(/\s+/)
  const inTitle = ({ title }: Section) => words.filter((word) => title.toLowerCase().includes(word)).length

  return sections
    .filter(({ text }) => words.every((word) => text.includes(word)))
    .sort((a, b) => inTitle(b) - inTitle(a))
    .slice(0, maxHits)
}
