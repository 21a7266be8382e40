/** Chooses the address for each attempt to connect to a peer. */
import { isSameAddress } from '../address.ts';
import type { Peer } from '../types.ts';

export type DialOrder = {
  /** The peer's addresses in the membership, beginning with the one to try next. */
  readonly listed: readonly [string, ...string[]];
  /** The address that the peer advertises, if it is not listed. Every second attempt uses it. */
  readonly unlisted: string | null;
  readonly isUnlistedNext: boolean;
};

export function dialOrderOf({ address, otherAddresses = [] }: Peer): DialOrder {
  return { listed: [address, ...otherAddresses], unlisted: null, isUnlistedNext: false };
}

export function withAdvertised(order: DialOrder, advertised: string): DialOrder {
  const isListed = order.listed.some((listed) => isSameAddress(listed, advertised));
  return { ...order, unlisted: isListed ? null : advertised };
}

/** Returns the address to dial now, and the order for the attempts after it. */
export function takeAddress(order: DialOrder): readonly [address: string, later: DialOrder] {
  const { listed, unlisted, isUnlistedNext } = order;
  return [(isUnlistedNext ? unlisted : null) ?? listed[0], { ...order, isUnlistedNext: !isUnlistedNext }];
}

/** A listed address stays first until it fails. */
export function afterFailure(order: DialOrder, address: string): DialOrder {
  const [first, second, ...others] = order.listed;
  return address === first && second !== undefined ? { ...order, listed: [second, ...others, first] } : order;
}
