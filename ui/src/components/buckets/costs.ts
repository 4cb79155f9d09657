import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { BucketUse, FullScrub, Money } from '../../api/types'
import { bytes } from '../../text/format'

export type Month = 'current' | 'previous'

interface CostQuery {
  month?: Month
  bucket?: string[]
  repository?: string[]
  limit?: number
}

/** Returns the costs of buckets. There is no data for users who may not read repositories. */
export function useCosts(query: CostQuery) {
  return useQuery({
    queryKey: keys.top('bucket-costs', query),
    queryFn: () => unwrap(api.GET('/v1/bucket-costs', { params: { query } })),
    enabled: useDisabledReason('data:read') === undefined,
    placeholderData: keepPreviousData,
    refetchInterval: 30_000,
  })
}

const twoDecimals = new Intl.NumberFormat('en-US', { minimumFractionDigits: 2, maximumFractionDigits: 2 })

/** Formats an amount as the command line does: "1,234.50 USD". */
export function money({ amount, currency }: Money): string {
  const figure = amount > 0 && amount < 0.005 ? '<0.01' : twoDecimals.format(amount)

  return `${figure} ${currency}`.trim()
}

/** Formats the cost of a use. It is a dash if the storage has no prices. */
export function costText(use: BucketUse | undefined): string {
  return use?.cost ? money(use.cost) : '–'
}

/** Returns the number of requests of all kinds. */
export function requestsOf(use: BucketUse): number {
  return use.writes + use.lists + use.reads + use.deletes
}

/** Says what a full scrub downloads and costs: "1.20 TiB for about 108.00 USD". */
export function fullScrubText(scrub: FullScrub): string {
  if (!scrub.cost) return bytes(scrub.bytes)

  return `${bytes(scrub.bytes)} for about ${money(scrub.cost)}`.replace('about <', 'less than ')
}
