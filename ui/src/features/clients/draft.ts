import type { Client } from '../../api/types'
import { gibibyte, limitOf } from '../../text/format'
import { changedFields, labelLines, labelsOf, lines } from '../../text/lines'

/** Form fields that restrict the nodes for a client. */
export interface PlacementDraft {
  /** One per line. */
  sites: string
  labels: string
}

/** The form fields of a client. */
export interface Draft {
  name: string
  address: string
  labels: string
  /** Only for existing clients; one per line. */
  folders: string
  copies: string
  stripes: string
  parallel: string
  spread: string
  managers: PlacementDraft
  storages: PlacementDraft
  /** Only for new clients: an existing repository, or the quota in GiB of a new one. */
  repository: string
  quota: string
}

const emptyPlacement: PlacementDraft = { sites: '', labels: '' }

export const emptyDraft: Draft = {
  name: '',
  address: '',
  labels: '',
  folders: '',
  copies: '1',
  stripes: '1',
  parallel: '',
  spread: '',
  managers: emptyPlacement,
  storages: emptyPlacement,
  repository: '',
  quota: '',
}

function placementDraft(place: Client['placement']['managers']): PlacementDraft {
  return { sites: place.sites.join('\n'), labels: labelLines(place.labels) }
}

/** Converts a client to form fields. */
export function draftOf(client: Client): Draft {
  return {
    ...emptyDraft,
    name: client.name,
    address: client.address,
    labels: labelLines(client.labels),
    folders: (client.folders ?? []).join('\n'),
    copies: String(client.copies),
    stripes: String(client.stripes ?? 1),
    parallel: client.parallel > 0 ? String(client.parallel) : '',
    spread: client.placement.spread,
    managers: placementDraft(client.placement.managers),
    storages: placementDraft(client.placement.storages),
  }
}

const placementOf = (draft: PlacementDraft) => ({ sites: lines(draft.sites), labels: labelsOf(draft.labels) })

function commonFields(draft: Draft) {
  return {
    name: draft.name.trim(),
    address: draft.address.trim(),
    labels: labelsOf(draft.labels),
    copies: Number(draft.copies),
    stripes: Number(draft.stripes),
    parallel: Number(draft.parallel),
    placement: {
      spread: draft.spread.trim(),
      managers: placementOf(draft.managers),
      storages: placementOf(draft.storages),
    },
  }
}

/** Converts the form fields to a request for a new client. */
export function inputOf(draft: Draft) {
  const quota = limitOf(draft.quota, gibibyte)
  const hasOwnRepository = draft.repository === ''
  return { ...commonFields(draft), ...(hasOwnRepository ? quota > 0 && { quota } : { repository: draft.repository }) }
}

/** Returns the changed fields for an update request. */
export function changeOf(before: Draft, after: Draft) {
  return changedFields(commonFields(before), commonFields(after))
}
