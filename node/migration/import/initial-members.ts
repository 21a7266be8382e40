/** Pure functions that turn etcd's members into the initial members of the new cluster. */

import type { NamedAddress } from '../../../platform/text/values.ts';
import { peerAddressesOf } from '../../bootstrap/peer-steps.ts';
import type { InitialMember } from '../../data-directory/types.ts';
import { ImportRefused } from '../etcd-directory/import-refused.ts';
import type { EtcdMember } from '../etcd-directory/members.ts';
import type { ImportPlan } from '../etcd-directory/plan.ts';
import type { Importing } from './messages.ts';
import type { ImportSettings } from './options.ts';

type Present = Pick<Importing, 'etcdId' | 'incarnation' | 'name' | 'advertisedAddress'>;

/** Omits the URLs that have neither a HOST:PORT nor the absolute path of a socket. */
export function registeredAddressesOf({ name, peerUrls }: EtcdMember): string[] {
  return peerAddressesOf({ name, peerUrls: peerUrls.filter((url) => /^\w+:\/\/(?:\/|[^/]+:\d+$)/.test(url)) });
}

/** False if the member has moved, or runs on a copy of the data. */
export function isAtRegisteredAddress({ self }: ImportPlan, settings: ImportSettings): boolean {
  if (self === undefined || settings.advertisesRegisteredAddress) return true;
  return registeredAddressesOf(self).includes(settings.self.peerAddress);
}

/**
 * Keeps the order of `members`. An absent member gets no incarnation, so that it can claim its ID later.
 *
 * @param newPeers the addresses that replace those of etcd, if any
 * @throws ImportRefused if a member has no address
 */
export function initialMembers(
  members: readonly EtcdMember[],
  present: readonly Present[],
  newPeers: readonly NamedAddress[] | null,
): InitialMember[] {
  const reportOf = ({ id }: EtcdMember): Present | undefined => present.find(({ etcdId }) => etcdId === id);
  const free = (newPeers ?? []).filter(({ name, address }) =>
    present.every((member) => member.name !== name && member.advertisedAddress !== address),
  );
  const absent = members.filter((member) => reportOf(member) === undefined);
  const places = assignPlaces(absent, free);
  const names = new Set<string>();
  return members.map((member, index) => {
    const report = reportOf(member);
    const place = report ? { name: report.name, address: report.advertisedAddress } : places.get(member);
    const [registered] = registeredAddressesOf(member);
    const peerAddress = newPeers === null ? (registered ?? place?.address) : (place?.address ?? registered);
    if (peerAddress === undefined) {
      throw new ImportRefused(
        `member ${member.id} has no usable peer URL. Start etcd, and run "etcdctl member update" or ` +
          '"etcdctl member remove"',
      );
    }
    // Unlike etcd, Quorate requires unique names.
    const wanted = place?.name ?? member.name;
    const name = wanted !== '' && names.has(wanted) ? `${wanted}-${member.id}` : wanted;
    names.add(name);
    const { peerUrls, clientUrls } = member;
    return {
      id: index + 1,
      etcdId: member.id,
      name,
      peerAddress,
      incarnation: report?.incarnation ?? '',
      ...(newPeers === null && registered !== undefined && { peerUrls }),
      ...(newPeers === null && clientUrls.length > 0 && { clientUrls }),
    };
  });
}

/** Matches by name where possible, and otherwise in order. */
function assignPlaces(absent: readonly EtcdMember[], free: readonly NamedAddress[]): Map<EtcdMember, NamedAddress> {
  const places = new Map<EtcdMember, NamedAddress>();
  const left = new Set(free);
  for (const needsSameName of [true, false]) {
    for (const member of absent.filter((one) => !places.has(one))) {
      const place = [...left].find(({ name }) => !needsSameName || name === member.name);
      if (place === undefined) continue;
      places.set(member, place);
      left.delete(place);
    }
  }
  return places;
}
