import { Link } from '@tanstack/react-router'

/** Links to the details of a bucket. */
export function BucketLink({ bucket }: { bucket: { id: string; name: string } }) {
  return (
    <Link to="/buckets" search={{ bucket: bucket.id }} className="plain-link">
      {bucket.name}
    </Link>
  )
}
