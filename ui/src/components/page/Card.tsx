import type { ReactNode } from 'react'
import './cards.css'

/** A part of a page, with a title and an optional link or badge beside it. */
export function Card({ title, action, children }: { title: string; action?: ReactNode; children: ReactNode }) {
  return (
    <section className="card card-pad">
      <div className="card-head">
        <h2>{title}</h2>
        {action}
      </div>
      {children}
    </section>
  )
}
