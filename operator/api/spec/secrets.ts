/** Fields about Secrets that RaftCluster and RaftUser share. */
import * as z from 'zod';
import { foreignKeys } from './fields.ts';

export const passwordSecretRef = z.object({
  name: z.string().min(1).max(253).describe('Name of a Secret in this namespace.'),
  key: z.string().min(1).max(253).default('password').describe('Key of the password in the Secret.'),
});

export const secretTemplate = z.object({
  labels: foreignKeys('labels').optional().describe('Additional labels.'),
  annotations: foreignKeys('annotations').optional().describe('Additional annotations.'),
});

export type PasswordSecretRef = z.output<typeof passwordSecretRef>;
export type SecretTemplate = z.output<typeof secretTemplate>;
