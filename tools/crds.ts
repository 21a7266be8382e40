/** `npm run crds`: generates the CRDs and their reference page from operator/api. `--check` only verifies them. */
import { backupCrdFile, backupCrdPage } from './backup-crd.ts';
import { crdFile, crdPage } from './crd.ts';
import { crdReferencePage } from './crd-reference.ts';
import { writeGeneratedFile } from './generated-file.ts';
import { userCrdFile, userCrdPage } from './user-crd.ts';

const staleMessage = 'does not match the schemas in operator/api';
const manifests = { [crdFile]: crdPage(), [backupCrdFile]: backupCrdPage(), [userCrdFile]: userCrdPage() };
for (const [file, manifest] of Object.entries(manifests)) writeGeneratedFile(file, manifest, staleMessage);
writeGeneratedFile('docs/reference/crds.md', crdReferencePage(Object.values(manifests)), staleMessage);
