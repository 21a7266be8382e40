/** Lets a running member respond to the members of the imported etcd cluster that have not joined yet. */

import { admit } from '../../bootstrap/peer-bootstrap.ts';
import { questionSchema } from '../../bootstrap/peer-messages.ts';
import type { LocalMember } from '../../server/member.ts';
import type { InquiryHandler } from '../../transport/options.ts';
import { type ImportStatus, importQuestionSchema } from './messages.ts';
import { resultRecord } from './records.ts';

/** @param others handles all other inquiries. `quorate node` has no such handler. */
export function lateMemberInquiries(
  directory: string,
  startedMember: () => LocalMember | undefined,
  others: InquiryHandler | undefined,
): InquiryHandler {
  return {
    releasePort: async () => others?.releasePort(),
    respond: async (body) => {
      const member = startedMember();
      if (member === undefined) return { kind: 'Unavailable', reason: 'it is starting' };
      if (importQuestionSchema.safeParse(body).success) return importStatus(directory, member);
      if (others !== undefined) return others.respond(body);
      const { data: question } = questionSchema.safeParse(body);
      if (question?.kind === 'Join') return admit(member, question);
      return { kind: 'Unavailable', reason: 'it does not support this inquiry' };
    },
  };
}

async function importStatus(directory: string, { replica }: LocalMember): Promise<ImportStatus> {
  if (replica === null) return { kind: 'Unavailable', reason: 'it has no data' };
  const result = await resultRecord(directory).read();
  if (result?.clusterId === replica.clusterId) return result;
  return { kind: 'Unavailable', reason: 'it runs a Quorate cluster, but did not join it through this import' };
}
