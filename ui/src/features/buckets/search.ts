import { freeListField, Search, sortField, textField } from '../../components/page/search'

/** URL parameters of the list of buckets. */
export const bucketSearch = new Search({
  q: textField(),
  status: freeListField(),
  sort: sortField(['name', 'used', 'created_at'], 'name'),
  /** The bucket whose drawer is open. */
  bucket: textField(),
})
