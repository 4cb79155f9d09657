import { Marked } from 'marked'
import { gfmHeadingId } from 'marked-gfm-heading-id'
import { publicPath } from '../../api/base'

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
