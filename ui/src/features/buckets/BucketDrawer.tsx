import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { type ReactNode, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { localText } from '../../api/prose'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Bucket, Schemas } from '../../api/types'
import { fullScrubText } from '../../components/buckets/costs'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { DetailsDrawer } from '../../components/dialog/DetailsDrawer'
import { Action } from '../../components/page/Action'
import { Ago } from '../../components/page/Ago'
import { Code, Details } from '../../components/page/Details'
import { notifySuccess } from '../../components/page/notify'
import { durationText } from '../../text/durations'
import { bytes, capitalise, count, dateTime, plural } from '../../text/format'
import { Costs } from './Costs'
import { BucketBadge, lockText } from './columns'

type Rows = [string, ReactNode][]

/** Drawer with the details of one bucket. */
export function BucketDrawer({ bucket, onClose }: { bucket: string; onClose: () => void }) {
  const query = useQuery({
    queryKey: keys.one('buckets', bucket),
    queryFn: () => unwrap(api.GET('/v1/buckets/{bucket}', { params: { path: { bucket } } })),
    enabled: bucket !== '',
    refetchInterval: 10_000,
  })

  return (
    <DetailsDrawer
      name={bucket}
      query={query}
      size={680}
      onClose={onClose}
      title={(data) => (
        <>
          {data?.name ?? bucket} {data && <BucketBadge bucket={data} />}
        </>
      )}
    >
      {(data) => (
        <div className="drawer" key={data.id}>
          {data.reason && <p className="drawer-reason">{capitalise(data.reason)}</p>}
          <GiveUp bucket={data} onDone={onClose} />
          <Tampering bucket={data} />
          <Acknowledge bucket={data} />
          <Details rows={facts(data)} />
          <Costs bucket={data} />
          <h2>Locks</h2>
          <Details rows={lockFacts(data)} />
          {data.check && <Check check={data.check} />}
        </div>
      )}
    </DetailsDrawer>
  )
}

function facts(bucket: Bucket): Rows {
  const limit = bucket.capacity > 0 ? ` of ${bytes(bucket.capacity)}` : ', no limit'
  const rows: Rows = [
    ['Endpoint', <Code key="endpoint">{bucket.location.endpoint}</Code>],
    ['Storage', storageOf(bucket)],
  ]

  if (bucket.other_storages.length > 0) rows.push(['Further storages', bucket.other_storages.join(', ')])
  rows.push(['Used', bytes(bucket.used) + limit], ['Full scrub', `downloads ${fullScrubText(bucket.full_scrub)}`])
  if (bucket.minimum_duration) rows.push(['Charged for', `at least ${durationText(bucket.minimum_duration)}`])
  rows.push(['Last report', <Ago key="report" at={bucket.reported_at} />])

  return rows
}

function storageOf({ storage, has_storage }: Bucket): ReactNode {
  if (storage === '') return 'none'
  if (!has_storage) return `${storage} (removed)`

  return (
    <Link to="/nodes" search={{ node: storage }} className="plain-link">
      {storage}
    </Link>
  )
}

function lockFacts(bucket: Bucket): Rows {
  const { locks, locked_bytes, locked_until } = bucket
  const rows: Rows = [['Lock', locks ? lockText(bucket) : 'none: anybody with the keys can delete the backups']]

  if (locks?.first_end) rows.push(['First lock ends', `${dateTime(locks.first_end)}, unless it is renewed`])
  if (locks?.renewed_at) rows.push(['Last renewal', <Ago key="renewal" at={locks.renewed_at} />])
  if (locks?.error) rows.push(['Renewal failed', locks.error])
  if (locks?.unlocked_blobs) rows.push(['Without a lock', `${count(locks.unlocked_blobs)} of the blobs`])
  if (locked_bytes > 0) rows.push(['Deleted, locked', `${bytes(locked_bytes)} until ${dateTime(locked_until)}`])

  return rows
}

