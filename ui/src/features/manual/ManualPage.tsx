import { useQuery } from '@tanstack/react-query'
import { Link, useLocation, useParams } from '@tanstack/react-router'
import { useEffect } from 'react'
import { Missing } from '../../components/page/Missing'
import { Page } from '../../components/page/Page'
import { readPage } from './manual'
import './manual.css'

/** Shows a page of the manual, so that it is at hand without the internet. */
export function ManualPage() {
  const { page } = useParams({ strict: false }) as { page: string }
  const section = useLocation({ select: ({ hash }) => hash })
  const { data } = useQuery({ queryKey: ['manual', page], queryFn: () => readPage(page), staleTime: Infinity })

  useEffect(() => {
    if (data) document.getElementById(section)?.scrollIntoView()
  }, [data, section])

  const contents = (
    <Link to="/manual/$page" params={{ page: 'readme' }} hash="the-manual">
      All pages of the manual
    </Link>
  )

  return (
    <Page title={data?.title ?? 'Manual'} note={contents}>
      {data === null && <Missing title="The manual has no such page">The link may be old or mistyped.</Missing>}
      {/* The text is a part of the program, so it needs no cleaning. */}
      {data && <article className="card card-pad manual" dangerouslySetInnerHTML={{ __html: data.html }} />}
    </Page>
  )
}
