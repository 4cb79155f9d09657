import { type ReactNode, useEffect, useRef } from 'react'

/** A question at the foot of a form, which the user must answer before the form is saved. */
export function Question({ children }: { children: ReactNode }) {
  const section = useRef<HTMLElement>(null)
  useEffect(() => {
    section.current?.scrollIntoView({ block: 'center' })
    section.current?.focus({ preventScroll: true }) // a second Enter must not answer it unseen
  }, [])

  return (
    <section ref={section} className="edit-conflict" role="alert" tabIndex={-1}>
      {children}
    </section>
  )
}