const features: [keyof Schemas['BucketCapabilities'], string][] = [
  ['versions', 'versions'],
  ['object_lock', 'object lock'],
  ['delete_versions', 'deletion of versions'],
  ['sha256', 'SHA-256'],
  ['conditional_create', 'writing only if absent'],
  ['conditional_replace', 'writing only if unchanged'],
]

function Check({ check }: { check: Schemas['BucketCheck'] }) {
  const names = (found: boolean) =>
    features.flatMap(([field, name]) => (check.capabilities[field] === found ? [name] : [])).join(', ')

  const rows: Rows = [['Last check', <Ago key="check" at={check.at} />]]
  if (names(true)) rows.push(['Supports', names(true)])
  if (names(false)) rows.push(['Lacks', names(false)])

  return (
    <>
      <h2>Check</h2>
      {check.problems.map((problem) => (
        <p key={problem} className="drawer-reason">
          {capitalise(localText(problem))}
        </p>
      ))}
      <Details rows={rows} />
    </>
  )
}

/** Lets the user end the alerts about foreign changes and weakened locks. */
function Acknowledge({ bucket }: { bucket: Bucket }) {
  const cannotWrite = useDisabledReason('nodes:write')
  const tampered = bucket.tampering && !bucket.tampering.acknowledged
  if (!bucket.weakened && !tampered) return null

  const acknowledge = async () => {
    await unwrap(api.POST('/v1/buckets/{bucket}/acknowledge', { params: { path: { bucket: bucket.id } } }))
    notifySuccess('Changes acknowledged.')
  }

  return (
    <>
      {bucket.weakened && bucket.status !== 'locks_weakened' && <p>{capitalise(bucket.weakened)}.</p>}
      <div className="drawer-actions">
        <Action send={acknowledge} disabledReason={cannotWrite}>
          Acknowledge
        </Action>
      </div>
    </>
  )
}

/** Lists the foreign changes in a bucket. */
function Tampering({ bucket: { tampering } }: { bucket: Bucket }) {
  if (!tampering) return null

  return (
    <>
      <p>
        The storage has found foreign changes in {plural(tampering.objects, 'object')}, the last one{' '}
        <Ago at={tampering.last_seen} />.{' '}
        {tampering.acknowledged
          ? 'They are acknowledged.'
          : 'Replace the bucket’s keys and verify its repositories. Then acknowledge the changes.'}
      </p>
      {tampering.examples.length > 0 && (
        <ul className="bucket-examples cell-mono">
          {tampering.examples.map((example) => (
            <li key={example}>{example}</li>
          ))}
        </ul>
      )}
    </>
  )
}

/** Lets the user give up a bucket that has no storage. */
function GiveUp({ bucket, onDone }: { bucket: Bucket; onDone: () => void }) {
  const cannotWrite = useDisabledReason('nodes:write')
  const [asking, setAsking] = useState(false)
  if (bucket.has_storage) return null

  const giveUp = async () => {
    await unwrap(api.DELETE('/v1/buckets/{bucket}', { params: { path: { bucket: bucket.id } } }))
    notifySuccess(`${bucket.name} given up.`)
    onDone()
  }

  return (
    <>
      <p>An empty storage with the same configuration finds the data again.</p>
      <div className="drawer-actions">
        <Action color="danger" onClick={() => setAsking(true)} disabledReason={cannotWrite}>
          Give up…
        </Action>
      </div>
      <ConfirmTyped
        opened={asking}
        onClose={() => setAsking(false)}
        title={`Give up ${bucket.name}?`}
        phrase={bucket.name}
        confirmLabel="Give up"
        onConfirm={giveUp}
      >
        <p>
          Its repositories continue from their other copies. Backups that are only in the bucket count as lost. Nothing
          in the bucket is deleted, and the provider keeps charging for it.
        </p>
      </ConfirmTyped>
    </>
  )
}
