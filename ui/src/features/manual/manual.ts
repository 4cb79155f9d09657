import { Marked } from 'marked'
import { gfmHeadingId } from 'marked-gfm-heading-id'
import { publicPath } from '../../api/base'
import { type Section } from './sections'

/** The pages of the manual, as they were when this version was built. */
const sources = import.meta.glob<string>(['../../../../docs/**/*.md', '../../../../{README,CHANGELOG}.md'], {
  query: '?raw',
  import: 'default',
})

const nameOf = (file: string) => /([^/]+)\.md$/.exec(file)?.[1]?.toLowerCase()

/** Returns where a link of the manual leads in the console. */
export function addressOf(link: string, page: string): string {
  if (/^\w+:/.test(link)) return link

  const [file = '', section] = link.split('#')
  return publicPath(`/manual/${nameOf(file) ?? page}`) + (section ? `#${section}` : '')
}

/** Returns a page of the manual, or null if there is none with this name. */
export async function readPage(page: string): Promise<{ title: string; html: string } | null> {
  const text = await Object.entries(sources).find(([file]) => nameOf(file) === page)?.[1]()
  if (!text) return null

  const [heading = '', ...rest] = text.split('\n')
  const markdown = new Marked(gfmHeadingId(), {
    renderer: { image: () => '' }, // they all show this console
    walkTokens: (token) => {
      if (token.type === 'link') token.href = addressOf(token.href, page)
    },
  })

  return { title: heading.replace(/^# /, ''), html: await markdown.parse(rest.join('\n')) }
}

/** Returns the sections of all pages, for the search. */
export async function readSections(): Promise<Section[]> {
  const forUsers = Object.keys(sources).filter((file) => /\/(start|tasks|reference)\//.test(file))
  const names = new Set(forUsers.flatMap((file) => nameOf(file) ?? []))

  return (await Promise.all([...names].map(sectionsOf))).flat()
}

async function sectionsOf(page: string): Promise<Section[]> {
  const { title: pageTitle, html } = (await readPage(page))!
  const sections = [{ page, pageTitle, id: '', title: pageTitle, text: pageTitle.toLowerCase() }]

  for (const { tagName, id, textContent } of new DOMParser().parseFromString(html, 'text/html').body.children) {
    if (/^H\d$/.test(tagName)) sections.push({ page, pageTitle, id, title: textContent, text: '' })
    sections.at(-1)!.text += ` ${textContent.toLowerCase()}`
  }

  return sections
}
