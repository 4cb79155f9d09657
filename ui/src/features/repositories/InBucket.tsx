import { useState } from 'react'
import type { CopyInBucket, Repository } from '../../api/types'
import { BucketLink } from '../../components/buckets/BucketLink'
import { fullScrubText, money, requestsOf, useCosts } from '../../components/buckets/costs'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { Action } from '../../components/page/Action'
import { bytes, dateTime, plural } from '../../text/format'

/** Describes a copy that is in a bucket: its costs, and the space that waits for locks. */
export function InBucket({ repository, bucket }: { repository: string; bucket: CopyInBucket }) {
  const costs = useCosts({ repository: [repository], bucket: [bucket.id] }).data
  const use = costs?.items.find((item) => item.repository === repository)?.use

  return (
    <>
      <p className="cell-muted">
        In bucket <BucketLink bucket={bucket} />
        {use && `; this month: ${plural(requestsOf(use), 'request')}, ${bytes(use.downloaded_bytes)} downloaded`}
        {use?.cost && `, ${money(use.cost)} in all`}
      </p>
      {bucket.locked_bytes > 0 && (
        <p className="cell-muted">
          {bytes(bucket.locked_bytes)} deleted, but locked until {dateTime(bucket.locked_until)}
        </p>
      )}
    </>
  )
}

interface Props {
  bucket: CopyInBucket
  disabledReason: string | undefined
  onConfirm: () => Promise<void>
}

/** Starts a scrub that reads all data of a copy in a bucket, after showing its price. */
export function FullScrubAction({ bucket, disabledReason, onConfirm }: Props) {
  const [asking, setAsking] = useState(false)

  return (
    <>
      <Action size="compact-xs" onClick={() => setAsking(true)} disabledReason={disabledReason}>
        Full scrub…
      </Action>
      <ConfirmTyped
        opened={asking}
        onClose={() => setAsking(false)}
        title="Read all data of this copy?"
        confirmLabel="Start full scrub"
        onConfirm={onConfirm}
      >
        <p>
          A full scrub downloads {fullScrubText(bucket.full_scrub)} from bucket {bucket.name}.
          {!bucket.full_scrub.cost && ' The provider may charge for that.'}
        </p>
        <p>An ordinary scrub checks that all objects are there, and reads only a sample.</p>
      </ConfirmTyped>
    </>
  )
}

interface VerifyProps {
  repository: Repository
  disabledReason: string | undefined
  onConfirm: () => Promise<void>
}

/** Verifies all data of a repository. If that is downloaded from buckets, it shows the price first. */
export function VerifyAction({ repository, disabledReason, onConfirm }: VerifyProps) {
  const [asking, setAsking] = useState(false)
  const buckets = (repository.volumes ?? [repository]).flatMap(({ copies }) => copies[0]?.bucket ?? [])
  const downloads = buckets.map(({ name, full_scrub }) => `${fullScrubText(full_scrub)} from bucket ${name}`)

  return (
    <>
      <Action
        {...(buckets.length > 0 ? { onClick: () => setAsking(true) } : { send: onConfirm })}
        disabledReason={disabledReason}
      >
        Verify all data
      </Action>
      <ConfirmTyped
        opened={asking}
        onClose={() => setAsking(false)}
        title="Download all data?"
        confirmLabel="Verify"
        onConfirm={onConfirm}
      >
        <p>The verification downloads up to {downloads.join(', and ')}.</p>
      </ConfirmTyped>
    </>
  )
}
